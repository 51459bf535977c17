// A journal leaves a shared directory. The move is the writer there while it copies, so no other
// process commits. Then a last record in the directory's own log names the disks of the new home: a
// process that takes a later epoch finds the record and writes nothing
// (docs/internals/shared-protocol.md). In the copy the same record makes these disks the voters.
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/result.h"
#include "editlog/format/control.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/backup/move/old_home.h"
#include "journal/local/local_writer.h"
#include "journal/log_membership.h"
#include "journal/shared/shared_reader.h"
#include "journal/shared/shared_takeover.h"
#include "journal/shared/shared_view.h"

namespace varve {
namespace {

// The class is its own source. It shows the directory until fence(), and then its own writer.
class SharedHome final : public OldHome, private JournalSource {
 public:
  explicit SharedHome(const Move& move) : move_(move) {}

  Task<Result<void>> open() {
    CO_ASSIGN_OR_RETURN(shared_,
                        co_await SharedDirectory::open_existing(move_.seams, move_.from.path));
    CO_ASSIGN_OR_RETURN(view_, co_await view_shared(*shared_));
    CO_ASSIGN_OR_RETURN(announced_, co_await known_committed(*shared_));
    if (announced_.txid < view_.start.txid) announced_ = view_.start;
    start_ = {view_.start, shared_->configuration()};
    co_return ok();
  }

  JournalSource& source() override { return *this; }

  // The record of an earlier run names the disks that it filled.
  Result<std::optional<MoveEnd>> end_of_earlier_run(const JournalTarget& target) override {
    if (!has_left()) return std::nullopt;
    const auto home = decode_configuration(as_bytes(view_.configuration.bytes));
    if (!home || home->members != target.members())
      TRY(check_home(*shared_, view_.configuration.bytes));
    announced_ = view_.end;
    return MoveEnd{view_.configuration.txid.previous(), view_.end};
  }

  Task<Result<LogPosition>> fence(const JournalTarget& target) override {
    CO_TRY(co_await become_writer(target));
    if (has_left()) co_return co_await before(view_.configuration.txid);
    co_return writer_->end();
  }

  Task<Result<std::vector<FramePtr>>> leave_for(JournalTarget& target, LogPosition copied,
                                                MoveTerm /*term*/) override {
    if (!has_left()) CO_TRY(co_await write_departure(target));
    co_return co_await frames_between(*this, copied, writer_->end().txid);
  }

  Task<Result<void>> close() override {
    CO_TRY(co_await writer_->close());
    CO_TRY(co_await reign_->announce());
    co_return co_await reign_->close();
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

  // True: an earlier run has written the record.
  bool has_left() const { return !names_disk(view_.configuration.bytes, shared_->disk_id()); }

  Task<Result<void>> become_writer(const JournalTarget& target) {
    const Uuid writer = move_.seams.random.uuid();
    SharedTakeover takeover(*shared_, move_.options.log, writer, target.members());
    CO_ASSIGN_OR_RETURN(kj::Own<SharedReign> taken, co_await takeover.run());
    auto owner = std::make_shared<kj::Own<SharedReign>>(kj::mv(taken));
    reign_ = std::shared_ptr<SharedReign>(owner, owner->get());
    // Since open() another writer may have dropped the uncommitted record of an earlier run.
    CO_ASSIGN_OR_RETURN(view_, co_await view_shared(*shared_));
    CO_ASSIGN_OR_RETURN(SegmentStart start, co_await newest_schema());
    CO_ASSIGN_OR_RETURN(start.configuration,
                        decode_configuration(as_bytes(view_.configuration.bytes)));
    start.configuration.txid = view_.configuration.txid;
    writer_ = kj::heap<LocalWriter>(move_.seams, reign_->log(), RollPolicy(), reign_->epoch(),
                                    encode(start), reign_.get());
    CO_TRY(co_await start_epoch());
    CO_TRY(co_await reign_->announce());
    move_.watcher.step(fenced_text(*this));
    co_return ok();
  }

  Task<Result<void>> start_epoch() {
    EpochStart start;
    start.writer = reign_->record().writer;
    start.name = move_.options.writer_name;
    start.host = move_.options.host;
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

  // The EpochStart behind the record proves that the record is whole, also in the copy alone.
  Task<Result<void>> write_departure(const JournalTarget& target) {
    CO_ASSIGN_OR_RETURN(const Configuration before,
                        decode_configuration(as_bytes(view_.configuration.bytes)));
    Configuration home;
    home.level = before.level;
    home.lease_ms = before.lease_ms;
    home.txid = writer_->end().txid.next();
    home.members = target.members();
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

  const Move& move_;
  kj::Own<SharedDirectory> shared_;
  SharedView view_;
  LogStart start_;
  LogPosition announced_;  // as committed, before this move
  std::shared_ptr<SharedReign> reign_;
  kj::Own<LocalWriter> writer_;  // destroyed first
};

}  // namespace

Task<Result<kj::Own<OldHome>>> open_shared_home(const Move& move) {
  auto home = kj::heap<SharedHome>(move);
  CO_TRY(co_await home->open());
  co_return kj::Own<OldHome>(kj::mv(home));
}

}  // namespace varve
