#include "tools/history/past_state.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include "base/result.h"
#include "fsimage/section_loader.h"

namespace varve {
namespace {

// A debugger sees an ignored signal too. Without a debugger nothing happens.
void stop_in_debugger() {
  const auto before = std::signal(SIGTRAP, SIG_IGN);
  std::raise(SIGTRAP);
  std::signal(SIGTRAP, before);
}

}  // namespace

Result<void> check_machine_fits(const KeptHistory& history, const StateMachine& machine) {
  const SchemaInfo written = history.schema();
  const SchemaInfo own = schema_of_machine(machine);
  if (written.compiled.empty() ? written.name == own.name
                               : written.transaction_type == own.transaction_type)
    return ok();
  return fail(ErrorCode::kForeign,
              fmt::format("{} is a log of {:?}, and this program knows the state {:?}; link that "
                          "state machine with varve/history.h",
                          history.place().log, written.name, own.name));
}

Task<Result<TxId>> PastState::load(Base base) {
  CO_ASSIGN_OR_RETURN(std::vector<TxId> bases, history_.index().bases_for(target_));
  CO_TRY(check_machine_fits(history_, live_.machine()));
  if (debugs_target_ && std::erase(bases, target_) > 0 && bases.empty())
    co_return fail(ErrorCode::kNotFound,
                   fmt::format("the state before txid {} is not kept", target_.value));
  if (base == Base::kNewest) std::ranges::reverse(bases);
  for (const TxId txid : bases) {
    CO_TRY(live_.reset());
    Result<void> loaded;
    if (txid.value > 0) loaded = co_await load_image(history_.index().images().at(txid).name);
    if (loaded) {
      point_.schema = schema_of_machine(live_.machine());
      live_.begin_at(point_.position);
      co_return txid;
    }
    history_.viewer().problem(loaded.error());
  }
  co_return fail(ErrorCode::kDamaged,
                 fmt::format("no image before txid {} can be loaded; name the images of another "
                             "replica with --images",
                             target_.value));
}

Task<Result<void>> PastState::load_image(std::string name) {
  CO_ASSIGN_OR_RETURN(kj::Own<ImageReader> image, co_await history_.image(name));
  history_.viewer().progress("loading " + image->path());
  SectionLoader loader(*image);
  CO_TRY(live_.load(loader, image->toc().schema));
  CO_TRY(co_await loader.run(history_.viewer().seams().workers));
  CO_TRY(live_.finish_load());
  history_.viewer().progress("");
  point_ = image->point();
  point_.state = {};
  co_return ok();
}

Task<Result<void>> PastState::advance(Applied applied) {
  if (point_.position.txid == target_) co_return ok();
  const KeptHistory::Visit visit = [&](const FrameView& frame) { return take(frame, applied); };
  CO_TRY(co_await history_.read(point_.position.txid.next(), visit));
  if (point_.position.txid == target_) co_return ok();
  co_return fail(ErrorCode::kNotFound,
                 fmt::format("{}: the log after txid {} has changed while it was read; try again",
                             history_.place().log, point_.position.txid.value));
}

Result<bool> PastState::take(const FrameView& frame, const Applied& applied) {
  const FrameHeader& header = *frame.header;
  const LogPosition at = point_.position;
  if (header.last() <= at.txid) return true;
  if (header.first() != at.txid.next() || (at.txid.value > 0 && header.previous != at.digest))
    return false;
  for (TransactionCursor one = frame.transactions(); one.next() && one.txid() <= target_;)
    TRY(apply(header, one, applied));
  point_.namespace_id = header.namespace_id;
  point_.lineage = header.lineage;
  point_.position =
      header.last() <= target_ ? header.position() : LogPosition{target_, Epoch{header.epoch}};
  live_.end_frame(point_.position);
  return header.last() < target_;
}

Result<void> PastState::apply(const FrameHeader& header, const TransactionCursor& transaction,
                              const Applied& applied) {
  if (header.frame_kind() == FrameKind::kSegmentStart) {
    ASSIGN_OR_RETURN(const SegmentStart start, decode_segment_start(transaction.bytes()));
    point_.configuration = encode(start.configuration);
  } else if (header.frame_kind() == FrameKind::kConfiguration) {
    point_.configuration = as_text(transaction.bytes());
  }
  if (debugs_target_ && transaction.txid() == target_) {
    stop_in_debugger();
  } else if (history_.index().is_skipped(transaction.txid())) {
    live_.skip(transaction, history_.index().skip_of(transaction.txid()));
    return ok();
  }
  const bool is_data = header.frame_kind() == FrameKind::kData;
  if (is_data ? !live_.apply(transaction) : !live_.apply_record(header.frame_kind(), transaction)) {
    const bool threw = live_.failure()->cause == ApplyFailure::Cause::kThrew ||
                       live_.failure()->cause == ApplyFailure::Cause::kOutOfMemory;
    return fail(
        ErrorCode::kRefused,
        fmt::format("{} at transaction {}: {}; --to {} gives the state before it",
                    threw ? "apply() throws" : "this program is outdated", transaction.txid().value,
                    live_.failure()->thrown, transaction.txid().previous().value));
  }
  if (applied) applied(header, transaction);
  return ok();
}

}  // namespace varve
