#include "journal/kinds/shared_move.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/result.h"
#include "editlog/format/control.h"
#include "journal/kinds/journal_kind.h"
#include "journal/local/local_writer.h"
#include "journal/log_membership.h"
#include "journal/shared/shared_reader.h"
#include "journal/shared/shared_takeover.h"
#include "journal/shared/shared_view.h"

namespace varve {
namespace {

class SharedMove {
 public:
  SharedMove(Seams seams, TransferOptions options, WorkWatcher& watcher)
      : seams_(seams), options_(std::move(options)), watcher_(watcher) {}

  Task<Result<Transferred>> run(std::string path, JournalUrl to) {
    CO_ASSIGN_OR_RETURN(shared_, co_await SharedDirectory::open_existing(seams_, std::move(path)));
    CO_ASSIGN_OR_RETURN(view_, co_await view_shared(*shared_));
    const bool to_nodes = kind_of(to).traits().has_nodes;
    CO_TRY(co_await open_target(std::move(to)));
    result_.namespace_id = shared_->namespace_id();
    result_.first = view_.start.txid.next();
    result_.from = result_.end = view_.end;
    if (!names_disk(view_.configuration.bytes, shared_->disk_id())) {
      CO_TRY(check_destination());
      left_ = true;
      LogPosition before_record = view_.end;
      before_record.txid = view_.configuration.txid.previous();
      result_.moved_before = target_->finished(to_nodes ? view_.end : before_record);
      if (result_.moved_before) co_return result_;
    }
    CO_TRY(co_await reign());
    CO_TRY(co_await fill());
    CO_TRY(co_await target_->close());
    CO_TRY(co_await writer_->close());
    CO_TRY(co_await reign_->announce());
    CO_TRY(co_await reign_->close());
    co_return result_;
  }

 private:
  Task<Result<void>> open_target(JournalUrl to) {
    CopiedHistory history;
    history.namespace_id = shared_->namespace_id();
    history.lineage = shared_->lineage();
    history.start.position = view_.start;
    history.start.configuration = shared_->configuration();
    JournalUrl from;
    from.kind = JournalUrl::Kind::kShared;
    from.path = shared_->path();
    CO_ASSIGN_OR_RETURN(target_,
                        co_await open_new_home(seams_, from, to, history, options_, watcher_));
    co_return ok();
  }

  // The record of an earlier run names the disks that it filled.
  Result<void> check_destination() const {
    const auto home = decode_configuration(as_bytes(view_.configuration.bytes));
    if (home && home->members == target_->members()) return ok();
    return check_home(*shared_, view_.configuration.bytes);
  }

  Task<Result<void>> reign() {
    const Uuid writer = seams_.random.uuid();
    SharedTakeover takeover(*shared_, options_.log, writer, target_->members());
    CO_ASSIGN_OR_RETURN(kj::Own<SharedReign> taken, co_await takeover.run());
    auto owner = std::make_shared<kj::Own<SharedReign>>(kj::mv(taken));
    reign_ = std::shared_ptr<SharedReign>(owner, owner->get());
    CO_ASSIGN_OR_RETURN(SegmentStart start, co_await newest_schema());
    CO_ASSIGN_OR_RETURN(start.configuration,
                        decode_configuration(as_bytes(view_.configuration.bytes)));
    start.configuration.txid = view_.configuration.txid;
    writer_ = kj::heap<LocalWriter>(seams_, reign_->log(), RollPolicy(), reign_->epoch(),
                                    encode(start), reign_.get());
    CO_TRY(co_await start_epoch());
    CO_TRY(co_await reign_->announce());
    watcher_.step(fmt::format(
        "the source is fenced: epoch {} is taken, no older writer goes on; it ends at txid {}",
        reign_->epoch().value, writer_->end().txid.value));
    co_return ok();
  }

  Task<Result<void>> start_epoch() {
    EpochStart start;
    start.writer = reign_->record().writer;
    start.name = options_.writer_name;
    start.host = options_.host;
    std::string body = encode(start);
    auto started = co_await writer_->append_control(FrameKind::kEpochStart, std::move(body));
    if (!started) co_return fail(started.error());
    co_return ok();
  }

  // The schema of the transactions at the end of the log, from the newest SegmentStart that names
  // one.
  Task<Result<SegmentStart>> newest_schema() {
    for (auto segment = view_.segments.rbegin(); segment != view_.segments.rend(); ++segment) {
      SharedReader::After after;
      after.txid = segment->name.first.previous();
      SharedReader reader(*shared_, reign_, after);
      CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader.next());
      if (frames.empty() || frames.front().header->frame_kind() != FrameKind::kSegmentStart)
        continue;
      TransactionCursor transactions = frames.front().transactions();
      if (!transactions.next()) continue;
      CO_ASSIGN_OR_RETURN(SegmentStart start, decode_segment_start(transactions.bytes()));
      if (!start.schema.empty() || !start.schema_name.empty()) co_return start;
    }
    co_return SegmentStart();
  }

