// Encoded transactions of a resource manager: the life of a generated cluster, in which each
// task has one attempt.
#pragma once

#include <cstdint>
#include <optional>

#include "bench/cluster/trace_replay.h"
#include "library/rm/encoder.h"
#include "varve/types.h"

namespace varve {

class RmWorkload {
 public:
  // `completed_max`: number of ended applications that stay in the state; 0: all.
  explicit RmWorkload(std::uint64_t completed_max);

  // Returns the next transaction; its bytes are valid until the next call.
  Bytes next();
  // The same, but the transaction also counts itself in the state (rm::IncrementEpoch): its reply
  // is the number of transactions before it.
  Bytes next_counted();
  // Goes on as after so many transactions.
  void skip_to(std::uint64_t position) { position_ = position; }
  // True when the last transaction changes an existing attempt: it may be applied again.
  bool repeatable() const;
  // The number of transactions that make about this many applications, when none is removed.
  std::uint64_t transactions_for(std::uint64_t applications) const;

 private:
  Bytes encode(rm::Transaction transaction);

  TraceReplay replay_;
  std::uint64_t position_ = 0;
  rm::Transaction transaction_;
  std::optional<EncodedTransaction> encoded_;
};

}  // namespace varve
