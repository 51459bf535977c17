// The writer of a quorum: frames transactions, sends them to every member, and decides what is
// committed.
//
// Owns:      the members' replications; the frames that are not committed, and the newest
//            committed ones.
// Threads:   the event loop's.
// Durable:   what append() resolved with is on a majority of the voters.
// Errors:    after any error but kNoSpace the reign is over: every later append fails with it. What
//            was under way fails with kOutcomeUnknown.
// Invariant: window().base() <= committed() <= end(); only frames of this epoch are committed by
//            counting, all below with them.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "editlog/format/control.h"
#include "journal/framer.h"
#include "journal/journal.h"
#include "journal/lease_setting.h"
#include "journal/quorum/election/won_reign.h"
#include "journal/quorum/writer/ballot_keeper.h"
#include "journal/quorum/writer/commit_notice.h"
#include "journal/quorum/writer/configuration_changes.h"
#include "journal/quorum/writer/framed_segments.h"
#include "journal/quorum/writer/quorum_members.h"
#include "journal/roll_policy.h"
#include "varve/types.h"

namespace varve {

// Decides how soon a partial frame may follow the frames in flight. On a link with a round trip of
// 1 ms or more, the frame follows after a sixteenth of the round trip. On a shorter link it waits
// until the frames in flight are committed (R77). A plain value.
//
// A commit waits for the network and for the disks. While the disks are busy, it is better to keep
// filling the next frame. While frames travel, the nodes are idle and could take another frame.
class FramePace {
 public:
  // `time`: the round trip of a heartbeat to a majority, which includes no disk write.
  void note_round_trip(std::chrono::nanoseconds time) {
    shortest_ = std::min(shortest_, time);
    if (++samples_ < span_) return;
    round_trip_ = std::min(shortest_before_, shortest_);
    shortest_before_ = shortest_;
    shortest_ = kUnknown;
    samples_ = 0;
    span_ = kSpan;
  }

  // The minimum time between a frame and the next partial one. nullopt: the nodes are near, and a
  // partial frame waits until the frames in flight are committed.
  std::optional<std::chrono::nanoseconds> gap() const {
    const std::chrono::nanoseconds round_trip = std::min(round_trip_, shortest_);
    if (round_trip < kFarMin) return std::nullopt;
    return std::max(round_trip / kFramesInRoundTrip, kGapMin);
  }

 private:
  static constexpr std::chrono::nanoseconds kUnknown = std::chrono::nanoseconds::max();
  static constexpr std::chrono::nanoseconds kFarMin = std::chrono::milliseconds(1);
  static constexpr std::chrono::nanoseconds kGapMin = std::chrono::microseconds(500);
  static constexpr int kFramesInRoundTrip = 16;
  // The number of samples in a span. Busy machines lengthen most round trips, so the shortest
  // sample of the last two spans counts.
  static constexpr unsigned kSpan = 16;
  static constexpr unsigned kFirstSpan = 4;

  unsigned span_ = kFirstSpan;
  unsigned samples_ = 0;                          // in this span
  std::chrono::nanoseconds shortest_ = kUnknown;  // in this span
  std::chrono::nanoseconds shortest_before_ = kUnknown;
  std::chrono::nanoseconds round_trip_{0};  // as of the end of the last span
};

// Measures how long a writer's frames wait for their commit. The writer calls look() regularly with
// its oldest uncommitted frame. The watch adds up the waiting time of that frame, and of all frames
// in spans of two seconds. A plain value.
//
// Times: sums of the steps passed to look(), so the time of a suspended process does not count.
class CommitWatch {
 public:
  void note_commit(std::uint64_t frame_bytes) {
    ++span_.frames;
    span_.bytes += frame_bytes;
  }
  // Bytes of a large frame are arriving, so the span counts as busy.
  void note_large_frame() { span_.bytes += kBusyBytes; }
  // `oldest`: the end of the oldest frame that is not committed; 0: there is none.
  void look(std::chrono::nanoseconds step, TxId oldest) {
    const bool waits = oldest.value > 0;
    waited_ = waits && oldest == awaited_ ? waited_ + step : std::chrono::nanoseconds(0);
    awaited_ = oldest;
    span_.time += step;
    if (waits) span_.waiting += step;
    if (span_.time < kSpan) return;
    last_ = span_;
    span_ = Span();
  }

