// One copy of a log in one local directory: what a journal node, or the embedded journal, keeps on
// its disk.
//
// Owns:      the directory with its lock, the slots, the segments, the reserve.
// Threads:   the event loop's.
// Durable:   promise(): when it resolves. append(): when it resolves, all its frames; nothing is
//            answered before.
// Errors:    an I/O error while writing is final for the log: it refuses further writes (failure())
//            and is recovered by reopening. A new segment may want for space, file descriptors or
//            memory; that is not final: appends are refused with kNoSpace until there is enough.
// Invariant: start <= mark <= end; epochs never fall along txids; frames form a chain from start().
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "editlog/format/frame.h"
#include "editlog/format/log_configuration.h"
#include "editlog/format/slots.h"
#include "editlog/log/append_groups.h"
#include "editlog/log/finalizer.h"
#include "editlog/log/local_log_reader.h"
#include "editlog/log/log_contents.h"
#include "editlog/log/log_cut.h"
#include "editlog/log/log_health.h"
#include "editlog/log/log_intake.h"
#include "editlog/log/log_purge.h"
#include "editlog/log/log_repair.h"
#include "editlog/log/mark_keeper.h"
#include "editlog/recovery/local_log_options.h"
#include "editlog/recovery/recovery.h"
#include "editlog/segment/frame_reader.h"
#include "editlog/segment/segment_preparer.h"

namespace varve {

// What an append may take when the disk is full.
enum class Space : std::uint8_t {
  kSpare,     // nothing: it is refused
  kReserved,  // smaller segments, and the reserve: for frames without which no reign can begin
};

class LocalLog {
 public:
  // Makes `directory` a new log with this start. The directory may hold foreign names, and what an
  // unfinished format left. VERSION is written last, and says that the format is finished. kExists
  // when there is a log already.
  static Task<Result<void>> format(Directory& directory, SlotState state);

  // True when `directory` holds a finished format.
  static Task<Result<bool>> is_formatted(Directory& directory);

  // Locks and recovers the directory (docs/internals/recovery.md). The log then takes frames behind
  // end().
  // Changes nothing on disk when it fails with kDamaged, kForeign, kNewerLayout or kLocked.
  static Task<Result<kj::Own<LocalLog>>> open(
      Seams seams, kj::Own<Directory> directory, LocalLogOptions options,
      std::optional<Uuid> expected_namespace = std::nullopt);

  // For open().
  LocalLog(Seams seams, kj::Own<Directory> directory, kj::Own<DirectoryLock> lock,
           LocalLogOptions options, RecoveredLog recovered);
  ~LocalLog() noexcept(false);

  const LocalLogRecovery& recovery() const { return report_; }
  Uuid namespace_id() const { return marks_.state().namespace_id; }
  std::uint64_t lineage() const { return marks_.state().lineage; }
  Uuid disk_id() const { return marks_.state().disk_id; }
  Epoch promised() const { return marks_.state().promised; }
  Uuid promised_to() const { return marks_.state().promised_to; }
  const LogStart& start() const { return contents_.start(); }
  // last durable frame; start().position when there is none
  LogPosition end() const { return contents_.end(); }
  // highest known committed frame: what readers may see
  LogPosition committed() const { return contents_.committed(); }
  std::vector<SegmentInfo> segments() const;
  // of all segments
  std::uint64_t disk_bytes() const { return contents_.segments().bytes(); }
  const std::optional<Error>& failure() const { return health_.failure(); }
  // Resolves when there is a failure(), also when work in the background failed (the closing mark,
  // finalizing).
  kj::Promise<Error> when_failed() { return health_.when_failed(); }
  // True when the next frame needs a new segment: end() is the start, or the last segment is
  // finalized.
  bool needs_segment() const { return contents_.writer() == nullptr; }
  // Bytes that frames may still take in the segment in progress.
  std::uint64_t segment_space() const;
  // The same of a new segment of the usual size; a larger frame gets a segment of its own size.
  std::uint64_t new_segment_space() const;
  // Frames' bytes, and transactions, in the segment in progress.
  std::uint64_t segment_bytes_used() const;
  std::uint64_t segment_transactions() const;

