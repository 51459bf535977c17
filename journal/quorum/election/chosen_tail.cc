#include "journal/quorum/election/chosen_tail.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "base/check.h"
#include "base/digest.h"
#include "base/result.h"
#include "journal/segment_schema.h"
#include "journal/wire/frame_stream.h"

namespace varve {
namespace {

void take_segments(const wire::Segments& held, WonReign& reign) {
  reign.segments = held.all;
  const TxId end = reign.end().txid;
  if (!held.growing || held.all.empty() || held.all.back().last != end) return;
  const SegmentStart own{reign.schema.compiled, reign.schema.transaction_type, reign.schema.name,
                         Configuration()};
  // The new term continues the growing segment, unless that segment names another schema (R50).
  if (held.growing->schema == schema_digest(own))
    reign.segment =
        Framer::Segment{held.growing->space, end.value + 1 - held.all.back().name.first.value};
}

}  // namespace

Task<Result<WonReign>> with_chosen_tail(Seams seams, const Candidate& candidate, WonReign reign,
                                        PromiseAnswer chosen, NodeConnection& connection,
                                        std::chrono::nanoseconds timeout) {
  const LogPosition end = chosen.state.end();
  // A candidate continues only a copy that is certain, readable and without a hole (R11).
  CHECK(chosen.state.tail_certain && !chosen.state.holed && !chosen.left_out, chosen.address);
  // The chosen log must reach each position that is known to be committed (R12).
  CHECK(reign.base.txid <= end.txid, reign.base.txid.value, end.txid.value);
  CHECK(reign.tail.empty(), reign.tail.size());
  // Request the list of segments now, in parallel with the read of the tail. Both describe the same
  // log, because the member has refused older writers since its promise.
  Task<Result<wire::Segments>> listing = connection.list_segments();
  if (reign.base.txid < end.txid) {
    const Seams ready = seams.over(
        candidate.network_for_tail ? candidate.network_for_tail(chosen.address) : seams.network);
    std::vector<LogPosition> after{reign.base};
    CO_ASSIGN_OR_RETURN(kj::Own<FrameStream> stream,
                        co_await FrameStream::open(ready, chosen.address, reign.journal,
                                                   std::move(after), end, timeout));
    while (stream->position().txid < end.txid) {
      CO_ASSIGN_OR_RETURN(const std::vector<FramePtr> frames, co_await stream->next());
      reign.tail.insert(reign.tail.end(), frames.begin(), frames.end());
    }
  }
  const Digest found = reign.end().digest;
  if (found != end.digest)
    co_return fail(ErrorCode::kDamaged,
                   fmt::format("{} says that its log ends with {} at txid {}, found {}",
                               chosen.address, to_hex(end.digest), end.txid.value, to_hex(found)));
  CO_ASSIGN_OR_RETURN(const wire::Segments held, co_await kj::mv(listing));
  take_segments(held, reign);
  co_return kj::mv(reign);
}

}  // namespace varve