  TxId awaited() const { return awaited_; }
  // How long the frame awaited() has been waiting.
  std::chrono::nanoseconds waited() const { return waited_; }
  // The mean wait per frame in the last complete span. 0 if the writer committed kBusyBytes or more
  // in that span: then its own frames may fill the link, and a long wait proves no fault.
  std::chrono::nanoseconds usual_wait() const {
    if (last_.bytes >= kBusyBytes) return std::chrono::nanoseconds(0);
    return last_.waiting / std::max<std::int64_t>(last_.frames, 1);
  }

 private:
  static constexpr std::chrono::nanoseconds kSpan = std::chrono::seconds(2);
  static constexpr std::uint64_t kBusyBytes = 1u << 20;

  struct Span {
    std::chrono::nanoseconds time{0};
    std::chrono::nanoseconds waiting{0};
    std::int64_t frames = 0;
    std::uint64_t bytes = 0;
  };

  TxId awaited_;
  std::chrono::nanoseconds waited_{0};
  Span span_;
  Span last_;
};

struct QuorumWriterOptions {
  ReplicationOptions replication;
  RollPolicy roll;
  std::uint64_t segment_bytes = 64ull << 20;  // a new segment begins when the last one has these
  // Committed frames kept in memory for members that lag.
  std::uint64_t retained_bytes = 32ull << 20;
  // The reign ends when frames wait and nothing is committed for this long, or for a longer lease.
  std::chrono::nanoseconds commit_patience = std::chrono::seconds(20);
  std::chrono::milliseconds lease{0};  // that the journal shall have; 0: any
  // Hears of each configuration when it is committed.
  std::function<void(Epoch, const Configuration&)> on_members;
  VoterProbes* probes = nullptr;  // of a replica that elects
  Arbiter* arbiter = nullptr;    // null: the options name none
  bool is_command = false;       // see WriterClaim
};

class QuorumWriter final : public JournalWriter, private ReplicatedLog, private ConfigurationLog {
 public:
  // Begins to replicate. Nothing is committed before begin() has resolved.
  QuorumWriter(Seams seams, WonReign reign, QuorumWriterOptions options);
  ~QuorumWriter() noexcept(false) override;

  // Appends the EpochStart; when it is committed everything below it is.
  Task<Result<void>> begin();

  Epoch epoch() const override { return introduction_.epoch; }
  Uuid writer_id() const { return introduction_.writer; }
  LogPosition end() const override { return window_.end(); }
  LogPosition committed() const override { return committed_; }
  std::vector<FramePtr> remembered_behind(LogPosition position) const override;
  kj::Promise<Result<void>> raise_level(std::uint32_t level) override;
  kj::Promise<Result<FramePtr>> append(FrameBuilder&& transactions, RunOn where) override;
  kj::Promise<Result<FramePtr>> append_control(FrameKind kind, std::string body) override;
  std::optional<std::chrono::nanoseconds> frame_gap() const override { return frame_pace_.gap(); }
  kj::Promise<void> when_own_record_commits() override { return own_record_.wait(); }
  kj::Promise<Error> when_over() override { return over_promise_.addBranch(); }
  std::shared_ptr<const ReignHold> hold() const override { return hold_; }
  void roll() override { framer_.roll(); }
  void set_schema(const SchemaInfo& schema) override {
    schema_ = schema;
    framer_.set_schema(schema);
  }
  Task<Result<void>> close() override;

  // See ConfigurationChanges.
  Task<Result<void>> change(wire::ChangeRequest request) {
    return changes_.change(std::move(request));
  }
  const Configuration& configuration() const { return members_.configuration(); }
  const std::string& encoded_configuration() const { return members_.encoded_configuration(); }
  std::vector<MemberView> members() const { return members_.views(); }
  // Large messages from that member are lost, so it is a bad one to read from (protocol R68).
  bool avoids(const std::string& address) const;

