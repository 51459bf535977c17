#include "library/state/apply/apply_failure.h"

#include <fmt/format.h>
#include <kj/exception.h>

#include <exception>
#include <new>

#include "base/confidential.h"
#include "base/kj_error.h"
#include "base/out_of_memory.h"

namespace varve {

ApplyFailure failure_of_apply(TxId txid) {
  using enum ApplyFailure::Cause;
  try {
    throw;
  } catch (const kj::Exception& error) {
    return {txid, cause_of(error),
            is_lack_of_memory(error) ? ApplyFailure::Cause::kOutOfMemory : kThrew};
  } catch (const std::exception& error) {
    return {txid, error.what(),
            is_lack_of_memory(error) ? ApplyFailure::Cause::kOutOfMemory : kThrew};
  } catch (const Rollback&) {
    return {txid, "a varve::Rollback, but only a RecordState can undo a transaction"};
  } catch (...) {
    return {txid, "an exception of unknown type"};
  }
}

Error error_of(const ApplyFailure& failure, const StateMachine& machine) {
  const std::uint64_t txid = failure.txid.value;
  // The usual text quotes nothing, and the advice behind it is for all.
  const std::string thrown =
      failure.thrown == std::bad_alloc().what() ? failure.thrown : confidential(failure.thrown);
  if (failure.cause == ApplyFailure::Cause::kOutOfMemory)
    return Error(ErrorCode::kRefused,
                 fmt::format("out of memory at transaction {} ({}); nothing is lost, and a replica "
                             "tries again; if the failure stays, give the process more memory "
                             "(docs/operating/failures.md)",
                             txid, thrown));
  const std::string name = machine.schema().name;
  if (failure.cause == ApplyFailure::Cause::kOutdated)
    return Error(ErrorCode::kRefused,
                 fmt::format("the program \"{}\" is outdated, and stops before transaction {}: {}",
                             name, txid, failure.thrown));
  if (failure.cause == ApplyFailure::Cause::kMisreads)
    return Error(ErrorCode::kRefused,
                 fmt::format("the program \"{}\" stops before transaction {}: {}", name, txid,
                             failure.thrown));
  if (failure.cause == ApplyFailure::Cause::kChanged)
    return Error(
        ErrorCode::kRefused,
        fmt::format(
            "this build of \"{}\" replays the log up to transaction {} to another state than "
            "the last one had, in {}: apply() has changed, or depends on more than the "
            "transactions; keep its old rules for the old "
            "version (StateMachine::versions()), or make an image with the old build first "
            "(`varve ha checkpoint`), or start once with Options::accept_changed_replay",
            name, txid, failure.thrown));
  const bool has_died = failure.cause == ApplyFailure::Cause::kDied;
  const std::string advice =
      failure.was_applied
          ? fmt::format(
                "another process has applied it, so a standby loads a newer image from its "
                "leader; if nobody leads, start the build that has applied it, which loses "
                "nothing; `varve ha skip --force {0}`, or one start with "
                "Options::skip_transaction = {0}, loses its effect",
                txid)
          : fmt::format(
                "{1}, or repair apply(), or run `varve ha skip {0}`, or start once with "
                "Options::skip_transaction = {0}",
                txid,
                has_died ? "the host that has led skips it; if none does, start that host"
                         : "a replica of its leader's build skips it; if none does, start that "
                           "build");
  return Error(ErrorCode::kRefused,
               fmt::format("the state machine \"{0}\" {1} while it applied transaction {2}: {3}; "
                           "{4}; print it with `varve log cat --from {2} --to {2} JOURNAL` "
                           "(docs/operating/failures.md)",
                           name, has_died ? "died" : "threw", txid,
                           has_died ? failure.thrown : thrown, advice));
}

}  // namespace varve
