#include "library/state/unlogged_state.h"

#include <fmt/format.h>

#include <utility>

#include "base/digest.h"
#include "base/result.h"

namespace varve {

void mark_unlogged(const Journal& journal, LiveState& live) {
  const LogPosition& at = live.position();
  Error why(ErrorCode::kDamaged,
            fmt::format("this state ends at txid {} of epoch {} with checksum {}, and the log has "
                        "another history: the journal went back to an older copy, and has lost "
                        "transactions; move this replica's images above that copy aside, and "
                        "start it again",
                        at.txid.value, at.epoch.value, to_hex(at.digest)));
  ImagePoint point{journal.namespace_id(), journal.lineage(), at, journal.configuration(),
                   live.program().own_for_images()};
  live.set_unlogged({std::move(why), std::move(point)});
}

Task<void> compare_with_log(Journal& journal, LiveState& live, Error trouble) {
  const LogPosition at = live.position();
  if (!live.is_good() || live.unlogged() || at.txid.value == 0) co_return;
  if (trouble.code() != ErrorCode::kDamaged && at.txid <= journal.status().last) co_return;
  // The frame at the log's start is purged, but its digest is known.
  if (const LogPosition start = journal.start(); at.txid == start.txid) {
    if (at.digest != start.digest) mark_unlogged(journal, live);
    co_return;
  }
  const Ticket last_frame{at.txid, at.epoch, at.digest};
  const Result<Outcome> outcome = co_await journal.outcome(last_frame);
  if (outcome && *outcome == Outcome::kNever) mark_unlogged(journal, live);
}

}  // namespace varve
