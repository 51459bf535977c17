#include "journal/node/copy/journal_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/digest.h"
#include "base/result.h"
#include "editlog/format/control.h"
#include "journal/node/copy/append_rule.h"
#include "journal/node/copy/control_rule.h"

namespace varve {
namespace {

// A failed log may be replaced meanwhile.
kj::Promise<void> lend_reserve_of(std::shared_ptr<LocalLog> log) {
  kj::Promise<void> lending = log->lend_reserve();
  return lending.attach(std::move(log));
}

}  // namespace

Task<Result<kj::Own<JournalCopy>>> JournalCopy::open(Seams seams, CopyOptions options) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory,
                      co_await seams.disk.open_directory(options.directory));
  CO_ASSIGN_OR_RETURN(kj::Own<LocalLog> log,
                      co_await LocalLog::open(seams, kj::mv(directory), options.log));
  auto copy = kj::heap<JournalCopy>(seams, std::move(options), kj::mv(log));
  CO_TRY(co_await copy->restored_.open());
  const Result<void> images = co_await copy->images_.open();
  if (!images) seams.log(LogLevel::kWarning, images.error().within("opening images").text());
  co_return kj::mv(copy);
}

JournalCopy::JournalCopy(Seams seams, CopyOptions options, kj::Own<LocalLog> log)
    : seams_(seams),
      options_(std::move(options)),
      activity_(seams.clock),
      log_(seams, options_, kj::mv(log),
           [this] {
             ++counts().reopens;
             begin_log();
             recent_.rise();
           }),
      restored_(seams, options_.directory, log_->disk_id()),
      membership_(seams, options_.name, log_),
      images_(seams, options_.directory, log_->namespace_id(), options_.log.disk_reserve_bytes,
              counts(), [this] { return lend_reserve_of(log_.shared()); }),
      damage_(seams, options_.name, log_, images_, counts()),
      intake_(log_),
      queue_(log_.turns(), [this](AppendBatch& batch) { return store(batch); }) {
  begin_log();
}

JournalCopy::~JournalCopy() noexcept(false) {}

// The log is new to this copy: it was opened, or opened again.
void JournalCopy::begin_log() {
  fence_.raise(log_->promised(), log_->promised_to());
  recent_.forget();
  damage_.log_was_replaced();
  membership_.begin_log();
}

wire::Refusal JournalCopy::refuse(ErrorCode code, const std::string& why) const {
  return wire::Refusal{code,
                       fmt::format("journal {} on {}: {}", options_.name, options_.node_name, why),
                       fence_.epoch()};
}

std::optional<wire::Refusal> JournalCopy::refusal(Epoch epoch, Uuid writer) const {
  if (log_.closing()) return refuse(ErrorCode::kClosed, "the node is shutting down");
  if (const auto& why = failure())
    return refuse(ErrorCode::kIo, fmt::format("it does not vote: {}", why->text()));
  std::optional<Error> objection = fence_.objection(epoch, writer);
  // Protocol R9. A new copy has promised nothing, and only its log tells how old the journal is.
  if (objection && objection->code() == ErrorCode::kRefused) {
    Fence of_log = fence_;
    if (log_->end().epoch > fence_.epoch()) of_log.raise(log_->end().epoch, writer);
    objection = of_log.objection(epoch, writer);
  }
  if (objection) return refuse(*objection);
  return std::nullopt;
}

// Precondition: the log's turn is held, !refusal().
Task<std::optional<wire::Refusal>> JournalCopy::make_promise_durable(Epoch epoch, Uuid writer) {
  if (log_->promised() == epoch && log_->promised_to() == writer) co_return std::nullopt;
  auto promised = co_await log_->promise(epoch, writer);
  if (!promised)
    co_return refuse(promised.error().code(),
                     fmt::format("promising epoch {}: {}", epoch.value, promised.error().text()));
  ++counts().promises;
  co_return std::nullopt;
}

