#include "library/records/query_scope.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <stdexcept>
#include <utility>

#include "library/records/record_overrides.h"

namespace varve {
namespace {

// A query that reads more keys and ranges than this watches their whole maps.
constexpr std::ptrdiff_t kExactReadsMax = 1024;

thread_local QueryScope* innermost_query = nullptr;

}  // namespace

QueryScope::QueryScope(const StateMachine* machine, KeyReads* reads)
    : machine_(machine), reads_(reads), outer_(std::exchange(innermost_query, this)) {}

QueryScope::~QueryScope() {
  innermost_query = outer_;
}

detail::KeyRead* QueryScope::begin_read(detail::KeyRead read) {
  const detail::KeySource source = read.source;
  if (source.is_live) {
    const auto* const state = dynamic_cast<const RecordMaps*>(machine_);
    if (state == nullptr || !RecordOverrides::has_map(*state, source.map)) return nullptr;
    mistake_ = fmt::format(
        "it reads {}the live \"{}\", which apply() changes meanwhile: read maps, indexes and "
        "values with .in(view)",
        source.index == 0 ? "" : "an index of ", source.map->name());
    throw std::logic_error(*mistake_);
  }
  if (reads_ == nullptr) return nullptr;
  if (std::ssize(*reads_) < kExactReadsMax) return &reads_->emplace_back(std::move(read));
  const auto is_same = [&source](const detail::KeyRead& whole) {
    return whole.source.map == source.map && whole.source.index == source.index;
  };
  if (std::none_of(reads_->begin() + kExactReadsMax, reads_->end(), is_same))
    reads_->push_back(std::move(read));
  return nullptr;
}

detail::KeyRead* detail::begin_read(const KeySource& source,
                                    bool (*less)(const void*, const void*)) {
  KeyRead* const read =
      innermost_query == nullptr ? nullptr : innermost_query->begin_read({source, less});
  if (source.is_live) source.map->begin_use();
  return read;
}

void detail::drop_shared_nodes(std::vector<const Node*>& one, std::vector<const Node*>& other) {
  // Mostly the two lists have the same nodes at the same places.
  std::size_t kept = 0;
  if (one.size() == other.size()) {
    for (std::size_t i = 0; i < one.size(); ++i) {
      if (one[i] == other[i]) continue;
      one[kept] = one[i];
      other[kept++] = other[i];
    }
    one.resize(kept);
    other.resize(kept);
  }
  std::vector<const Node*> both = one;
  both.insert(both.end(), other.begin(), other.end());
  std::ranges::sort(both);
  const auto is_shared = [&both](const Node* node) {
    return std::ranges::equal_range(both, node).size() > 1;
  };
  std::erase_if(one, is_shared);
  std::erase_if(other, is_shared);
}

}  // namespace varve