  // kNoSpace, while a commit would need a voter that is full.
  std::optional<Error> want_of_room() const;
  const std::vector<SegmentInfo>& segments() const { return segments_.all(); }
  // The members have removed what is at or below `upto`.
  void note_purged(TxId upto) { segments_.purge(upto); }

  void check_invariants() const;

 private:
  struct Pending {
    FramePtr frame;
    kj::Own<kj::PromiseFulfiller<Result<FramePtr>>> done;
  };

  // ReplicatedLog
  const JournalIdentity& journal() const override { return journal_; }
  const wire::OpenAppend& introduction() const override { return introduction_; }
  const FrameWindow& window() const override { return window_; }
  std::optional<std::string> source_for(Uuid disk, std::uint64_t attempt) const override {
    return members_.source_for(disk, attempt);
  }
  std::optional<std::string> relay_source_for(Uuid disk, std::uint64_t attempt) const override;
  std::optional<TxId> silent_behind() const override { return silent_behind_; }
  bool notice_may_wait() override { return notice_.may_wait(); }
  std::chrono::nanoseconds lease() const override { return lease_of(configuration()); }
  TxId first_own() const override { return first_own_; }
  void on_contradiction(const std::string& text) override;
  void on_acknowledged() override;
  void on_heard() override;
  void on_unreachable() override { keeper_.wake(); }
  bool is_partner(Uuid disk) const override;
  void on_fenced(Epoch promised, const std::string& node) override;
  Task<wire::Answer> change_members(wire::ChangeRequest request) override;

  // ConfigurationLog
  const std::optional<Error>& over() const override { return over_; }
  std::chrono::nanoseconds older_holds_until() const override { return hold_->from(); }
  Task<Result<void>> frame_configuration(Configuration next) override;
  bool has_arbiter() const override { return options_.arbiter != nullptr; }
  Task<Uuid> make_ballot(Configuration pair) override {
    return keeper_.make_ballot(std::move(pair));
  }
  void count_again() override;
  void end_reign(Error error) override;

  void adopt(Configuration next);
  void open_segment_for(std::uint64_t body_bytes);
  void keep(FramePtr frame);
  kj::Promise<Result<FramePtr>> enqueue(FrameBuilder&& transactions, FrameKind kind);
  void commit();
  void shrink_window();
  Task<void> set_own_lease();
  Task<void> watch();
  void help_late_frame();
  void heed_election();
  void signal_idle();

  Seams seams_;
  const JournalIdentity journal_;
  wire::OpenAppend introduction_;
  SchemaInfo schema_;
  const QuorumWriterOptions options_;
  const TxId first_own_;  // the first txid of this epoch
  Framer framer_;
  FrameWindow window_;
  FramedSegments segments_;
  LogPosition committed_;
  std::deque<Pending> pending_;  // framed and not committed
  const std::shared_ptr<ReignHold> hold_;
  std::optional<Error> over_;
  std::optional<Error> refusal_;  // for want of room; it lasts until the caller has heard of it
  kj::Own<kj::PromiseFulfiller<Error>> over_fulfiller_;
  kj::ForkedPromise<Error> over_promise_ = nullptr;
  kj::Maybe<kj::Own<kj::PromiseFulfiller<void>>> idle_;
  Signal own_record_;
  FramePace frame_pace_;
  std::chrono::nanoseconds heard_{0};  // the newest sign of life that frame_pace_ knows of
  CommitWatch commits_;
  std::optional<TxId> silent_behind_;
  bool said_cut_off_ = false;  // since the last commit
  CommitNotice notice_;
  ConfigurationChanges changes_;
  QuorumMembers members_;  // they may wait for a change: destroyed before changes_
  BallotKeeper keeper_;
  bool members_told_ = false;  // options_.on_members has heard of the configuration
  bool packing_ = false;  // of the window's frames, at the end of this turn
  Tasks tasks_;           // destroyed first
};

}  // namespace varve
