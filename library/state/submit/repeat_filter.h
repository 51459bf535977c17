// Keeps numbered transactions that would have no effect out of the log: repeats, unfit ones, and
// those after a gap in their client's numbers (protocol R89). So a reader of the log gets each
// effect once, wherever it begins. The filter judges by the client table, and by its own note of
// each client's last framed number, because the table lacks the frames in flight.
//
// Threads:   the event loop's.
// Invariant: completions keep their order. The completion of a removed transaction is called
//            together with that of a neighbour in its batch.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>

#include "base/clock.h"
#include "library/state/submit/by_client.h"
#include "library/state/submit/client_table.h"
#include "library/state/submit/submit_queue.h"

namespace varve {

class RepeatFilter {
 public:
  // `table` must outlive the filter, and must reflect all that earlier writers have framed.
  RepeatFilter(const ClientTable& table, SubmitQueue& queue, const Clock& clock)
      : table_(std::make_shared<Table>(Table{table})), queue_(queue), clock_(clock) {}

  // Filters the next batch before it is framed. Returns false if no transaction is left to frame;
  // `batch.numbered` then lists the transactions that are refused. In that case call the
  // batch's completions with an error, after those of all earlier frames. With kExists each one
  // gives its transaction's own answer, and with any other error each one fails.
  bool filter(SubmitQueue::Batch& batch);
  // Call this when the journal has refused the frames in flight, so their numbers are free again.
  void forget_framed() { framed_.clear(); }

 private:
  struct Table {
    const ClientTable& clients;
  };
  struct Left;

  // Returns true if the transaction must be left out, and sets `answer` if that is known already.
  // Otherwise the transaction counts as framed from now on.
  bool leaves_out(const SubmitQueue::Numbered& one, const Error* unfit,
                  std::optional<Result<Committed>>& answer);
  void forget_applied();

  const std::shared_ptr<const Table> table_;  // a completion may outlive the filter
  SubmitQueue& queue_;
  const Clock& clock_;
  std::chrono::nanoseconds swept_at_{0};  // by forget_applied()
  // The last framed number of each client that may have a transaction in flight.
  ByClient<std::uint64_t> framed_;
};

}  // namespace varve
