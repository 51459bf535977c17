#include "ha/state/apply_failure.h"

#include <fmt/format.h>
#include <kj/exception.h>

#include <exception>

#include "base/kj_error.h"

namespace varve {

ApplyFailure failure_of_apply(TxId txid) {
  try {
    throw;
  } catch (const kj::Exception& error) {
    return {txid, cause_of(error)};
  } catch (const std::exception& error) {
    return {txid, error.what()};
  } catch (...) {
    return {txid, "an exception of unknown type"};
  }
}

Error error_of(const ApplyFailure& failure, const StateMachine& machine) {
  const std::uint64_t txid = failure.txid.value;
  if (failure.cause == ApplyFailure::Cause::kOutdated)
    return Error(ErrorCode::kRefused,
                 fmt::format("the program \"{}\" is outdated, and stops before transaction {}: {}",
                             machine.schema().name, txid, failure.thrown));
  return Error(ErrorCode::kRefused,
               fmt::format("the state machine \"{}\" threw while it applied transaction {}: {}; "
                           "the transaction is durable, so every start "
                           "meets it again: print it with `varve log cat --from {} --to {} DIR` "
                           "(of a quorum: `varve journal follow`), "
                           "then mend apply(), or start once with Options::skip_transaction = {} "
                           "(docs/operating/failures.md)",
                           machine.schema().name, txid, failure.thrown, txid, txid, txid));
}

}  // namespace varve