Task<JournalCopy::PromiseAnswer> JournalCopy::do_promise(Epoch epoch, Uuid writer) {
  if (removed())
    co_return PromiseAnswer(
        refuse(ErrorCode::kRefused, "this node was removed from the journal's members"));
  if (auto refused = refusal(epoch, writer)) co_return PromiseAnswer(*std::move(refused));
  // An epoch is granted again to the same writer only before it appended: an append of this epoch
  // moves the log's end into it.
  if (epoch == fence_.epoch() && log_->end().epoch == epoch)
    co_return PromiseAnswer(
        refuse(ErrorCode::kRefused, fmt::format("epoch {} has begun to append", epoch.value)));
  fence_.raise(epoch, writer);
  const Turns::Turn turn = co_await log_.turns().take();
  if (auto refused = refusal(epoch, writer)) co_return PromiseAnswer(*std::move(refused));
  auto refused = co_await make_promise_durable(epoch, writer);
  if (refused) co_return PromiseAnswer(*std::move(refused));
  if (fence_.epoch() != epoch) co_return PromiseAnswer(*refusal(epoch, writer));
  seams_.log(LogLevel::kInfo,
             fmt::format("journal {}: epoch {} is promised, older writers are refused",
                         options_.name, epoch.value));
  co_return PromiseAnswer(vote());
}

Task<Result<void>> JournalCopy::do_end_comparison(LogPosition best_end, Epoch promised,
                                                  Uuid promised_to) {
  const Turns::Turn turn = co_await log_.turns().take();
  if (!log_.usable()) co_return fail(ErrorCode::kIo, "the log cannot be used now");
  if (promised > log_->promised()) {
    fence_.raise(promised, promised_to);
    CO_TRY(co_await log_->promise(promised, promised_to));
  }
  restored_.note_compared(best_end);
  co_return ok();
}

kj::Promise<StoreAnswer> JournalCopy::append(AppendRequest request) {
  if (auto refused = refusal(request.epoch, request.writer)) {
    if (refused->code == ErrorCode::kFenced) ++counts().refused_old_epoch;
    return StoreAnswer(*std::move(refused));
  }
  fence_.raise(request.epoch, request.writer);
  return queue_.add(std::move(request));
}

// Precondition: the log's turn is held.
Task<void> JournalCopy::store(AppendBatch& batch) {
  const AppendRequest& append = batch.request();
  std::optional<StoreAnswer> refused;
  if (auto no = refusal(append.epoch, append.writer)) refused = *std::move(no);
  if (!refused) {
    auto no = co_await make_promise_durable(append.epoch, append.writer);
    if (no) refused = *std::move(no);
  }
  LogPosition proven = append.end();
  if (!refused) {
    std::vector<FramePtr> frames = append.frames;
    if (!same_place(append.prev, log_->end())) refused = co_await cut_to_match(append, frames);
    // An unknown tail is mended only by frames that are known to be committed.
    if (!refused && !log_->tail_certain()) {
      proven = committed_part(append);
      while (!frames.empty() && frames.back()->header().last() > proven.txid) frames.pop_back();
    }
    if (!refused && !frames.empty()) refused = co_await store_behind_end(append, std::move(frames));
  }
  // A promise may have overtaken the append while the disk worked. The frames stay in the log, but
  // they are not answered as stored.
  if (!refused && fence_.epoch() != append.epoch) refused = *refusal(append.epoch, append.writer);
  CHECK(refused || proven.txid <= log_->end().txid, proven.txid.value, log_->end().txid.value);
  if (!refused) raise_committed(std::min(append.committed, proven.txid));
  batch.answer(refused ? *refused : StoreAnswer(Stored{proven}));
}

