#include "journal/backup/backup_mend.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/result.h"
#include "editlog/format/segment_names.h"

namespace varve {
namespace {

constexpr const char* kDamagedObjectsFolder = "damaged";

// Reads one segment from `all`: stops before the frame that begins the next segment, or at `last`.
class FramesOfOneSegment final : public FrameReader {
 public:
  FramesOfOneSegment(FrameReader& all, TxId after, TxId last)
      : all_(all), at_(after), last_(last) {}

  kj::Promise<Result<std::vector<FrameView>>> next() override { return read(); }

 private:
  Task<Result<std::vector<FrameView>>> read() {
    std::vector<FrameView> own;
    if (at_ >= last_) co_return own;
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await all_.next());
    if (frames.empty())
      co_return fail(ErrorCode::kNotFound,
                     fmt::format("the journal does not give txid {}", at_.next().value));
    for (const FrameView& frame : frames) {
      if (std::exchange(has_begun_, true) && frame.header->rolls()) last_ = std::min(last_, at_);
      if (at_ >= last_) break;
      own.push_back(frame);
      at_ = frame.header->last();
    }
    co_return own;
  }

  FrameReader& all_;
  TxId at_;
  TxId last_;
  bool has_begun_ = false;
};

class BackupMend {
 public:
  BackupMend(Seams seams, JournalUrl backup, JournalSource& source)
      : seams_(seams), backup_(std::move(backup)), source_(source) {}
  ~BackupMend() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  Task<Result<kj::Own<StoredIntake>>> run() {
    CO_TRY(co_await open());
    CO_TRY(co_await survey_segments());
    CO_TRY(co_await check_history());
    // A purge always keeps the newest segment. So if no segment follows the purge mark, a segment
    // is lost, unless the log is known to begin at that mark.
    if (bare_mark_ && !points_.contains(*bare_mark_) && *bare_mark_ >= purged())
      lost_.push_back({*bare_mark_, bare_mark_->next(), ""});
    for (const LostSegments& lost : lost_) CO_TRY(co_await put_back(lost));
    for (bool changed = !lost_.empty();; changed = true) {
      if (changed) CO_TRY(co_await open());
      CO_ASSIGN_OR_RETURN(const bool filled, co_await fill_next_hole());
      if (!filled) co_return kj::mv(intake_);
    }
  }

 private:
  struct LostSegments {
    TxId after;
    TxId last;
    std::string head;  // the segment's head object, which must be set aside; empty: there is none
  };

  StoredObjects& objects() { return intake_->log().objects(); }
  TxId purged() const { return source_.start().position.txid; }

  Task<Result<void>> open() {
    const CopiedHistory history = history_of(source_);
    CO_ASSIGN_OR_RETURN(intake_, co_await StoredIntake::open(seams_, backup_, history,
                                                             StoredIntake::Purpose::kMend));
    co_return ok();
  }

  void note_point(const LogStart& point) { points_[point.position.txid] = point; }

  // Fills lost_ and points_. Verifies the parts of a segment only if the journal still has the
  // frames to replace it.
  Task<Result<void>> survey_segments() {
    note_point(intake_->log().version().start);
    note_point(intake_->log().start());
    CO_ASSIGN_OR_RETURN(const StoreNames names, co_await objects().list(kSegmentsFolder));
    TxId end = intake_->log().version().start.position.txid;
    for (const std::string& name : names) end = std::max(end, parse_purge_mark(name).value_or(end));
    bare_mark_ = end;
    for (const std::string& name : names) {
      const SegmentName segment = parse_segment_name(name).value_or(SegmentName());
      if (segment.last.value_or(TxId()) <= end) continue;
      const LostSegments own{segment.first.previous(), segment.last.value_or(TxId()),
                             object_in(kSegmentsFolder, name)};
      if (end < own.after) lost_.push_back({end, own.after, ""});
      end = own.last;
      bare_mark_.reset();
      const Result<ObjectHead> head = co_await objects().get_head(own.head);
      Result<void> whole = head ? ok() : fail(head.error());
      if (head) {
        note_point(head->before);
        note_point(head->last);
        if (own.after >= purged()) whole = co_await objects().verify(*head);
      }
      if (!whole && !is_lost_object(whole.error())) co_return whole;
      if (!whole && (head || whole.error().code() == ErrorCode::kDamaged)) lost_.push_back(own);
    }
    co_return ok();
  }

  Task<Result<void>> check_history() {
    StoredLog& log = intake_->log();
    LogPosition newest = points_.rbegin()->second.position;
    if (newest.txid < log.tip().txid) newest = log.tip();
    CO_ASSIGN_OR_RETURN(const StoreNames names,
                        co_await objects().list(kTailFolder, stored_number(newest.txid.value)));
    for (auto name = names.rbegin(); name != names.rend(); ++name) {
      const TxId first{parse_stored_number(*name).value_or(0)};
      const Result<TailObject> commit = co_await log.read_object(first);
      if (!commit && !is_lost_object(commit.error())) co_return fail(commit.error());
      if (!commit) continue;
      newest = commit->last;
      break;
    }
    if (newest.txid < purged()) co_return ok();  // the repair will copy no frame
    const Result<void> held = co_await check_in_source(source_, newest);
    if (!held) co_return fail(held.error().within("repairing " + log.address()));
    co_return ok();
  }

