// Calls apply(), which must not throw, and says what to do when it does.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "varve/error.h"
#include "varve/state_machine.h"

namespace varve {

struct ApplyFailure {
  enum class Cause : std::uint8_t {
    kThrew,
    kOutdated,  // this program does not understand the transaction (protocol R82, R84, R101)
    kDied,      // this build has ended there twice (R87)
    kChanged,   // the state after it is not the one that the last build had (R86)
    kMisreads,  // this program gives the bytes of the segment another meaning (R103)
    kOutOfMemory,
    kSuspected,  // it has misused a map, and Options::stop_on_suspicion is set (R123)
  };

  // In the other cases the transaction is sound, and the program is the wrong one.
  bool may_be_skipped_as(TxId named) const {
    return txid == named &&
           (cause == Cause::kThrew || cause == Cause::kDied || cause == Cause::kOutOfMemory);
  }

  TxId txid;
  std::string thrown;  // what the exception says, or else the reason
  Cause cause = Cause::kThrew;
};

// Precondition: an exception is being handled.
ApplyFailure failure_of_apply(TxId txid);

// After a failure nobody knows what the exception left of the state: it must be loaded anew before
// anything else is applied to it.
inline std::optional<ApplyFailure> try_apply(StateMachine& machine, TxId txid, Bytes transaction,
                                             Reply& reply) {
  try {
    reply = machine.apply(txid, transaction);
    return std::nullopt;
  } catch (...) {
    return failure_of_apply(txid);
  }
}

// For the user: which state machine, which transaction, how to print it, and the ways out.
Error error_of(const ApplyFailure& failure, const StateMachine& machine);

}  // namespace varve
