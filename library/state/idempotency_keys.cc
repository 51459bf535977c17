#include "library/state/idempotency_keys.h"

#include <algorithm>
#include <string>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"
#include "fsimage/own_sections.h"

namespace varve {
namespace {

// What a key takes beside its record: its place in the tree, its cell and its age.
constexpr std::uint64_t kBytesBesideRecord = 80;

Result<Uuid> key_in_answer(Bytes record) {
  return head_of_answer(record).map([](const AnswerHead& head) { return head.client; });
}

}  // namespace

void IdempotencyKeys::put(Bytes record) {
  const Uuid key = load_as<AnswerHead>(record).client;
  CHECK(!answers_.contains(key), key.low);
  answers_.put(key, record);
  count_in(record);
}

void IdempotencyKeys::count_in(Bytes record) {
  const auto head = load_as<AnswerHead>(record);
  by_age_.push_back({head.txid, head.number, head.client});
  bytes_ += record.size() + kBytesBesideRecord;
}

bool IdempotencyKeys::has_expired_key(std::uint64_t wall_us) const {
  constexpr std::uint64_t kLifetimeUs = std::chrono::microseconds(kKeyLifetime).count();
  return !by_age_.empty() && by_age_.front().wall_us + kLifetimeUs < wall_us;
}

std::optional<TxId> IdempotencyKeys::expire_one(std::uint64_t wall_us) {
  if (!has_expired_key(wall_us)) return std::nullopt;
  const Age oldest = by_age_.front();
  by_age_.pop_front();
  bytes_ -= answers_.find(oldest.key).value_or(Bytes()).size() + kBytesBesideRecord;
  answers_.erase(oldest.key);
  return TxId{oldest.txid};
}

void IdempotencyKeys::save(const Frozen& frozen, ImageSink& sink) {
  if (frozen.empty()) return;
  sink.add_section({.name = std::string(kKeysSection),
                    .compress = true,
                    .check = MapLoader<Uuid>::check(key_in_answer)},
                   parts_of(frozen));
}

void IdempotencyKeys::load(ImageSource& source) {
  reset();
  const auto& sections = source.sections();
  const auto own = std::ranges::find_if(
      sections, [](const ImageSource::Section& one) { return one.info.name == kKeysSection; });
  if (own != sections.end()) loader_.consume(source, *own, key_in_answer);
}

Result<void> IdempotencyKeys::finish_load() {
  TRY(loader_.finish(answers_));
  for (const auto& [key, record] : answers_) count_in(record);
  std::ranges::sort(by_age_, {}, &Age::txid);
  return ok();
}

void IdempotencyKeys::reset() {
  answers_.clear();
  loader_ = {};
  by_age_.clear();
  bytes_ = 0;
}

}  // namespace varve
