#include "tools/image/key_table.h"

#include <algorithm>
#include <tuple>

#include "base/digest.h"
#include "base/result.h"

namespace varve {

namespace {

bool is_lower(Digest a, Digest b) {
  return std::tie(a.high, a.low) < std::tie(b.high, b.low);
}

}  // namespace

Digest KeyTable::digest_of_key(const KeyFields* key, Bytes record) {
  if (key == nullptr) return digest_of(record);
  const Result<std::string> text = key->key_of(record);
  return digest_of(text ? as_bytes(*text) : record);
}

KeyTable::KeyTable(std::uint64_t records, std::uint64_t bytes_max)
    : shares_(records / std::max<std::uint64_t>(1, bytes_max / sizeof(Entry)) + 1) {
  const std::uint64_t expected = records / shares_;
  entries_.reserve(expected + expected / 16);  // the shares differ a little
}

bool KeyTable::next_share() {
  entries_.clear();
  return ++share_ <= shares_;
}

Task<Result<void>> KeyTable::fill(ImageSection& section, const KeyFields* key,
                                  const RecordSet* only) {
  const auto add = [&](Bytes record, RecordPlace place) {
    const Digest digest = digest_of_key(key, record);
    if (is_in_share(digest)) entries_.push_back({digest, digest_of(record), place});
    return ok();
  };
  CO_TRY(co_await section.each(add, only));
  std::ranges::sort(entries_, [](const Entry& a, const Entry& b) {
    return a.key == b.key ? a.place < b.place : is_lower(a.key, b.key);
  });
  co_return ok();
}

bool KeyTable::contains(Digest key) const {
  return std::ranges::binary_search(entries_, key, is_lower, &Entry::key);
}

const KeyTable::Entry* KeyTable::take(Digest key) {
  const auto found = std::ranges::partition_point(entries_, [key](const Entry& entry) {
    return entry.key == key ? entry.taken : is_lower(entry.key, key);
  });
  if (found == entries_.end() || found->key != key) return nullptr;
  found->taken = true;
  return &*found;
}

void KeyTable::take_each_key() {
  for (std::size_t i = 0; i < entries_.size(); ++i)
    entries_[i].taken = i == 0 || entries_[i].key != entries_[i - 1].key;
}

const std::vector<KeyTable::Entry>& KeyTable::rest() {
  std::erase_if(entries_, [](const Entry& entry) { return entry.taken; });
  std::ranges::sort(entries_, {}, &Entry::place);
  return entries_;
}

}  // namespace varve