// No promise can overtake this append, since the loop stands still from its checks to its answer.
std::optional<StoreAnswer> JournalCopy::append_now(const AppendRequest& append) {
  if (!log_.usable() || log_.is_changing() || queue_.bytes() > 0) return std::nullopt;
  if (objection(append.epoch, append.writer) || log_->promised() != append.epoch)
    return std::nullopt;
  if (!log_->tail_certain() || !same_place(append.prev, log_->end())) return std::nullopt;
  if (!append.frames.empty()) {
    if (!may_block_loop(append.frames) || objection_to(append.frames, append.epoch))
      return std::nullopt;
    const auto began = seams_.clock.now();
    const std::optional<Result<void>> stored = log_->append_now(append.frames);
    if (!stored) return std::nullopt;
    if (!stored->has_value()) return refuse(stored->error());
    ++counts().batches_plain;
    note_stored(append.frames, began);
  }
  raise_committed(std::min(append.committed, append.end().txid));
  return Stored{append.end()};
}

// The append begins elsewhere than at the log's end. Removes from `frames` those that the log holds
// already; and cuts the log where another frame stands in the place of the next one.
Task<std::optional<StoreAnswer>> JournalCopy::cut_to_match(const AppendRequest& append,
                                                           std::vector<FramePtr>& frames) {
  using Refused = std::optional<StoreAnswer>;
  if (append.segment) co_return Refused(Mismatch{});  // the end has moved since its pull began
  auto found = co_await log_->find(append.prev.txid);
  if (!found && found.error().code() == ErrorCode::kDamaged) damage_.meet(append.prev.txid);
  if (!found) co_return Refused(refuse(found.error()));
  if (!*found || (*found)->digest != append.prev.digest) co_return Refused(Mismatch{});
  LogPosition common = **found;
  std::size_t held = 0;
  while (held < frames.size() && common.txid < log_->end().txid) {
    const FrameHeader& header = frames[held]->header();
    auto stored = co_await log_->find(header.last());
    if (!stored) {
      if (stored.error().code() == ErrorCode::kDamaged) damage_.meet(header.last());
      co_return Refused(refuse(stored.error()));
    }
    if (!*stored || (*stored)->digest != header.self) break;
    common = **stored;
    ++held;
  }
  frames.erase(frames.begin(), frames.begin() + static_cast<std::ptrdiff_t>(held));
  if (frames.empty() || common.txid == log_->end().txid) co_return std::nullopt;

  if (const auto defect =
          cut_defect(log_->branches(), common.txid, frames.front()->header(), append.epoch))
    co_return Refused(refuse(ErrorCode::kDamaged, *defect));
  const TxId end = log_->end().txid;
  auto cut = co_await log_->cut(common);
  if (!cut) co_return Refused(refuse(cut.error()));
  CHECK(log_->end().txid == common.txid && log_->committed().txid <= common.txid, common.txid.value,
        log_->end().txid.value, log_->committed().txid.value);
  ++counts().cuts;
  counts().frames_cut += end.value - common.txid.value;
  seams_.log(LogLevel::kInfo, fmt::format("journal {}: truncated txids {} to {}, which were never "
                                          "committed: epoch {} continues after txid {}",
                                          options_.name, common.txid.value + 1, end.value,
                                          append.epoch.value, common.txid.value));
  recent_.forget();
  membership_.look();
  co_return std::nullopt;
}

Task<std::optional<StoreAnswer>> JournalCopy::store_behind_end(const AppendRequest& append,
                                                               std::vector<FramePtr> frames) {
  using Refused = std::optional<StoreAnswer>;
  if (Refused refused = objection_to(frames, append.epoch)) co_return refused;
  if (append.segment) co_return co_await store_segment(append);
  const RunOn where = may_block_loop(frames) ? RunOn::kInline : RunOn::kDiskThread;
  // Frames that the last reign left uncommitted may use the reserve: without them the next reign
  // cannot begin.
  const bool inherited =
      log_->end().epoch < append.epoch && frames.back()->header().last() > append.committed;
  const auto began = seams_.clock.now();
  auto stored = co_await log_->append(frames, where, inherited ? Space::kReserved : Space::kSpare);
  if (!stored) co_return Refused(refuse(stored.error()));
  note_stored(frames, began);
  co_return std::nullopt;
}

