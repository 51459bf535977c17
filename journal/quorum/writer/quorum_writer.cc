#include "journal/quorum/writer/quorum_writer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/patience.h"
#include "base/result.h"
#include "base/tick.h"
#include "editlog/format/log_level.h"
#include "editlog/format/segment_format.h"
#include "editlog/format/txid_limit.h"
#include "journal/lease_times.h"
#include "journal/outcome.h"
#include "journal/quorum/election/voter_probes.h"
#include "journal/quorum/rules/commit_rule.h"

namespace varve {
namespace {

constexpr std::uint64_t kRememberedBytes = 1u << 20;  // given at once
constexpr std::chrono::nanoseconds kWatchInterval = std::chrono::milliseconds(50);

// Room for frames in a new segment.
std::uint64_t segment_space(std::uint64_t segment_bytes) {
  const std::uint64_t file_bytes =
      std::max(round_up(segment_bytes, kPageBytes), segment_file_bytes(kPageBytes));
  return frames_end_max(file_bytes) - kFramesOffset;
}

}  // namespace

QuorumWriter::QuorumWriter(Seams seams, WonReign reign, QuorumWriterOptions options)
    : seams_(seams),
      journal_(reign.journal),
      introduction_{reign.epoch, reign.writer, reign.name, reign.host},
      schema_(reign.schema),
      options_(std::move(options)),
      first_own_(reign.end().txid.next()),
      framer_(seams.clock, {reign.epoch, journal_.namespace_id, journal_.lineage}, options_.roll,
              segment_space(options_.segment_bytes)),
      window_(reign.base),
      segments_(std::move(reign.segments)),
      committed_(reign.base),
      hold_(std::make_shared<ReignHold>(reign.older_holds_until)),
      notice_(seams.clock, [this] { members_.wake(); }),
      changes_(seams, members_, *this),
      members_(seams, *this, options_.replication),
      keeper_(seams, members_, changes_, *this, options_.arbiter) {
  auto paf = kj::newPromiseAndFulfiller<Error>();
  over_fulfiller_ = kj::mv(paf.fulfiller);
  over_promise_ = paf.promise.fork();
  for (FramePtr& frame : reign.tail) window_.add(std::move(frame));
  framer_.continue_behind(window_.end(), reign.segment);
  adopt(std::move(reign.configuration));
  tasks_.add(watch());
  if (!options_.is_command) keeper_.start();
}

QuorumWriter::~QuorumWriter() noexcept(false) {
  hold_->end();
}

Task<Result<void>> QuorumWriter::begin() {
  std::string body = encode(
      EpochStart{introduction_.writer, introduction_.writer_name, introduction_.writer_host});
  kj::Promise<Result<FramePtr>> started = append_control(FrameKind::kEpochStart, std::move(body));
  auto frame = co_await kj::mv(started);
  if (!frame) co_return fail(frame.error().within(fmt::format("starting epoch {}", epoch().value)));
  if (options_.lease.count() > 0 && options_.lease != lease() && !options_.is_command)
    tasks_.add(set_own_lease());
  // A command writes no record that needs the level, and leaves the configuration as it is.
  if (options_.is_command || level_of(configuration()) >= kBaseLevel) co_return ok();
  wire::ChangeRequest raise;
  raise.change = wire::RaiseLevel{kBaseLevel};
  raise.force = true;  // the voters stay the same
  co_return co_await changes_.change(raise);
}

// The change waits for the leader leases of older terms, and the start of this term must not.
Task<void> QuorumWriter::set_own_lease() {
  wire::ChangeRequest request;
  request.change =
      wire::SetLease{static_cast<std::uint32_t>(options_.lease / std::chrono::milliseconds(1))};
  request.force = true;  // the voters stay the same
  const Result<void> set = co_await changes_.change(request);
  if (over_) co_return;
  seams_.log(
      set ? LogLevel::kInfo : LogLevel::kWarning,
      fmt::format("journal {}: setting the election timeout of the options, {}: {}", journal_.name,
                  lease_text(options_.lease), set ? "done" : set.error().text()));
}

kj::Promise<Result<void>> QuorumWriter::raise_level(std::uint32_t level) {
  if (level <= level_of(configuration())) return ok();
  for (const auto& member : members_.all())
    if (!member->connected() || member->level_it_reads() < level)
      return Result<void>(
          fail(ErrorCode::kRefused,
               fmt::format("the node {} {}", member->member().address,
                           member->connected() ? "has an older release" : "does not answer")));
  wire::ChangeRequest raise;
  raise.change = wire::RaiseLevel{level};
  return tasks_.see_through<Result<void>>(changes_.change(raise));
}

bool QuorumWriter::avoids(const std::string& address) const {
  return options_.probes != nullptr && options_.probes->avoids(address);
}

std::optional<std::string> QuorumWriter::relay_source_for(Uuid disk, std::uint64_t attempt) const {
  std::vector<const MemberReplication*> sources = members_.sources_for(disk);
  if (sources.empty()) return std::nullopt;
  std::ranges::stable_sort(sources, std::greater<>(), [this](const MemberReplication* source) {
    return std::pair(!avoids(source->member().address), source->acknowledged().txid.value);
  });
  return sources[attempt % sources.size()]->member().address;
}

// --- Framing ---

std::vector<FramePtr> QuorumWriter::remembered_behind(LogPosition position) const {
  if (!window_.holds(position)) return {};
  return window_.behind(position, committed_.txid, kRememberedBytes);
}

kj::Promise<Result<FramePtr>> QuorumWriter::append(FrameBuilder&& transactions, RunOn where) {
  (void)where;  // no disk of its own
  return enqueue(kj::mv(transactions), FrameKind::kData);
}

kj::Promise<Result<FramePtr>> QuorumWriter::append_control(FrameKind kind, std::string body) {
  FrameBuilder builder(transaction_space(body.size()));
  builder.add(as_bytes(body));
  return enqueue(kj::mv(builder), kind);
}

void QuorumWriter::keep(FramePtr frame) {
  segments_.add(frame->header());
  window_.add(std::move(frame));
}

void QuorumWriter::open_segment_for(std::uint64_t body_bytes) {
  if (FramePtr start = framer_.open_segment_for(body_bytes, committed_.txid))
    keep(std::move(start));
}

std::optional<Error> QuorumWriter::want_of_room() const {
  const QuorumMembers::Room room = members_.room();
  if (!room.lacks_majority || (room.others > 0 && keeper_.could_go_alone(TxId{0})))
    return std::nullopt;
  return Error(ErrorCode::kNoSpace,
               fmt::format("journal {}: the disk is full at {}: free some space there, or take a "
                           "checkpoint",
                           journal_.name, fmt::join(room.full, ", ")));
}

kj::Promise<Result<FramePtr>> QuorumWriter::enqueue(FrameBuilder&& transactions, FrameKind kind) {
  if (over_) return Result<FramePtr>(fail(*over_));
  // Protocol R96: a frame cannot be taken back, so the rest of the segment is kept for the records
  // that cannot wait. The leader makes the image itself when it gets no mark.
  if (kind == FrameKind::kData || kind == FrameKind::kCheckpointMark ||
      kind == FrameKind::kExpiry || kind == FrameKind::kChecksums) {
    if (!refusal_) {
      refusal_ = want_of_room();
      if (refusal_) tasks_.add(kj::evalLast([this] { refusal_.reset(); }));
    }
    if (refusal_) return Result<FramePtr>(fail(*refusal_));
  }
  // A configuration names its own txid, so frame_configuration() has opened its segment before.
  if (kind != FrameKind::kConfiguration) open_segment_for(transactions.body_bytes());
  FramePtr frame = framer_.seal(kj::mv(transactions), kind, committed_.txid);
  const bool large = frame->header().frame_bytes() >= options_.replication.at_once_bytes;
  keep(frame);
  auto paf = kj::newPromiseAndFulfiller<Result<FramePtr>>();
  pending_.push_back({std::move(frame), kj::mv(paf.fulfiller)});
  notice_.note_frame();
  if (large || (kind == FrameKind::kData && pending_.size() == 1))
    members_.send_now();
  else
    members_.wake();
  return kj::mv(paf.promise);
}

Task<Result<void>> QuorumWriter::frame_configuration(Configuration next) {
  CHECK(may_follow(configuration(), next, members_.verdict()), configuration().txid.value);
  next.txid = TxId{kTxidMax};  // the longest form
  const std::uint64_t bytes_max = encode(next).size();
  if (bytes_max > kConfigurationBytesMax)
    co_return fail(ErrorCode::kTooLarge, fmt::format("a configuration of {} bytes; at most {}",
                                                     bytes_max, kConfigurationBytesMax));
  open_segment_for(transaction_space(bytes_max));
  next.txid = window_.end().txid.next();
  next.alone_since = std::min(next.alone_since, next.txid);  // see ConfigurationLog
  kj::Promise<Result<FramePtr>> framed = append_control(FrameKind::kConfiguration, encode(next));
  adopt(std::move(next));
  auto frame = co_await kj::mv(framed);
  if (!frame) co_return fail(frame.error());
  co_return ok();
}

void QuorumWriter::adopt(Configuration next) {
  framer_.set_segment_start(
      encode(SegmentStart{schema_.compiled, schema_.transaction_type, schema_.name, next}));
  members_told_ = false;
  introduction_.configuration = encode(next);
  members_.adopt(std::move(next));
  on_heard();  // by the voters of this configuration, before any of them knows it
}

// --- Committing ---

void QuorumWriter::on_acknowledged() {
  commit();
  // A command has no arbiter, so its promotion could make a pair without a ballot (R64).
  if (!options_.is_command) changes_.promote_if_caught_up();
}

void QuorumWriter::count_again() {
  on_heard();
  commit();
}

void QuorumWriter::commit() {
  if (over_) return;
  const TxId held = members_.held_by_majority();
  // Frames of older epochs are never committed by counting copies.
  if (held < first_own_ || held <= committed_.txid) return;
  const auto position = window_.at_or_below(held);
  CHECK(position && position->epoch == epoch(), held.value);
  committed_ = *position;
  notice_.note_commit();
  while (!pending_.empty() && pending_.front().frame->header().last() <= committed_.txid) {
    commits_.note_commit(pending_.front().frame->header().frame_bytes());
    silent_behind_.reset();
    said_cut_off_ = false;
    pending_.front().done->fulfill(std::move(pending_.front().frame));
    pending_.pop_front();
  }
  if (!members_told_ && committed_.txid >= configuration().txid) {
    members_told_ = true;
    if (options_.on_members) options_.on_members(epoch(), configuration());
    own_record_.raise();
    keeper_.wake();
  }
  shrink_window();
  members_.wake();
  if (pending_.empty()) signal_idle();
}

void QuorumWriter::shrink_window() {
  window_.shrink(committed_.txid, members_.held_by_all(committed_.txid), options_.retained_bytes);
  if (packing_ || !window_.wants_packing(committed_.txid)) return;
  packing_ = true;
  // When all is answered and sent.
  tasks_.add(kj::evalLast([this] {
    packing_ = false;
    window_.pack(committed_.txid);
  }));
}

void QuorumWriter::on_heard() {
  const std::chrono::nanoseconds heard = members_.heard_by_majority();
  hold_->set_until(members_.hold_of_majority());
  if (heard <= heard_) return;
  heard_ = heard;
  frame_pace_.note_round_trip(seams_.clock.since_boot() - heard);
}

// --- The end of the reign ---

bool QuorumWriter::is_partner(Uuid disk) const {
  return (has_arbiter() || configuration().alone_since.value > 0) &&
         std::ranges::count(configuration().members, disk, &Member::disk) > 0;
}

void QuorumWriter::on_fenced(Epoch promised, const std::string& node) {
  end_reign(Error(ErrorCode::kFenced,
                  fmt::format("the term of epoch {} is over: {} has promised epoch {}",
                              epoch().value, node, promised.value)));
}

void QuorumWriter::on_contradiction(const std::string& text) {
  end_reign(Error(ErrorCode::kDamaged, text));
}

Task<void> QuorumWriter::watch() {
  Patience patience(seams_.clock, options_.commit_patience);
  std::chrono::nanoseconds allowed = options_.commit_patience;
  while (!over_) {
    const std::chrono::nanoseconds step = std::min(kWatchInterval, patience.step());
    kj::Promise<void> look =
        pending_.empty()
            ? at_tick_within(seams_.clock, std::max(step, report_interval(lease()) / 2))
            : seams_.clock.after(step);
    co_await kj::mv(look);
    commits_.look(step, pending_.empty() ? TxId{0} : pending_.front().frame->header().last());
    const bool is_arriving = members_.is_arriving(commits_.awaited());  // R161
    if (is_arriving) commits_.note_large_frame();
    if (commits_.waited().count() == 0) {
      allowed = patience_under(lease(), options_.commit_patience);
      patience = Patience(seams_.clock, allowed);
    } else {
      help_late_frame();
    }
    if (is_arriving) patience.renew();
    if (options_.probes != nullptr && !over_) heed_election();
    if (members_.majority_is_lost() && !keeper_.could_go_alone(TxId{0})) {
      end_reign(Error(ErrorCode::kIo,
                      "a majority of the voters is lost for good: bring their disks back"));
    } else if (patience.is_over()) {
      const auto waited = std::chrono::duration_cast<std::chrono::seconds>(allowed);
      end_reign(
          Error(ErrorCode::kIo, fmt::format("no majority of the voters has answered for {} s{}",
                                            waited.count(), members_.problems_of_voters())));
    }
    if (!options_.is_command) changes_.promote_if_caught_up();
  }
}

// Protocol R73. A voter that has fallen silent counts as live, so a long wait is reason enough.
void QuorumWriter::help_late_frame() {
  const bool one_fails = std::ranges::any_of(members_.all(), [this](const auto& member) {
    return member->streaming() && avoids(member->member().address);
  });
  if (one_fails || members_.live_voters(configuration()) < majority_of(configuration()) ||
      commits_.waited() >= std::min(lease(), kLease) / 2)
    members_.hurry_voters();
}

// Protocol R69 and R70.
void QuorumWriter::heed_election() {
  if (auto why = options_.probes->reason_to_give_way(epoch(), commits_.usual_wait()))
    return end_reign(*std::move(why));
  const auto full = want_of_room() ? members_.room().full : std::vector<std::string>();
  if (auto why = options_.probes->reason_to_give_way_for_room(epoch(), full))
    return end_reign(*std::move(why));
  const bool is_heard = seams_.clock.since_boot() - members_.heard_by_majority() < lease() / 2;
  // A large frame fills the links, so the probes fail although large packets arrive.
  const bool is_arriving = members_.is_arriving(commits_.awaited());
  if (options_.probes->must_let_standby_try(epoch(), is_heard && !is_arriving)) {
    silent_behind_ = committed_.txid;
    if (!std::exchange(said_cut_off_, true))
      seams_.log(LogLevel::kWarning,
                 fmt::format("journal {}: heartbeats reach a majority, and large probes do not; "
                             "this leader lets a standby take over: check the MTU",
                             journal_.name));
    return;
  }
  const TxId awaited = commits_.awaited();
  if (commits_.waited().count() == 0 || is_arriving || keeper_.could_go_alone(awaited) ||
      !options_.probes->is_cut_off(members_.owing(awaited))) {
    if (std::exchange(silent_behind_, std::nullopt)) members_.wake();
    return;
  }
  CHECK(committed_.txid < awaited, committed_.txid.value, awaited.value);
  silent_behind_ = awaited;
  if (commits_.waited() < lease() / 2 || std::exchange(said_cut_off_, true)) return;
  seams_.log(
      LogLevel::kWarning,
      fmt::format("journal {}: txid {} does not reach {}; this writer lets its leader lease run "
                  "out, so that another replica can lead",
                  journal_.name, awaited.value, fmt::join(members_.owing(awaited), ", ")));
}

void QuorumWriter::end_reign(Error error) {
  if (over_) return;
  over_ = error;
  hold_->end();
  // when_over() does not tell of a close: the caller asked for it.
  if (error.code() != ErrorCode::kClosed) over_fulfiller_->fulfill(Error(error));
  std::deque<Pending> pending;
  pending.swap(pending_);
  for (Pending& p : pending)
    p.done->fulfill(Result<FramePtr>(fail(outcome_unknown(p.frame->header(), error))));
  signal_idle();
  members_.stop();
}

void QuorumWriter::signal_idle() {
  KJ_IF_MAYBE (idle, idle_) {
    (*idle)->fulfill();
    idle_ = nullptr;
  }
}

Task<Result<void>> QuorumWriter::close() {
  hold_->end();
  if (!pending_.empty()) {
    auto paf = kj::newPromiseAndFulfiller<void>();
    idle_ = kj::mv(paf.fulfiller);
    // The nodes may have stopped first, and nobody waits for the last checksums.
    const bool has_only_checksums = std::ranges::all_of(pending_, [](const auto& one) {
      return one.frame->header().frame_kind() == FrameKind::kChecksums;
    });
    if (has_only_checksums)
      paf.promise = paf.promise.exclusiveJoin(seams_.clock.after(std::chrono::milliseconds(500)));
    co_await kj::mv(paf.promise);
  }
  if (over_) co_return fail(*over_);
  // Members that answer learn what is committed; the others learn it from the next writer.
  const auto until = seams_.clock.now() + QuorumMembers::kFarewell;
  while (!over_ && seams_.clock.now() < until && members_.someone_lags())
    co_await seams_.clock.after(std::chrono::milliseconds(1));
  if (!over_) end_reign(Error(ErrorCode::kClosed, "the writer was closed"));
  co_return ok();
}

Task<wire::Answer> QuorumWriter::change_members(wire::ChangeRequest request) {
  auto changed = co_await change(std::move(request));
  if (!changed) co_return wire::Answer(wire::Refusal::of(changed.error()));
  co_return wire::Answer(wire::Done{});
}

void QuorumWriter::check_invariants() const {
  CHECK(window_.base().txid <= committed_.txid && committed_.txid <= window_.end().txid,
        committed_.txid.value);
  CHECK(framer_.end() == window_.end(), framer_.end().txid.value, window_.end().txid.value);
  for (const auto& member : members_.all())
    CHECK(member->acknowledged().txid <= window_.end().txid, member->acknowledged().txid.value);
}

}  // namespace varve
