// Judges what the demo's replicas wrote down: no reign may begin without all that was acknowledged
// before, nor with a wrong state. The judge computes the right state itself.
//
// Threads: one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "bench/cluster/replica_board.h"
#include "bench/demo/judge.h"

namespace varve {

class ReignJudge {
 public:
  // The board outlives it.
  ReignJudge(const ReplicaBoard& board, Sequence sequence)
      : board_(board), judge_(std::move(sequence)) {}

  // Judges the states with which reigns have begun since the last call. It takes as long as their
  // transactions take to be computed.
  void judge_new_reigns();
  // Judges the last state of a replica. Precondition: no transaction is submitted any more.
  void judge_last(const NotedState& state);

  // Transactions that were acknowledged, and that the next reign or a last state lacks.
  std::uint64_t lost() const;
  // States that are not those after their number of transactions.
  std::uint64_t wrong() const { return wrong_; }

 private:
  void judge(const NotedState& state);

  const ReplicaBoard& board_;
  Judge judge_;
  std::size_t next_ = 0;                        // reign on the board
  std::optional<std::uint64_t> last_position_;  // the lowest
  std::uint64_t wrong_ = 0;
};

}  // namespace varve
