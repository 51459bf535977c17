// Marks a thread while it runs a query, a call or validate(). Such a thread must not use the live
// maps of that state machine, and it learns of its view and its caller here. For a watch, the scope
// notes what the answer depends on (library/records/key_reads.h).
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "library/records/frozen_table.h"
#include "library/records/key_reads.h"
#include "varve/record_state.h"

namespace varve {

using KeyReads = std::vector<detail::KeyRead>;

// What the answer of a watch depends on. A query that has timed out may still write here.
struct QueryReads {
  KeyReads keys;
  std::atomic<bool> caller = false;
  std::atomic<bool> time = false;  // query_time()
};

inline detail::StateFacts facts_of_live(const StateMachine& machine) {
  return {machine.version()};
}

class QueryScope {
 public:
  // For validate() and a SubmitterRule, which have no view.
  explicit QueryScope(const StateMachine& machine);
  // Notes the reads of `view` in `reads`, unless that is null. `caller` outlives the scope.
  // `wall_us` is the result of query_time().
  QueryScope(const StateMachine& machine, const StateView& view, detail::StateFacts facts,
             const std::string& caller, std::uint64_t wall_us, QueryReads* reads = nullptr);
  QueryScope(const QueryScope&) = delete;
  ~QueryScope();

  // Set after a use of the live state, also if the program has caught the exception.
  const std::optional<std::string>& mistake() const { return mistake_; }

  void note_mistake(std::string text) { mistake_ = std::move(text); }

  // Null: this thread runs no query and no call of that machine.
  static QueryScope* of(const StateMachine& machine);
  detail::KeyRead* begin_read(detail::KeyRead read);
  // Null and nullopt: the scope has no view.
  const std::string* read_caller();
  std::optional<std::uint64_t> read_wall_us();

 private:
  static const detail::StateFacts* facts_of(const StateMachine& machine);

  const StateMachine* const machine_;
  std::optional<detail::StateFacts> facts_;
  const std::string* caller_ = nullptr;
  std::optional<std::uint64_t> wall_us_;
  QueryReads* reads_ = nullptr;
  std::vector<std::pair<detail::StrayReads*, std::uint64_t>> strays_;  // with their first counts
  QueryScope* const outer_;
  std::optional<std::string> mistake_;
};

}  // namespace varve
