#include "journal/local/local_writer.h"

#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/open_names.h"
#include "base/result.h"
#include "base/tasks.h"
#include "journal/outcome.h"

namespace varve {

LocalWriter::LocalWriter(Seams seams, LocalLog& log, RollPolicy roll, Epoch epoch,
                         std::string segment_start, CommitGate* gate)
    : log_(log),
      epoch_(epoch),
      gate_(gate),
      framer_(seams.clock, {epoch, log.namespace_id(), log.lineage()}, roll,
              log.new_segment_space()) {
  CHECK(log.promised() == epoch, log.promised().value, epoch.value);
  framer_.set_segment_start(std::move(segment_start));
  continue_behind_log();
  if (gate_ != nullptr) return;
  hold_ = std::make_shared<ReignHold>(std::chrono::nanoseconds(0));
  hold_->set_until(std::chrono::nanoseconds::max());
}

void LocalWriter::continue_behind_log() {
  std::optional<Framer::Segment> segment;
  if (!log_.needs_segment())
    segment = Framer::Segment{log_.segment_space(), log_.segment_transactions()};
  framer_.continue_behind(log_.end(), segment);
}

kj::Promise<Result<FramePtr>> LocalWriter::append(FrameBuilder&& transactions, RunOn where) {
  return enqueue(kj::mv(transactions), FrameKind::kData, where);
}

kj::Promise<Result<FramePtr>> LocalWriter::append_control(FrameKind kind, std::string body) {
  FrameBuilder builder(transaction_space(body.size()));
  builder.add(as_bytes(body));
  return enqueue(kj::mv(builder), kind, RunOn::kInline);
}

kj::Promise<Result<FramePtr>> LocalWriter::enqueue(FrameBuilder&& transactions, FrameKind kind,
                                                   RunOn where) {
  if (over_) return Result<FramePtr>(fail(*over_));
  const TxId committed = log_.committed().txid;
  Pending pending;
  if (FramePtr start = framer_.open_segment_for(transactions.body_bytes(), committed))
    pending.frames.push_back(std::move(start));
  pending.frames.push_back(framer_.seal(kj::mv(transactions), kind, committed));
  auto paf = kj::newPromiseAndFulfiller<Result<FramePtr>>();
  pending.done = kj::mv(paf.fulfiller);
  pending_.push_back(kj::mv(pending));
  if (!writing_) {
    writing_ = true;
    write_task_ = write_pending(where).eagerlyEvaluate(&task_failed);
  }
  return kj::mv(paf.promise);
}

// While a sync is running the next frames gather; each turn writes all of them with one sync.
Task<void> LocalWriter::write_pending(RunOn where) {
  while (!pending_.empty()) {
    std::deque<Pending> batch;
    batch.swap(pending_);
    std::vector<FramePtr> frames;
    for (const Pending& p : batch) frames.insert(frames.end(), p.frames.begin(), p.frames.end());
    auto written = co_await write(frames, where);
    if (written) {
      log_.set_committed(frames.back()->header().position());
      if (pending_.empty()) continue_behind_log();
    }
    finish(kj::mv(batch), written);
    where = RunOn::kDiskThread;
  }
  writing_ = false;
  KJ_IF_MAYBE (idle, idle_) {
    (*idle)->fulfill();
    idle_ = nullptr;
  }
}

Task<Result<void>> LocalWriter::write(std::vector<FramePtr> frames, RunOn where) {
  Result<void> appended = co_await log_.append(std::move(frames), where);
  // A successor removes the files of this writer. Then the gate knows the better reason.
  const bool asks = gate_ != nullptr && (appended || is_path_lost(appended.error()));
  if (asks) CO_TRY(co_await gate_->may_commit());
  co_return appended;
}

void LocalWriter::finish(std::deque<Pending> batch, const Result<void>& written) {
  if (written) {
    for (Pending& p : batch) p.done->fulfill(FramePtr(p.frames.back()));
    return;
  }
  // The frames that were made meanwhile continue those that failed.
  batch.insert(batch.end(), std::make_move_iterator(pending_.begin()),
               std::make_move_iterator(pending_.end()));
  pending_.clear();
  const Error& error = written.error();
  if (error.code() == ErrorCode::kNoSpace && !log_.failure()) {
    // Refused before a byte was stored: all of them are taken back.
    continue_behind_log();
    for (Pending& p : batch) p.done->fulfill(Result<FramePtr>(fail(error)));
    return;
  }
  over_ = error;
  end_hold();
  for (Pending& p : batch)
    p.done->fulfill(Result<FramePtr>(fail(outcome_unknown(p.frames.back()->header(), error))));
}

kj::Promise<Result<void>> LocalWriter::close() {
  end_hold();
  kj::Promise<void> idle = kj::READY_NOW;
  if (writing_) {
    auto paf = kj::newPromiseAndFulfiller<void>();
    idle_ = kj::mv(paf.fulfiller);
    idle = kj::mv(paf.promise);
  }
  return idle.then([this]() -> kj::Promise<Result<void>> {
    if (over_) return Result<void>(fail(*over_));
    return log_.write_mark();
  });
}

}  // namespace varve
