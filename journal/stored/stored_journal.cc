#include "journal/stored/stored_journal.h"

#include <fmt/format.h>

#include "base/check.h"
#include "base/result.h"
#include "journal/background_work.h"
#include "journal/outcome.h"
#include "journal/stored/stored_reader.h"

namespace varve {

Task<Result<kj::Own<StoredJournal>>> StoredJournal::open(kj::Own<StoredLog> log,
                                                         StoredWriterOptions options) {
  if (log->version().backup)
    co_return fail(ErrorCode::kRefused,
                   log->address() + " is a backup: make a journal of it with `varve restore`");
  const std::uint64_t budget = log->objects().store().traits().budget_bytes;
  if (budget != 0) options.segment_bytes = std::min(options.segment_bytes, budget / 32);
  auto journal = kj::heap<StoredJournal>(kj::mv(log), options);
  if (budget != 0 && !journal->log_->objects().has_archive()) {
    journal->checkpoint_bytes_max_ = budget / 16;
    CO_TRY(co_await journal->log_->images().list());  // they count against the budget
  }
  co_return kj::mv(journal);
}

// Includes the audit's problem, because the audit notices an unreachable archive even while no
// segment is due, and on a standby.
std::optional<BackgroundWork> StoredJournal::background() const {
  using Kind = BackgroundWork::Kind;
  const Kind kind = log_->version().archive.empty() ? Kind::kPacking : Kind::kArchive;
  if (writer_ == nullptr) return work_of(kind, true, false, {audit_.parts_problem()});
  return work_of(kind, true, writer_->has_packed(),
                 {writer_->packing().text(), writer_->trimming().text(), audit_.parts_problem()});
}

Task<Result<kj::Own<JournalWriter>>> StoredJournal::take_over(WriterClaim claim) {
  CHECK(writer_ == nullptr);
  CO_TRY(check_stored_home(*log_));
  // A command may lead in an unsafe store, because a move and a fence need a term (S27).
  if (!claim.is_command) CO_TRY(co_await log_->require_safe_stores());
  // A candidate audits the log before it claims an epoch (S24).
  CO_TRY(co_await audit_.audit_log());
  const Uuid id = log_->seams().random.uuid();
  if (claim.force) claim.silent.reset();
  if (claim.silent && *claim.silent < log_->tip().epoch)
    CO_TRY(co_await replace_lost_claim(log_->tip().epoch));
  const std::string record = encode_claim(id, claim.name);
  CO_ASSIGN_OR_RETURN(const Epoch epoch, co_await claim_epoch(record, claim.silent));
  log_->note_claim(epoch, record);
  const auto keeper = std::make_shared<StoredKeeper>(*log_, epoch);
  const bool holds_at_once = epoch.value == claim.released.value + 1;
  auto writer = kj::heap<StoredWriter>(*log_, audit_, keeper, options_, epoch, holds_at_once);
  CO_TRY(co_await writer->begin(std::move(claim), id));
  keeper_ = keeper;
  writer_ = writer.get();
  co_return kj::Own<JournalWriter>(writer.attach(kj::defer([this] { writer_ = nullptr; })));
}

// Claims the lowest free epoch above the log's. No epoch may be skipped, because a writer's fencing
// check reads only the epoch directly above its own (S2).
Task<Result<Epoch>> StoredJournal::claim_epoch(std::string record, std::optional<Epoch> silent) {
  for (Epoch epoch{log_->tip().epoch.value + 1};; ++epoch.value) {
    if (silent && epoch.value > silent->value + 1)
      co_return fail(ErrorCode::kBusy, fmt::format("{}: another replica has claimed epoch {}",
                                                   log_->address(), epoch.value - 1));
    const Result<void> claimed =
        co_await log_->objects().create(claim_object(epoch), as_bytes(record));
    if (claimed.has_value()) co_return epoch;
    if (claimed.error().code() != ErrorCode::kExists) co_return fail(claimed.error());
  }
}

// Recreates the claim of the log's epoch if the store has lost it. Elections take the current epoch
// from the claims, so without that claim every candidate would think that a rival had been quicker.
Task<Result<void>> StoredJournal::replace_lost_claim(Epoch epoch) {
  const std::string record = encode_claim(log_->version().store_id, "a claim that was lost");
  Result<void> created = co_await log_->objects().create(claim_object(epoch), as_bytes(record));
  co_return !created && created.error().code() == ErrorCode::kExists ? ok() : created;
}

// A writer reads only up to its own last commit. The log may already know a successor's frames,
// which must not reach this writer's state.
Task<Result<kj::Own<FrameReader>>> StoredJournal::read_behind_state(LogPosition after) {
  const LogPosition end = writer_ != nullptr ? writer_->committed() : log_->end();
  auto reader = co_await read_stored_after(*log_, after, end.txid);
  // A state has only committed frames, and the reader has searched for all of those (S19). So a
  // state that is ahead of the log proves that the store has lost commits (S24).
  if (!reader && reader.error().code() == ErrorCode::kNotFound && after.txid > log_->end().txid)
    co_return fail(
        journal_lost(fmt::format("{} ends at txid {}, and this replica has txid {}",
                                 log_->address(), log_->end().txid.value, after.txid.value)));
  co_return kj::mv(reader);
}

kj::Promise<Result<void>> StoredJournal::purge(TxId upto) {
  if (keeper_ == nullptr)
    return Result<void>(fail(ErrorCode::kNotActive, "only the writer purges the log"));
  return keeper_->purge(upto).attach(std::shared_ptr(keeper_));
}

Task<Result<Outcome>> StoredJournal::find_outcome(Ticket ticket) {
  if (const std::optional<Error>& lost = log_->lost()) co_return fail(*lost);
  if (ticket.txid > log_->end().txid) CO_TRY(co_await log_->catch_up());
  const ReadAfterTxid read = [this](TxId after) {
    return Result<kj::Own<FrameReader>>(read_stored(*log_, after, after.next()));
  };
  co_return co_await outcome_between(start().txid, log_->end(), read, ticket);
}

// Reads the commit in flight from the store, because a standby may already have shown that commit
// before the writer has the store's answer. Then makes a fencing check.
Task<Result<void>> StoredJournal::confirm_own_end() {
  const Epoch epoch = writer_->epoch();
  if (writer_->end().txid > log_->end().txid) CO_TRY(co_await log_->step(StoreRead::kFresh));
  co_return co_await log_->look(epoch);
}

// A writer knows the end of the log if its fencing check passes. Any other process has to list the
// tail and the segments (S19).
Task<Result<LogPosition>> StoredJournal::find_newest_end() {
  const bool leads = writer_ != nullptr;
  Task<Result<void>> asking = leads ? confirm_own_end() : log_->catch_up();
  const Result<void> known = co_await std::move(asking);
  if (known) co_return log_->end();
  const ErrorCode code = known.error().code();
  const bool passes = code == ErrorCode::kIo || code == ErrorCode::kFenced;
  co_return fail(known.error().with_code(passes ? ErrorCode::kBusy : code));
}

}  // namespace varve