  // The writer has gone. Work in the background leaves the disk to the next one for a moment, as it
  // does after a promise().
  void expect_takeover() { pace_.note_takeover(); }
  // Raises `promised`. Precondition: epoch above promised(), or the same epoch and writer.
  Task<Result<void>> promise(Epoch epoch, Uuid writer);

  // Stores frames behind end(), in order, with one sync for all; a frame with the roll bit opens a
  // new segment (the old one is finalized once its last frame is committed). A new segment is as
  // large as the frames that follow its first one in the same call ask for. kNoSpace: nothing was
  // stored. An append that ends with an EpochStart may always use the reserve. Precondition: the
  // frames chain to end() and carry this namespace and lineage, they fit (segment_space()), and no
  // other append is under way. `where`: see RunOn. It takes more syncs when a header calls a frame
  // of the same call committed (append_groups.h).
  Task<Result<void>> append(std::vector<FramePtr> frames, RunOn where = RunOn::kDiskThread,
                            Space space = Space::kSpare);
  // append() as a plain call that blocks the loop, for frames that fit into the segment in
  // progress. nullopt: it cannot be done now, and the caller uses append(). Precondition: there are
  // frames.
  std::optional<Result<void>> append_now(const std::vector<FramePtr>& frames);

  // Both raise committed(), which never falls. Precondition: not above end().
  //
  // For a caller that knows the frame: the one that ends at `position`. The frame may be the last
  // one of a damaged segment.
  void set_committed(LogPosition position);
  // For a copy that is told a txid by the writer: the last known frame that ends at or below it.
  void commit_up_to(TxId txid);

  // Frames from the one that holds `from` on, committed ones only. kNotFound when purged, or above
  // the end. The log outlives the reader.
  Task<Result<kj::Own<FrameReader>>> read(TxId from);

  // Removes finalized segments that end at or below `upto`, never the newest segment; start() moves
  // up durably before a file goes. Returns bytes freed.
  Task<Result<std::uint64_t>> purge(TxId upto);

  // True: the disk has no room for the next segment. The one in progress may still take frames.
  // While somebody asks, the log looks for room again in the background.
  bool is_full();
  // A full log frees its reserve for an image, which allows a purge. No segment takes that space,
  // and the reserve is made again when there is room.
  Task<void> lend_reserve();

  // Writes the closing mark into the slots. The log does so by itself when nothing was appended for
  // mark_delay.
  Task<Result<void>> write_mark();

  // Waits for the append, the purge and the finalizing under way, writes the closing mark, and
  // releases the lock. Nothing else may follow.
  Task<Result<void>> close();

  // --- For one of several copies. After any error that is not named here the log has failed
  // (failure()). ---

  // False: frames behind end() may have been acknowledged and lost (an unknown tail, protocol R6).
  // Happens to logs opened with DamagePolicy::kServe only. Until settle_tail(), only frames that
  // are known to be committed may be appended.
  bool tail_certain() const { return !marks_.state().tail_unknown; }
  // Says that this copy has again every frame that it ever acknowledged. Durable on return.
  Task<Result<void>> settle_tail();

  // True: this copy is no member any more. Durable when note_removed() resolves.
  bool removed() const { return marks_.state().removed; }
  Task<Result<void>> note_removed(bool removed);

  // The newest configuration at or below end(), and the newest at or below committed(). A cut takes
  // back the configurations above it.
  const LogConfiguration& configuration() const { return contents_.configurations().newest(); }
  const LogConfiguration& committed_configuration() const {
    return contents_.configurations().committed();
  }

  // committed(), and the last frame of each epoch among the frames above it; ascending, the last
  // one is end().
  std::vector<LogPosition> branches() const { return contents_.branches(); }

  // The frame that ends at `txid`, or start() there; nullopt when no frame ends there. kDamaged
  // when the place cannot be read.
  Task<Result<std::optional<LogPosition>>> find(TxId txid);

