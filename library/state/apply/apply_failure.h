// Why a state has stopped at a transaction, and what to do about it.
#pragma once

#include <chrono>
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
    kChanged,   // the state is not the one that another process had there (R86, R156)
    kMisreads,  // this program gives the bytes of the segment another meaning (R103)
    kOutOfMemory,
  };

  // In the other cases the transaction is sound, and the program is the wrong one.
  bool is_in_apply() const {
    return cause == Cause::kThrew || cause == Cause::kDied || lacks_memory();
  }
  bool lacks_memory() const { return cause == Cause::kOutOfMemory; }
  bool may_be_skipped_as(TxId named) const { return txid == named && is_in_apply(); }

  TxId txid;
  std::string thrown;  // what the exception says, or else the reason
  Cause cause = Cause::kThrew;
  // The rest is of the causes that is_in_apply() names.
  bool is_undone = false;  // the state is that before the transaction (R150)
  Epoch epoch{};           // of the transaction
  bool is_expiry = false;
  std::chrono::nanoseconds at{0};
  std::chrono::nanoseconds first_at{0};  // of the first failure at this transaction
  bool is_repeated = false;
  bool was_applied = false;   // by somebody, so its submitter may have heard of a success
  bool was_searched = false;  // this replica has won the whole log, and could not get past it
};

// Precondition: an exception is being handled.
ApplyFailure failure_of_apply(TxId txid);

// For the user: which state machine, which transaction, how to print it, and the ways out.
Error error_of(const ApplyFailure& failure, const StateMachine& machine);

}  // namespace varve
