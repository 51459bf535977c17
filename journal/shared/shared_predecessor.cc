#include "journal/shared/shared_predecessor.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "editlog/recovery/log_identity.h"
#include "editlog/recovery/recovery_error.h"

namespace varve {
namespace {

using Predecessor = std::optional<SharedPredecessor>;

Error announced_but_missing(const SharedEpochRecord& record, const std::string& where,
                            const std::string& found) {
  return {ErrorCode::kDamaged, fmt::format("taking over {}: its writer announced txid {} as "
                                           "committed, but {}: the shared directory has lost "
                                           "files; put them back from a copy",
                                           where, record.committed.txid.value, found)};
}

// nullopt: the epoch never began.
Task<Result<Predecessor>> look_at(SharedDirectory& shared, Epoch epoch) {
  CO_ASSIGN_OR_RETURN(const auto record, co_await shared.epochs().read(epoch));
  const bool announced = record && record->active();
  auto opened = co_await shared.open_log(epoch);
  if (!opened && opened.error().code() == ErrorCode::kNotFound) {
    if (announced)
      co_return fail(
          announced_but_missing(*record, "epoch " + epoch_name(epoch), "its directory is gone"));
    co_return Predecessor();
  }
  if (!opened) co_return fail(opened.error());
  Directory& directory = **opened;
  CO_ASSIGN_OR_RETURN(const auto names, co_await directory.list());
  const DirectorySurvey survey_of_log = survey(names);
  CO_ASSIGN_OR_RETURN(LogIdentity identity,
                      co_await identify_log(directory, survey_of_log, shared.namespace_id()));
  const bool no_log = identity.row == RecoveryRow::kDirectoryNeverFormatted ||
                      identity.row == RecoveryRow::kDirectoryFormatUnfinished;
  if (no_log && announced)
    co_return fail(announced_but_missing(*record, directory.path(), "there is no log"));
  if (no_log) co_return Predecessor();
  if (refuses(identity.row))
    co_return fail(recovery_error(identity.row, directory.path(), identity.detail));
  const LocalLogOptions refusing;
  CO_ASSIGN_OR_RETURN(RecoveryPlan plan, co_await inspect_log(directory, survey_of_log,
                                                              identity.slots->state(), refusing));
  if (announced && plan.end.txid < record->committed.txid)
    co_return fail(announced_but_missing(
        *record, directory.path(), fmt::format("its frames end at txid {}", plan.end.txid.value)));
  if (plan.end.epoch != epoch) co_return Predecessor();  // only copies of older frames
  if (!record)
    co_return fail(ErrorCode::kDamaged,
                   fmt::format("taking over {}: the file of its epoch, {}/epochs/{}, is corrupt; "
                               "put it back from a copy",
                               directory.path(), shared.path(), epoch_name(epoch)));
  SharedPredecessor found;
  found.record = *record;
  found.log_start = identity.slots->state().start;
  found.directory = kj::mv(*opened);
  found.plan = std::move(plan);
  co_return Predecessor(kj::mv(found));
}

// A newer writer removes old epochs. An epoch that has gone since the listing looks as if it had
// never begun, so the search then starts again.
Task<Result<Predecessor>> find_once(SharedDirectory& shared, Epoch below) {
  CO_ASSIGN_OR_RETURN(std::vector<Epoch> epochs, co_await shared.epochs().list());
  for (std::size_t left = epochs.size(); left > 0;) {
    const Epoch epoch = epochs[--left];
    if (epoch >= below) continue;
    CO_ASSIGN_OR_RETURN(Predecessor found, co_await look_at(shared, epoch));
    if (found) co_return Predecessor(kj::mv(*found));
    CO_ASSIGN_OR_RETURN(const std::vector<Epoch> now, co_await shared.epochs().list());
    if (std::ranges::count(now, epoch) > 0) continue;
    epochs = now;
    left = epochs.size();
  }
  co_return Predecessor();
}

}  // namespace

LogPosition SharedPredecessor::finalized_end() const {
  LogPosition end = log_start.position;
  for (const auto& segment : plan.segments) {
    const auto* finalized = std::get_if<FinalSegment>(&segment);
    if (finalized == nullptr) break;
    end = finalized->last;
  }
  return end;
}

Task<Result<Predecessor>> find_begun_log(SharedDirectory& shared, Epoch epoch) {
  return look_at(shared, epoch);
}

Task<Result<std::optional<SharedPredecessor>>> find_predecessor(SharedDirectory& shared,
                                                                Epoch below) {
  for (int attempt = 1;; ++attempt) {
    auto found = co_await find_once(shared, below);
    if (found || !deserves_another_look(found.error()) || attempt == kSharedLooks)
      co_return kj::mv(found);
    co_await shared.seams().clock.after(kSharedPause);
  }
}

}  // namespace varve