  // As read(), but up to end(). Frames above committed() may be cut while they are read.
  Task<Result<kj::Own<FrameReader>>> read_durable(TxId from);

  // Makes a file beside the log for a segment that another copy has finalized. `first` is the
  // header of its first frame. No error changes the log. kNoSpace: the disk has little room. The
  // file is removed when the result is dropped. The log outlives the result.
  Task<Result<kj::Own<IncomingSegment>>> begin_segment(FrameHeader first, SegmentInfo announced) {
    return intake_.begin(first, {announced.last, announced.bytes});
  }
  // Appends all frames of that segment in one durable step, and commits them. kDamaged: as of
  // append(). Precondition: it is whole, it follows end(), its frames are known to be committed,
  // and no append is under way.
  Task<Result<void>> append_segment(IncomingSegment& segment) { return intake_.append(segment); }

  // Takes away all frames above `to`, as a durable step of its own (protocol R19). Precondition:
  // `to` is start() or the end of a frame, committed().txid <= to.txid < end().txid, and no append
  // is under way. kNoSpace: nothing was cut. kDamaged: nothing was cut, the segment that holds `to`
  // must be mended first.
  Task<Result<void>> cut(LogPosition to);

  // Drops all frames and begins anew behind `start`, in one durable step: the slots get the new
  // start, then the old files go. The promise stays. An unknown tail stays unknown: frames that
  // were acknowledged above the new start are still missing. Precondition: start.position.txid >
  // committed().txid, no append is under way.
  Task<Result<void>> restart(LogStart start);

  // Segments that cannot be served until they are mended; oldest first. When the newest one is
  // among them, appends are refused with kDamaged.
  std::vector<DamagedSegment> damaged() const { return contents_.damaged(); }
  // Writes the segment that begins at `first` anew from the frames of `good`, of which the first
  // one begins there too. They must chain at both ends. The old file is kept as <name>.damaged.
  // kRefused: they are not the same frames, or the log changed meanwhile, or another mend() is
  // under way. After kRefused and kNoSpace the log is as it was.
  Task<Result<void>> mend(TxId first, kj::Own<FrameReader> good) {
    return repair_.mend(first, kj::mv(good));
  }
  // Reads every byte of one finalized segment, at most `bytes_per_second`. Damage is in damaged()
  // afterwards. False: there is no such segment, or no longer.
  Task<Result<bool>> scrub(TxId first, std::uint64_t bytes_per_second) {
    return repair_.scrub(first, bytes_per_second);
  }

  void check_invariants() const { contents_.check_invariants(marks_.state().mark.txid); }

 private:
  Task<Result<std::vector<PreparedSegment>>> take_space(const std::vector<AppendGroup>& groups,
                                                        Space space);
  std::uint64_t small_file_for(const AppendGroup& group) const;
  bool outgrows(const AppendGroup& group) const;
  Task<Result<void>> grow(PreparedSegment prepared);
  Task<Result<void>> append_group(std::vector<FramePtr> group, RunOn where);
  Task<Result<void>> open_segment(PreparedSegment prepared, std::vector<FramePtr> group,
                                  RunOn where);
  void appended(const std::vector<FramePtr>& group, std::uint64_t offset);
  Result<kj::Own<FrameReader>> open_reader(TxId from, ReadBound bound);
  Task<Result<std::uint64_t>> do_purge(TxId upto);
  Result<void> may_cut(LogPosition to) const;
  Task<Result<void>> cut_files(LogCut& cut, LogPosition to);

  Seams seams_;
  kj::Own<Directory> directory_;
  kj::Own<DirectoryLock> lock_;
  LocalLogOptions options_;
  LocalLogRecovery report_;
  LogHealth health_;
  LogContents contents_;
  MarkKeeper marks_;
  BackgroundPace pace_;
  SegmentPreparer preparer_;
  Turns changes_;  // of the log's end: an append, a cut or a restart
  Finalizer finalizer_;
  LogIntake intake_;
  LogRepair repair_;
  LogPurge purge_;
  Turns purges_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