  // The record, and the frames behind it, are on all copies before any copy takes them for
  // committed.
  Task<Result<void>> fill() {
    const Epoch epoch{std::max(reign_->epoch(), target_->highest_epoch()).value + 1};
    const Uuid writer = seams_.random.uuid();
    LogPosition before_record = writer_->end();
    if (left_) {
      CO_ASSIGN_OR_RETURN(before_record, co_await before(view_.configuration.txid));
    }
    CO_ASSIGN_OR_RETURN(result_.from, co_await target_->begin(epoch, writer, before_record));
    watcher_.step(fmt::format("copying txids {} to {}", result_.from.txid.value + 1,
                              before_record.txid.value));
    CO_TRY(co_await copy(result_.from, before_record.txid));
    if (!left_) CO_TRY(co_await leave());
    result_.end = writer_->end();
    CO_ASSIGN_OR_RETURN(std::vector<FramePtr> last,
                        co_await frames_between(before_record, result_.end.txid));
    co_return co_await target_->finish(std::move(last));
  }

  // The EpochStart behind the record proves that the record is whole, also in the copy alone.
  Task<Result<void>> leave() {
    CO_ASSIGN_OR_RETURN(const Configuration before,
                        decode_configuration(as_bytes(view_.configuration.bytes)));
    Configuration home;
    home.level = before.level;
    home.lease_ms = before.lease_ms;
    home.txid = writer_->end().txid.next();
    home.members = target_->members();
    std::string body = encode(home);
    auto left = co_await writer_->append_control(FrameKind::kConfiguration, std::move(body));
    if (!left) co_return fail(left.error().within("closing the source"));
    co_return co_await start_epoch();
  }

  Task<Result<LogPosition>> before(TxId txid) {
    SharedReader::After after;
    after.txid = txid.previous();
    SharedReader reader(*shared_, reign_, after);
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader.next());
    if (frames.empty()) co_return fail(ended_early(after.txid, txid));
    LogPosition position;
    position.txid = frames.front().header->first().previous();
    position.digest = frames.front().header->previous;
    co_return position;
  }

  Task<Result<void>> copy(LogPosition at, TxId end) {
    SharedReader reader = reader_behind(at);
    while (at.txid < end) {
      CO_ASSIGN_OR_RETURN(std::vector<FramePtr> frames, co_await next_frames(reader, end));
      if (frames.empty()) co_return fail(ended_early(at.txid, end));
      at = frames.back()->header().position();
      CO_TRY(co_await target_->append(std::move(frames)));
      watcher_.reached(at.txid, end);
    }
    co_return ok();
  }

  Task<Result<std::vector<FramePtr>>> frames_between(LogPosition at, TxId end) {
    SharedReader reader = reader_behind(at);
    std::vector<FramePtr> all;
    while (at.txid < end) {
      CO_ASSIGN_OR_RETURN(const std::vector<FramePtr> frames, co_await next_frames(reader, end));
      if (frames.empty()) co_return fail(ended_early(at.txid, end));
      at = frames.back()->header().position();
      all.insert(all.end(), frames.begin(), frames.end());
    }
    co_return all;
  }

  SharedReader reader_behind(LogPosition at) {
    SharedReader::After after;
    after.txid = at.txid;
    after.digest = at.digest;
    return SharedReader(*shared_, reign_, after);
  }

  static Task<Result<std::vector<FramePtr>>> next_frames(SharedReader& reader, TxId end) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> views, co_await reader.next());
    std::vector<FramePtr> frames;
    for (const FrameView& view : views)
      if (view.header->last() <= end)
        frames.push_back(std::make_shared<const Frame>(
            view.keep, reinterpret_cast<const std::byte*>(view.header)));
    co_return frames;
  }

  static Error ended_early(TxId at, TxId end) {
    return {
        ErrorCode::kDamaged,
        fmt::format("the source's frames end at txid {}, its log at txid {}", at.value, end.value)};
  }

  Seams seams_;
  const TransferOptions options_;
  WorkWatcher& watcher_;
  kj::Own<SharedDirectory> shared_;
  SharedView view_;
  kj::Own<JournalTarget> target_;
  bool left_ = false;  // the journal has left the directory before this run
  Transferred result_;
  std::shared_ptr<SharedReign> reign_;
  kj::Own<LocalWriter> writer_;  // destroyed first
};

}  // namespace

Task<Result<Transferred>> move_from_shared(Seams seams, std::string path, JournalUrl to,
                                           TransferOptions options, WorkWatcher& watcher) {
  SharedMove move(seams, std::move(options), watcher);
  co_return co_await move.run(std::move(path), std::move(to));
}

}  // namespace varve