Task<std::optional<StoreAnswer>> JournalCopy::store_segment(const AppendRequest& append) {
  using Refused = std::optional<StoreAnswer>;
  if (append.segment->log != log_.shared()) co_return Refused(Mismatch{});  // its file is gone
  const TxId members = log_->committed_configuration().txid;
  auto stored = co_await log_->append_segment(*append.segment->file);
  if (!stored) co_return Refused(refuse(stored.error()));
  activity_.note_stored(append.segment->file->contents());
  schema_.note(*append.frames.front());
  recent_.forget();
  tell_committed(members);
  co_return std::nullopt;
}

// Why these frames may not stand behind the log's end.
std::optional<StoreAnswer> JournalCopy::objection_to(const std::vector<FramePtr>& frames,
                                                     Epoch epoch) const {
  const FrameHeader& first = frames.front()->header();
  const LogPosition end = log_->end();
  if (first.previous != end.digest || first.first() != end.txid.next()) return Mismatch{};
  if (const auto sound = check_frames(frames, end.epoch, epoch, log_->needs_segment()); !sound)
    return refuse(sound.error());
  // Protocol R40: the copy was made anew, and others have purged what is below its beginning.
  if (end.txid == log_->start().position.txid && images_.newest() < end.txid)
    return refuse(ErrorCode::kBusy,
                  fmt::format("it begins after txid {}, and an image comes first", end.txid.value));
  return std::nullopt;
}

// The loop answers the writer's signs of life, so it does not wait for a slow disk (protocol R74).
bool JournalCopy::may_block_loop(const std::vector<FramePtr>& frames) const {
  return quick_syncs_owed_ == 0 && total_bytes(frames) <= options_.inline_bytes_max;
}

void JournalCopy::note_stored(const std::vector<FramePtr>& frames, std::chrono::nanoseconds began) {
  constexpr std::chrono::milliseconds kSlowSync{25};
  constexpr unsigned kQuickSyncsInARow = 32;
  if (seams_.clock.now() - began >= kSlowSync)
    quick_syncs_owed_ = kQuickSyncsInARow;
  else if (quick_syncs_owed_ > 0)
    --quick_syncs_owed_;
  activity_.note_stored(frames, began);
  for (const FramePtr& frame : frames) schema_.note(*frame);
  recent_.keep(frames);
}

void JournalCopy::raise_committed(TxId committed) {
  if (committed <= log_->committed().txid) return;
  const TxId before = log_->committed().txid;
  const TxId members = log_->committed_configuration().txid;
  log_->commit_up_to(std::min(committed, log_->end().txid));
  if (log_->committed().txid != before) tell_committed(members);
}

// `members`: the txid of the committed configuration before.
void JournalCopy::tell_committed(TxId members) {
  if (log_->committed_configuration().txid != members) membership_.report();
  membership_.look();
  recent_.rise();
}

Error JournalCopy::removal() const {
  return refuse(ErrorCode::kRefused,
                fmt::format("it is no member any more, as of txid {}; ask it who the members are",
                            log_->configuration().txid.value))
      .error();
}

