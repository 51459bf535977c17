// Keeps numbered transactions out of the log that would have no effect: repeats, and those whose
// number does not follow (protocol R89). So a reader gets each effect once, wherever it begins.
//
// Threads:   the event loop's.
// Invariant: completions keep their order. One that is taken out is called with its neighbour's.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "ha/state/client_table.h"
#include "ha/state/submit_queue.h"

namespace varve {

class RepeatFilter {
 public:
  // The table outlives it, and has all that earlier writers have framed.
  explicit RepeatFilter(const ClientTable& table) : table_(std::make_shared<Table>(Table{table})) {}

  // The next batch, before it is framed. False: none is left, and `numbered` has those after a gap.
  // Call its completions after those of all earlier frames: with kExists they give their answers.
  bool filter(SubmitQueue::Batch& batch);
  // The frames under way were refused.
  void forget_framed() { framed_.clear(); }

 private:
  struct Table {
    const ClientTable& clients;
  };
  struct Left;

  // False: the transaction takes effect, and counts as framed from now on.
  bool leaves_out(const SubmissionId& id, std::optional<Result<Committed>>& answer);
  void forget_applied();

  const std::shared_ptr<const Table> table_;  // a completion may outlive the filter
  std::map<Uuid, std::uint64_t> framed_;      // each client's last number, if it may be under way
};

}  // namespace varve
