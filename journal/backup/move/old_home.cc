#include "journal/backup/move/old_home.h"

#include "base/check.h"
#include "base/result.h"
#include "editlog/format/control.h"
#include "journal/backup/copy/history_copy.h"

namespace varve {
namespace {

// The schema of the transactions at the end of the log.
Task<Result<SegmentStart>> newest_schema(LocalLog& log) {
  const std::vector<SegmentInfo> segments = log.segments();
  for (auto segment = segments.rbegin(); segment != segments.rend(); ++segment) {
    if (segment->last < segment->name.first) continue;
    CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> reader, co_await log.read(segment->name.first));
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader->next());
    CO_ASSIGN_OR_RETURN(const std::optional<SegmentStart> start, schema_in(frames));
    if (start) co_return *start;
  }
  co_return SegmentStart();
}

// The first frames of the term that makes the target's disks the voters.
class MoveFrames {
 public:
  MoveFrames(const JournalSource& source, Epoch epoch, std::uint64_t wall_us) : end_(source.end()) {
    seal_.epoch = epoch;
    seal_.committed = source.end().txid;
    seal_.wall_us = wall_us;
    seal_.lineage = source.lineage();
    seal_.namespace_id = source.namespace_id();
  }

  void add(FrameKind kind, const std::string& body) {
    FrameBuilder builder(transaction_space(body.size()));
    builder.add(as_bytes(body));
    seal_.kind = kind;
    seal_.roll = frames_.empty();
    seal_.first = next_txid();
    seal_.previous = end_.digest;
    frames_.push_back(kj::mv(builder).seal(seal_));
    end_ = frames_.back()->header().position();
  }
  TxId next_txid() const { return end_.txid.next(); }
  std::vector<FramePtr> take() { return std::move(frames_); }

 private:
  FrameSeal seal_;
  LogPosition end_;
  std::vector<FramePtr> frames_;
};

}  // namespace

Task<Result<void>> fill_target(const Move& move, JournalSource& source, JournalTarget& target,
                               LogPosition at, TxId end) {
  const CopiedLog copy{"the destination", at, std::bind_front(&JournalTarget::append, &target)};
  return copy_frames(source, copy, end, move.watcher, move.options.batch_bytes);
}

Task<Result<std::vector<FramePtr>>> make_move_frames(const Move& move, JournalSource& source,
                                                     JournalTarget& target, MoveTerm term) {
  LocalLog* const log = source.log() != nullptr ? source.log() : target.log();
  // Writers on nodes and in stores begin a segment of their own, which has the schema.
  SegmentStart start;
  start.configuration = source.configuration();
  if (log != nullptr) {
    CO_ASSIGN_OR_RETURN(start, co_await newest_schema(*log));
    CO_ASSIGN_OR_RETURN(start.configuration,
                        decode_configuration(as_bytes(log->configuration().bytes)));
  }
  MoveFrames frames(source, term.epoch, move.seams.clock.wall_us());
  frames.add(FrameKind::kSegmentStart, encode(start));
  Configuration configuration;
  configuration.txid = frames.next_txid();
  configuration.members = target.members();
  configuration.level = start.configuration.level;
  configuration.lease_ms = start.configuration.lease_ms;
  frames.add(FrameKind::kConfiguration, encode(configuration));
  frames.add(FrameKind::kEpochStart,
             encode(EpochStart{term.writer, move.options.writer_name, move.options.host}));
  if (const auto lost = source.lost())
    co_return fail(lost->within("another process may have written to the source"));
  std::vector<FramePtr> last = frames.take();
  CHECK(last.size() == kMoveFrames, last.size());
  co_return last;
}

Result<std::optional<SegmentStart>> schema_in(const std::vector<FrameView>& frames) {
  if (frames.empty() || frames.front().header->frame_kind() != FrameKind::kSegmentStart)
    return std::nullopt;
  TransactionCursor transactions = frames.front().transactions();
  if (!transactions.next()) return std::nullopt;
  ASSIGN_OR_RETURN(SegmentStart start, decode_segment_start(transactions.bytes()));
  if (start.schema.empty() && start.schema_name.empty()) return std::nullopt;
  return start;
}

}  // namespace varve
