// Judges the state of a recovered process. The judge computes the right state after each
// transaction of the sequence itself.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "bench/demo/sequence.h"
#include "bench/demo/state_model.h"

namespace varve {

struct Verdict {
  std::uint64_t position = 0;  // the state is the one after this many transactions
  std::uint64_t lost = 0;      // number of acknowledged transactions that the state lacks
  bool wrong = false;          // the state fits no possible position
};

class Judge {
 public:
  explicit Judge(Sequence sequence) : sequence_(std::move(sequence)) {}

  // `acknowledged` and `submitted`: positions when the process died. Of the transactions
  // between them the state may have the first ones, or none, or all. The next life must
  // continue the sequence at the verdict's position.
  Verdict judge(const StateHash& found, std::uint64_t acknowledged, std::uint64_t submitted);

  std::uint64_t position() const { return sequence_.position(); }

 private:
  void step();

  Sequence sequence_;
  StateModel model_;
};

}  // namespace varve