Task<StoreAnswer> JournalCopy::do_restart(Epoch epoch, Uuid writer, LogStart start) {
  if (auto refused = refusal(epoch, writer)) co_return StoreAnswer(*std::move(refused));
  if (const auto defect = start_defect(start))
    co_return StoreAnswer(refuse(
        ErrorCode::kDamaged,
        fmt::format("beginning anew after txid {}: {}", start.position.txid.value, *defect)));
  if (start.position.epoch > epoch)
    co_return StoreAnswer(
        refuse(ErrorCode::kDamaged,
               fmt::format("beginning anew after txid {} of epoch {}, ordered by epoch {}",
                           start.position.txid.value, start.position.epoch.value, epoch.value)));
  fence_.raise(epoch, writer);
  const Turns::Turn maintenance = co_await log_.maintenance().take();
  const Turns::Turn turn = co_await log_.turns().take();
  if (auto refused = refusal(epoch, writer)) co_return StoreAnswer(*std::move(refused));
  auto refused = co_await make_promise_durable(epoch, writer);
  if (refused) co_return StoreAnswer(*std::move(refused));
  const LogPosition to = start.position;
  if (log_->committed().txid >= to.txid)
    co_return StoreAnswer(
        refuse(ErrorCode::kRefused,
               fmt::format("beginning anew after txid {}: it is committed up to txid {}",
                           to.txid.value, log_->committed().txid.value)));
  if (to.txid <= log_->end().txid) {
    auto held = co_await log_->find(to.txid);
    if (!held && held.error().code() == ErrorCode::kDamaged) damage_.meet(to.txid);
    if (!held) co_return StoreAnswer(refuse(held.error()));
    // The frame is here, and it is committed: members purge committed frames only.
    if (*held && (*held)->digest == to.digest) {
      raise_committed(to.txid);
      co_return StoreAnswer(Stored{to});
    }
  }
  // Protocol R40.
  if (images_.newest() < to.txid) co_return StoreAnswer(NeedsImage{});
  auto restarted = co_await log_->restart(std::move(start));
  if (!restarted) co_return StoreAnswer(refuse(restarted.error()));
  ++counts().restarts;
  recent_.forget();
  membership_.look();
  recent_.rise();
  co_return StoreAnswer(Stored{to});
}

Task<StoreAnswer> JournalCopy::do_settle(Epoch epoch, Uuid writer, TxId upto,
                                         std::uint64_t generation) {
  const Turns::Turn turn = co_await log_.turns().take();
  if (auto refused = refusal(epoch, writer)) co_return StoreAnswer(*std::move(refused));
  if (generation != log_.generation())
    co_return StoreAnswer(
        refuse(ErrorCode::kRefused, "its log was opened again since the writer connected"));
  if (log_->promised() != epoch || log_->end().txid < upto || log_->committed().txid < upto)
    co_return StoreAnswer(
        refuse(ErrorCode::kRefused, fmt::format("it is committed up to txid {}, not {}",
                                                log_->committed().txid.value, upto.value)));
  if (!log_->tail_certain()) {
    auto settled = co_await log_->settle_tail();
    if (!settled) co_return StoreAnswer(refuse(settled.error()));
    ++counts().settled;
    seams_.log(LogLevel::kInfo,
               fmt::format("journal {}: nothing is missing any more up to txid {}; it votes again",
                           options_.name, upto.value));
  }
  auto reached = co_await log_->find(upto);
  LogPosition position = log_->end();
  if (reached && *reached) position = **reached;
  co_return StoreAnswer(Stored{position});
}

Task<Result<void>> JournalCopy::purge(Epoch epoch, Uuid writer, TxId upto) {
  const Turns::Turn maintenance = co_await log_.maintenance().take();
  if (auto refused = refusal(epoch, writer)) co_return fail(refused->error());
  if (upto.value == 0) {
    co_await log_->lend_reserve();
    co_return ok();
  }
  if (log_->is_full() && upto >= images_.newest())
    CO_TRY(co_await images_.keep_only_newest(log_->start().position.txid));
  // Protocol R40.
  CO_TRY(co_await images_.refresh());
  const TxId covered = images_.purge_limit(log_->start().position.txid);
  const TxId limit = std::min({upto, log_->committed().txid, covered});
  auto purged = co_await log_->purge(limit);
  if (!purged) co_return fail(purged.error());
  co_return ok();
}

kj::Promise<void> JournalCopy::when_committed_above(TxId txid) {
  if (log_->committed().txid > txid) return kj::READY_NOW;
  return recent_.when_risen();
}

Task<Result<void>> JournalCopy::close() {
  log_.begin_closing();
  const Turns::Turn turn = co_await log_.turns().take();
  if (!log_.failure()) co_await restored_.close();
  auto closed = co_await log_->close();
  recent_.rise();
  co_return closed;
}

void JournalCopy::check_invariants() const {
  CHECK(fence_.epoch() >= log_->promised(), fence_.epoch().value, log_->promised().value);
  // While a turn is taken the log is in the middle of a step.
  if (!log_.is_changing() && !log_.failure()) log_->check_invariants();
}

}  // namespace varve
