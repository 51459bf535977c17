#include "library/roles/other_builds.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/confidential.h"
#include "base/result.h"

namespace varve {
namespace {

using std::chrono::nanoseconds;

constexpr nanoseconds kReportLook = std::chrono::milliseconds(2);
constexpr nanoseconds kPollMin = std::chrono::milliseconds(500);
// How long a closing replica waits for the standbys to apply the end of the log, and for the
// journal to open.
constexpr nanoseconds kSuccessorTimeout = std::chrono::seconds(2);

// True if the service can continue without this replica. That is always so when all replicas have
// the same build.
bool has_successor(const std::vector<wire::ReplicaInfo>& others, const LiveState& state) {
  const std::uint64_t build = state.program().build();
  const auto can_lead = [&](const wire::ReplicaInfo& other) {
    return other.role == wire::ReplicaRole::kActive || other.applied >= state.changed_at() ||
           (other.role == wire::ReplicaRole::kStandby && other.program.build == build);
  };
  return !has_other_build(others, build) || std::ranges::any_of(others, can_lead);
}

Task<void> wait_for_reports(Clock& clock, nanoseconds at_most, std::function<bool()> is_done) {
  const nanoseconds until = clock.now() + at_most;
  while (!is_done() && clock.now() < until) co_await clock.after(kReportLook);
}

Task<Result<void>> save_and_deliver(const LeaderConfig& config, LiveState& state,
                                    OpenedJournal& opened) {
  const Journal& journal = *opened.journal;
  ImagePoint point{journal.namespace_id(), journal.lineage(), state.position(),
                   journal.configuration(), state.program().own_for_images()};
  SaveOptions options{.chunk_bytes = config.image_chunk_bytes};
  const Result<SavedImage> saved =
      co_await opened.images->save(std::move(point), state.freeze(), std::move(options));
  if (!saved) co_return fail(confidential(saved.error()));
  co_return co_await opened.images->deliver(saved->txid);
}

}  // namespace

bool has_other_build(const std::vector<wire::ReplicaInfo>& others, std::uint64_t build) {
  return std::ranges::any_of(others, [build](const wire::ReplicaInfo& other) {
    return other.program.build != 0 && other.program.build != build;
  });
}

// The function does not wait for a standby of another build. Such a standby applies a transaction
// only after the leader has confirmed that transaction (R170).
Task<bool> has_live_replica_applied(Clock& clock, const LeaderOwner& owner, std::uint64_t build,
                                    TxId txid) {
  const auto has_applied = [txid](const wire::ReplicaInfo& other) { return other.applied >= txid; };
  const auto may_apply = [=](const wire::ReplicaInfo& other) {
    return other.role == wire::ReplicaRole::kStandby && other.program.build == build &&
           other.program.failed_at != txid;
  };
  const std::function<bool()> is_decided = [&] {
    const std::vector<wire::ReplicaInfo> others = owner.others();
    return std::ranges::any_of(others, has_applied) || std::ranges::none_of(others, may_apply);
  };
  co_await wait_for_reports(clock, std::max(owner.election_timeout() / 2, kPollMin), is_decided);
  co_return std::ranges::any_of(owner.others(), has_applied);
}

Task<bool> has_anybody_applied(Clock& clock, const LeaderOwner& owner, std::uint64_t build,
                               TxId txid) {
  const bool has_live_one = co_await has_live_replica_applied(clock, owner, build, txid);
  const auto has_applied = [txid](const wire::ReplicaInfo& other) { return other.applied >= txid; };
  const KnownReplicas known = owner.replicas_of_last_day().value_or(KnownReplicas());
  co_return has_live_one || std::ranges::any_of(known.away, has_applied);
}

Task<void> pass_state_on(Seams seams, const LeaderConfig& config, const LeaderOwner& owner,
                         LiveState& state, std::function<Task<Result<OpenedJournal>>()> open) {
  const std::function<bool()> is_passed_on = [&] { return has_successor(owner.others(), state); };
  const std::function<bool()> is_decided = [&] {
    const auto needs_image = [](const wire::ReplicaInfo& one) { return one.program.needs_image; };
    return is_passed_on() || std::ranges::any_of(owner.others(), needs_image);
  };
  co_await wait_for_reports(seams.clock, kSuccessorTimeout, is_decided);
  if (is_passed_on()) co_return;

  const nanoseconds began = seams.clock.now();
  kj::Promise<Result<OpenedJournal>> opening = open();
  Result<OpenedJournal> opened =
      co_await opening.exclusiveJoin(seams.clock.after(kSuccessorTimeout).then([] {
        return Result<OpenedJournal>(fail(ErrorCode::kIo, "the journal does not answer"));
      }));
  // The replicas of other builds may be unable to continue without this image. While the counter
  // last_images() is above zero, the process waits beyond its deadline for a stop after SIGTERM
  // (R177).
  ++*state.last_images();
  const auto counted = kj::defer([count = state.last_images()] { --*count; });
  Result<void> delivered = opened ? ok() : Result<void>(fail(opened.error()));
  if (opened) {
    if (opened->set_others) opened->set_others([&owner] { return owner.others(); });
    delivered = co_await save_and_deliver(config, state, *opened);
    (void)co_await opened->journal->close();
  }
  if (!delivered)
    co_return seams.log(
        LogLevel::kWarning,
        delivered.error().within("making a last image for the replicas of other builds").text());
  // The node in this process may hold the only copy of the image. So the process waits until
  // another replica has fetched the image.
  co_await wait_for_reports(seams.clock, kSuccessorTimeout + (seams.clock.now() - began),
                            is_passed_on);
}

}  // namespace varve
