// The work of the active replica: it continues the demo's sequence where its state ends.
//
// Each transaction also counts itself in the state (rm::IncrementEpoch). So the state says how many
// transactions it has, and each reply says which one it answers.
//
// Threads: one at a time.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <thread>

#include "bench/cluster/replica_board.h"
#include "bench/demo/sequence.h"
#include "bench/demo/submission_window.h"
#include "varve/log_sink.h"
#include "varve/rm_store.h"

namespace varve {

class ReignWork {
 public:
  // The board outlives it. `replica`: its place there. `window`: transactions under way.
  // `rate`: transactions per second.
  ReignWork(ReplicaBoard& board, std::size_t replica, Sequence sequence, std::uint64_t window,
            std::uint64_t rate, LogSink log)
      : board_(board),
        replica_(replica),
        sequence_(std::move(sequence)),
        window_(window),
        rate_(rate),
        log_(std::move(log)) {}

  // Returns when this replica takes nothing more, or all work is over.
  void run(RmStore& store, const Reign& held);

 private:
  void submit(RmStore& store, ReignRecord& reign);

  ReplicaBoard& board_;
  const std::size_t replica_;
  Sequence sequence_;
  SubmissionWindow window_;
  const std::uint64_t rate_;
  const LogSink log_;
  std::atomic<bool> refused_{false};
  std::jthread hold_watch_;  // of the last reign, also after its end
};

}  // namespace varve
