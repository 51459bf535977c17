#include "journal/shared/shared_claim.h"

#include <fmt/format.h>

#include "base/result.h"

namespace varve {

Error deposed_while_claiming(const SharedDirectory& shared, Epoch claimed, Epoch newer) {
  return {ErrorCode::kFenced,
          fmt::format("{}: another process took epoch {} while this one took {}", shared.path(),
                      newer.value, claimed.value)};
}

Task<Result<ClaimedEpoch>> claim_newest_epoch(SharedDirectory& shared, Uuid writer,
                                              std::optional<Epoch> silent) {
  for (int attempt = 0; attempt < kSharedLooks; ++attempt) {
    CO_ASSIGN_OR_RETURN(const std::vector<Epoch> epochs, co_await shared.epochs().list());
    if (silent && !epochs.empty() && epochs.back() > *silent)
      co_return fail(ErrorCode::kBusy, fmt::format("{}: another process has taken epoch {}",
                                                   shared.path(), epochs.back().value));
    ClaimedEpoch claimed;
    claimed.record.namespace_id = shared.namespace_id();
    claimed.record.lineage = shared.lineage();
    claimed.record.epoch = Epoch{epochs.empty() ? 1 : epochs.back().value + 1};
    claimed.record.writer = writer;
    auto file = co_await shared.epochs().claim(claimed.record.epoch);
    if (!file && file.error().code() == ErrorCode::kExists) continue;
    if (!file) co_return fail(file.error());
    // The list of epochs may be old: then this number was used and purged before.
    CO_ASSIGN_OR_RETURN(const std::optional<Epoch> newer,
                        co_await shared.epochs().newer_than(claimed.record.epoch));
    if (newer) co_return fail(deposed_while_claiming(shared, claimed.record.epoch, *newer));
    claimed.file = kj::mv(*file);
    co_return kj::mv(claimed);
  }
  co_return fail(ErrorCode::kFenced,
                 fmt::format("{}: other processes take one epoch after the other", shared.path()));
}

}  // namespace varve
