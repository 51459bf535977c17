#include "journal/kinds/shared_move.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/result.h"
#include "editlog/format/control.h"
#include "journal/kinds/history_copy.h"
#include "journal/kinds/journal_kind.h"
#include "journal/local/local_writer.h"
#include "journal/log_membership.h"
#include "journal/shared/shared_reader.h"
#include "journal/shared/shared_takeover.h"
#include "journal/shared/shared_view.h"

namespace varve {
namespace {

// It is its own source: what the directory says until it reigns, and then what its writer says.
class SharedMove final : private JournalSource {
 public:
  SharedMove(Seams seams, TransferOptions options, WorkWatcher& watcher)
      : seams_(seams), options_(std::move(options)), watcher_(watcher) {}
  ~SharedMove() noexcept(false) override = default;

  Task<Result<Transferred>> run(std::string path, JournalUrl to) {
    CO_ASSIGN_OR_RETURN(shared_, co_await SharedDirectory::open_existing(seams_, std::move(path)));
    CO_ASSIGN_OR_RETURN(view_, co_await view_shared(*shared_));
    const bool to_nodes = kind_of(to).traits().has_nodes;
    CO_ASSIGN_OR_RETURN(announced_, co_await known_committed(*shared_));
    if (announced_.txid < view_.start.txid) announced_ = view_.start;
    start_ = {view_.start, shared_->configuration()};
    const JournalUrl from{.kind = JournalUrl::Kind::kShared, .path = shared_->path()};
    CO_ASSIGN_OR_RETURN(target_,
                        co_await open_new_home(seams_, *this, from, to, options_, watcher_));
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
  Uuid namespace_id() const override { return shared_->namespace_id(); }
  std::uint64_t lineage() const override { return shared_->lineage(); }
  const LogStart& start() const override { return start_; }
  LogPosition end() const override {
    return writer_.get() != nullptr ? writer_->end() : announced_;
  }
  TxId highest_txid() const override { return std::max(view_.end.txid, end().txid); }
  Epoch highest_epoch() const override { return reign_ ? reign_->epoch() : view_.epoch; }
  kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition after) override {
    const SharedReader::After behind{after.txid, after.digest};
    return Result<kj::Own<FrameReader>>(kj::heap<SharedReader>(*shared_, reign_, behind));
  }
  std::optional<Error> lost() const override { return std::nullopt; }
  LocalLog* log() override { return nullptr; }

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

  // Needs no digest.
  Task<Result<std::vector<FrameView>>> frames_from(TxId first) {
    SharedReader::After after;
    after.txid = first.previous();
    SharedReader reader(*shared_, reign_, after);
    co_return co_await reader.next();
  }

  // The schema of the transactions at the end of the log.
  Task<Result<SegmentStart>> newest_schema() {
    for (auto segment = view_.segments.rbegin(); segment != view_.segments.rend(); ++segment) {
      CO_ASSIGN_OR_RETURN(const auto frames, co_await frames_from(segment->name.first));
      CO_ASSIGN_OR_RETURN(const std::optional<SegmentStart> start, schema_in(frames));
      if (start) co_return *start;
    }
    co_return SegmentStart();
  }

  // The record, and the frames behind it, are on all copies before any copy takes them for
  // committed.
  Task<Result<void>> fill() {
    const Epoch epoch{std::max(highest_epoch(), target_->highest_epoch()).value + 1};
    const Uuid writer = seams_.random.uuid();
    LogPosition before_record = writer_->end();
    if (left_) {
      CO_ASSIGN_OR_RETURN(before_record, co_await before(view_.configuration.txid));
    }
    CO_ASSIGN_OR_RETURN(result_.from, co_await target_->begin(epoch, writer, before_record));
    watcher_.step(fmt::format("copying txids {} to {}", result_.from.txid.value + 1,
                              before_record.txid.value));
    CO_TRY(co_await fill_target(*this, *target_, result_.from, before_record.txid, options_,
                                watcher_));
    if (!left_) CO_TRY(co_await leave());
    result_.end = writer_->end();
    CO_ASSIGN_OR_RETURN(std::vector<FramePtr> last,
                        co_await frames_between(*this, before_record, result_.end.txid));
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
    CO_ASSIGN_OR_RETURN(const auto frames, co_await frames_from(txid));
    if (frames.empty())
      co_return fail(ErrorCode::kDamaged, fmt::format("the source has no txid {}", txid.value));
    const FrameHeader& next = *frames.front().header;
    co_return LogPosition{next.first().previous(), {}, next.previous};
  }

  Seams seams_;
  const TransferOptions options_;
  WorkWatcher& watcher_;
  kj::Own<SharedDirectory> shared_;
  SharedView view_;
  LogStart start_;
  LogPosition announced_;  // as committed, before this move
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
