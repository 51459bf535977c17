// Marks a thread while it runs a query or a call. Such a thread must not use the live maps of that
// state machine, and its reads of frozen maps can be noted (varve/detail/key_reads.h).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "varve/record_state.h"

namespace varve {

using KeyReads = std::vector<detail::KeyRead>;

// The view of a RecordState.
struct FrozenMaps final : StateView {
  std::vector<std::unique_ptr<const FrozenSection>> sections;  // as RecordMaps has them
};

class QueryScope {
 public:
  // With a null `machine` the thread is an ordinary one again, until the end of this scope.
  explicit QueryScope(const StateMachine* machine);
  // Notes the reads of `view` in `reads`, unless that is null.
  QueryScope(const StateMachine* machine, const StateView& view, KeyReads* reads);
  QueryScope(const QueryScope&) = delete;
  ~QueryScope();

  // Set after a use of the live state, also if the program has caught the exception.
  const std::optional<std::string>& mistake() const { return mistake_; }

  detail::KeyRead* begin_read(detail::KeyRead read);
  // Both throw std::logic_error if this thread runs a query or a call of that state (R116).
  static void refuse_change(const RecordSection& map);
  static void refuse_change(const StateMachine& owner, const std::string& part);

 private:
  bool has_map(const RecordSection* map) const;

  const StateMachine* const machine_;
  KeyReads* reads_ = nullptr;
  std::vector<std::pair<detail::StrayReads*, std::uint64_t>> strays_;  // with their first counts
  QueryScope* const outer_;
  std::optional<std::string> mistake_;
};

}  // namespace varve
