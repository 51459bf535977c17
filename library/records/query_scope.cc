#include "library/records/query_scope.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <stdexcept>
#include <utility>

#include "library/records/change_rule.h"
#include "library/records/key_search.h"
#include "library/records/record_table.h"
#include "varve/query.h"

namespace varve {
namespace {

// A query that reads more keys and ranges than this watches their whole maps.
constexpr std::ptrdiff_t kExactReadsMax = 1024;

thread_local QueryScope* innermost_query = nullptr;

}  // namespace

QueryScope::QueryScope(const StateMachine& machine)
    : machine_(&machine), outer_(std::exchange(innermost_query, this)) {}

QueryScope::QueryScope(const StateMachine& machine, const StateView& view, detail::StateFacts facts,
                       const std::string& caller, std::uint64_t wall_us, QueryReads* reads)
    : QueryScope(machine) {
  const std::atomic_ref hook(detail::MachineHooks::of(machine).facts_of_query);
  if (hook.load(std::memory_order_relaxed) == nullptr) hook = facts_of;
  facts_ = facts;
  caller_ = &caller;
  wall_us_ = wall_us;
  reads_ = reads;
  const auto* const maps = reads == nullptr ? nullptr : dynamic_cast<const FrozenMaps*>(&view);
  if (maps == nullptr) return;
  for (const auto& section : maps->sections) {
    detail::StrayReads& strays = section->stray_reads();
    strays_.emplace_back(&strays, strays.count);
    ++strays.queries;
  }
}

QueryScope::~QueryScope() {
  innermost_query = outer_;
  for (const auto& [strays, before] : strays_) {
    --strays->queries;
    if (strays->count != before) reads_->keys.push_back(strays->of_all_keys);
  }
}

QueryScope* QueryScope::of(const StateMachine& machine) {
  return innermost_query != nullptr && innermost_query->machine_ == &machine ? innermost_query
                                                                             : nullptr;
}

const detail::StateFacts* QueryScope::facts_of(const StateMachine& machine) {
  const QueryScope* const scope = of(machine);
  return scope != nullptr && scope->facts_ ? &*scope->facts_ : nullptr;
}

std::optional<std::uint64_t> QueryScope::read_wall_us() {
  if (reads_ != nullptr) reads_->time = true;
  return wall_us_;
}

WallTime query_time() {
  const std::optional<std::uint64_t> wall_us =
      innermost_query == nullptr ? std::nullopt : innermost_query->read_wall_us();
  if (!wall_us)
    throw std::logic_error("query_time() works only on the thread of a query or a call");
  return WallTime(std::chrono::microseconds(*wall_us));
}

const std::string* QueryScope::read_caller() {
  if (reads_ != nullptr) reads_->caller = true;
  return caller_;
}

const std::string& caller_of_query() {
  const std::string* const caller =
      innermost_query == nullptr ? nullptr : innermost_query->read_caller();
  if (caller == nullptr)
    throw std::logic_error("caller_of_query() works only on the thread of a query or a call");
  return *caller;
}

detail::KeyRead* QueryScope::begin_read(detail::KeyRead read) {
  const detail::KeySource source = read.source;
  if (reads_ == nullptr) return nullptr;
  KeyReads& keys = reads_->keys;
  if (std::ssize(keys) < kExactReadsMax) return &keys.emplace_back(std::move(read));
  const auto is_same = [&source](const detail::KeyRead& whole) {
    return whole.source.map == source.map && whole.source.index == source.index;
  };
  if (std::none_of(keys.begin() + kExactReadsMax, keys.end(), is_same))
    keys.push_back(std::move(read));
  return nullptr;
}

detail::KeyRead* detail::begin_read(const KeySource& source) {
  if (source.is_live) {
    // The event loop reads so often that a call of the whole check would show in each find().
    if (innermost_query == nullptr && is_loop(detail::MachineHooks::of(source.map->state())))
      return nullptr;
    check_read(source.map->state(), source.map->name(),
               "outside inspect(), read maps, indexes and values with .in(view)");
    return nullptr;
  }
  KeyRead* const read =
      innermost_query == nullptr ? nullptr : innermost_query->begin_read({source, is_less_key});
  if (innermost_query == nullptr && source.strays != nullptr && source.strays->queries > 0)
    ++source.strays->count;
  return read;
}

}  // namespace varve