  // Adds the position at `txid` to points_. Only the head of the oldest segment records where a
  // purged log begins. If that head is lost, the position is computed from the journal's frames.
  Task<Result<void>> find_point(TxId txid) {
    if (points_.contains(txid)) co_return ok();
    LogStart point = source_.start();
    CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> all, co_await source_.read_after(point.position));
    while (point.position.txid < txid) {
      CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await all->next());
      if (frames.empty()) co_return ok();
      for (const FrameView& frame : frames)
        if (point.position.txid < txid) advance_over(point, *frame.header, frame.body);
    }
    note_point(point);
    co_return ok();
  }

  // Rebuilds the lost segments from the journal. A corrupt head is set aside even if the journal
  // has purged its frames, because that head prevents opening the log, and a restore needs only the
  // parts.
  Task<Result<void>> put_back(LostSegments lost) {
    if (!lost.head.empty()) CO_TRY(co_await set_object_aside(objects(), lost.head));
    points_.emplace(purged(), source_.start());
    const TxId after = std::max(lost.after, purged());
    if (after >= lost.last) co_return ok();
    CO_TRY(co_await find_point(after));
    if (!points_.contains(after)) co_return ok();
    // Only an upper bound: each segment ends where the next one begins.
    const TxId most = std::max(lost.last, source_.end().txid);
    LogStart before = points_.at(after);
    while (before.position.txid < lost.last) {
      CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> all, co_await source_.read_after(before.position));
      FramesOfOneSegment frames(*all, before.position.txid, most);
      // A random id gives the parts new names, because the old parts may be corrupt.
      const Digest id{seams_.random.next(), seams_.random.next()};
      CO_ASSIGN_OR_RETURN(const ObjectHead head,
                          co_await intake_->keeper().store_segment(before, frames, id));
      CHECK(head.last.position.txid > before.position.txid, before.position.txid.value);
      before = head.last;
      note_point(before);
    }
    say_mended(after, before.position.txid);
    co_return ok();
  }

  // Fills the hole after the tip of the log, which was opened up to its first corruption. Returns
  // false if no hole is left that the journal can fill.
  Task<Result<bool>> fill_next_hole() {
    StoredLog& log = intake_->log();
    const TxId tip = log.tip().txid;
    if (tip < purged() || (filled_ && tip <= *filled_)) co_return false;
    filled_ = tip;
    CO_ASSIGN_OR_RETURN(StoreNames behind,
                        co_await objects().list(kTailFolder, stored_number(tip.value)));
    if (!behind.empty() && behind.front() == stored_number(tip.next().value)) {
      const Result<TailObject> commit = co_await log.read_object(tip.next());
      if (!commit && !is_lost_object(commit.error())) co_return fail(commit.error());
      // A commit that is not corrupt is new: another process has written it since the open.
      if (commit || commit.error().code() != ErrorCode::kDamaged) co_return false;
      CO_TRY(co_await set_commit_aside(tip.next()));
      behind.erase(behind.begin());
    }
    if (behind.empty()) co_return false;
    const TxId next{parse_stored_number(behind.front()).value_or(UINT64_MAX)};
    const TxId last = std::min(next.previous(), source_.end().txid);
    UnheardWork watcher;
    const CopiedLog copy = intake_->as_copied_log();
    CO_TRY(co_await copy_frames(source_, copy, last, watcher));
    say_mended(tip, last);
    co_return true;
  }

  // Sets the commit's parts aside too, because the same frames would get the same part names again.
  Task<Result<void>> set_commit_aside(TxId first) {
    const std::string stem = fmt::format("{}.{}.", kTailFolder, stored_number(first.value));
    CO_ASSIGN_OR_RETURN(const StoreNames parts, co_await objects().list(kPartsFolder, stem));
    for (const std::string& part : parts)
      if (part.starts_with(stem))
        CO_TRY(co_await set_object_aside(objects(), object_in(kPartsFolder, part)));
    co_return co_await set_object_aside(objects(), tail_object(first));
  }

  void say_mended(TxId after, TxId last) {
    seams_.log(LogLevel::kWarning,
               fmt::format("backup: {} had lost txids {} to {}, and has got them from the journal",
                           intake_->log().address(), after.next().value, last.value));
  }

  Seams seams_;
  const JournalUrl backup_;
  JournalSource& source_;
  kj::Own<StoredIntake> intake_;
  std::map<TxId, LogStart> points_;  // the known positions after which a segment may begin
  std::vector<LostSegments> lost_;
  std::optional<TxId> bare_mark_;  // the start of the log, if no segment follows it
  std::optional<TxId> filled_;     // the txid before the hole that was handled last
};

}  // namespace

Task<Result<kj::Own<StoredIntake>>> mend_backup(Seams seams, JournalUrl backup,
                                                JournalSource& source) {
  BackupMend mend(seams, std::move(backup), source);
  co_return co_await mend.run();
}

Task<Result<void>> set_object_aside(StoredObjects& objects, std::string name) {
  CO_ASSIGN_OR_RETURN(const std::optional<StoreBytes> bytes, co_await objects.get(name));
  if (!bytes) co_return ok();
  std::string flat = fmt::format("{}.{}", name, to_hex(digest_of(*bytes)));
  std::ranges::replace(flat, '/', '.');
  CO_TRY(co_await objects.create(object_in(kDamagedObjectsFolder, flat), *bytes));
  const StoreNames names(1, name);
  co_return co_await objects.remove(names);
}

}  // namespace varve
