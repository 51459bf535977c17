// A journal leaves a quorum or a store. The move becomes the writer there, and commits a record
// that names the new home. No resource manager writes behind that record (R47, S20). Only the new
// home gets the last frames.
#include <fmt/format.h>

#include "base/check.h"
#include "base/result.h"
#include "journal/admin/rights_check.h"
#include "journal/backup/move/old_home.h"
#include "journal/directory_member.h"
#include "journal/kinds/journal_kind.h"
#include "journal/stored/stored_journal.h"
#include "journal/view/stored_view.h"

namespace varve {
namespace {

class LeavingStore final : public StoredSource {
 public:
  explicit LeavingStore(const std::shared_ptr<StoredJournal>& journal)
      : StoredSource({journal, &journal->log()}), journal_(*journal) {}

  Task<Result<void>> reign(ReignFor reign) {
    WriterClaim claim;
    claim.name = std::move(reign.name);
    claim.host = std::move(reign.host);
    claim.is_command = true;
    CO_ASSIGN_OR_RETURN(writer_, co_await journal_.become_writer(std::move(claim)));
    take_snapshot();
    co_return ok();
  }
  kj::Promise<Result<void>> record_departure(std::string address) override {
    return leave(std::move(address));
  }

 private:
  // The record is committed only if no other writer has come, and none can come behind it.
  Task<Result<void>> leave(std::string address) {
    Configuration left = configuration();
    if (gone_to(left) == address) co_return ok();
    left.txid = writer_->end().txid.next();
    left.members.push_back({journal_.log().seams().random.uuid(), address, MemberRole::kLearner});
    const auto record = co_await writer_->append_control(FrameKind::kConfiguration, encode(left));
    if (!record) co_return fail(record.error().within("closing the source"));
    take_snapshot();
    co_return co_await writer_->close();
  }

  StoredJournal& journal_;
  kj::Own<JournalWriter> writer_;
};

// Only reads the store, and refuses a journal that cannot move to `departure`.
Task<Result<kj::Own<JournalSource>>> look_at_store(const Move& move, std::string departure) {
  CO_ASSIGN_OR_RETURN(const auto log, co_await open_to_view(move.seams, place_to_view(move.from)));
  kj::Own<JournalSource> source = kj::heap<StoredSource>(log);
  if (log->version().backup)
    co_return fail(ErrorCode::kRefused, log->address() + " is a backup: use `varve restore`");
  if (gone_to(source->configuration()) != departure) CO_TRY(check_stored_home(*log));
  co_return kj::mv(source);
}

// Becomes the writer of the store, unless the journal has gone to `departure` already.
Task<Result<kj::Own<JournalSource>>> take_store(const Move& move, std::string departure,
                                                ReignFor reign) {
  const StoredPlace place{.store = move.from.store, .archive = move.from.archive};
  CO_ASSIGN_OR_RETURN(auto log, co_await StoredLog::open_to_write(move.seams, place, std::nullopt));
  const StoredWriterOptions options;
  CO_ASSIGN_OR_RETURN(auto journal, co_await StoredJournal::open(kj::mv(log), options));
  auto source = kj::heap<LeavingStore>(shared_from(kj::mv(journal)));
  if (gone_to(source->configuration()) != departure) {
    const Result<void> reigns = co_await source->reign(std::move(reign));
    if (!reigns) co_return fail(reigns.error().within("fencing the source"));
    move.watcher.step(fenced_text(*source));
  }
  co_return kj::Own<JournalSource>(kj::mv(source));
}

class RemoteHome final : public OldHome {
 public:
  RemoteHome(const Move& move, std::string departure)
      : move_(move), departure_(std::move(departure)) {}

  Task<Result<void>> open() {
    if (has_nodes()) {
      const std::chrono::nanoseconds timeout = move_.options.quorum.candidacy.node_patience;
      CO_TRY(co_await check_right_to_read(move_.seams, move_.from, timeout));
      CO_TRY(co_await check_right_to_write(move_.seams, move_.from, timeout));
    }
    auto opening = has_nodes() ? open_quorum(std::nullopt) : look_at_store(move_, departure_);
    CO_ASSIGN_OR_RETURN(seen_, co_await kj::mv(opening));
    co_return ok();
  }

  JournalSource& source() override { return taken_.get() != nullptr ? *taken_ : *seen_; }

  Result<std::optional<MoveEnd>> end_of_earlier_run(const JournalTarget& /*target*/) override {
    const TxId end = seen_->highest_txid();
    return MoveEnd{end, {TxId{end.value + kMoveFrames}, seen_->end().epoch, {}}};
  }

  Task<Result<LogPosition>> fence(const JournalTarget& /*target*/) override {
    const ReignFor reign{move_.options.writer_name, move_.options.host};
    auto taking = has_nodes() ? open_quorum(reign) : take_store(move_, departure_, reign);
    CO_ASSIGN_OR_RETURN(taken_, co_await kj::mv(taking));
    co_return taken_->end();
  }

  Task<Result<std::vector<FramePtr>>> leave_for(JournalTarget& target, LogPosition copied,
                                                MoveTerm term) override {
    CO_TRY(co_await taken_->record_departure(departure_));
    const TxId end = taken_->end().txid;
    CHECK(end >= copied.txid, end.value, copied.txid.value);
    CO_TRY(co_await fill_target(move_, *taken_, target, copied, end));
    co_return co_await make_move_frames(move_, *taken_, target, term);
  }

  Task<Result<void>> close() override { co_return ok(); }

 private:
  bool has_nodes() const { return kind_of(move_.from).traits().has_nodes; }

  Task<Result<kj::Own<JournalSource>>> open_quorum(std::optional<ReignFor> reign) {
    QuorumOptions options = move_.options.quorum;
    options.candidacy.moves_to = departure_;
    JournalUrl url = move_.from;
    if (seen_.get() != nullptr) url.namespace_id = seen_->namespace_id();
    return open_quorum_source(move_.seams, std::move(url), std::move(options), std::move(reign),
                              move_.watcher);
  }

  const Move& move_;
  const std::string departure_;
  kj::Own<JournalSource> seen_;   // as a reader sees it
  kj::Own<JournalSource> taken_;  // null before fence()
};

}  // namespace

Task<Result<kj::Own<OldHome>>> open_remote_home(const Move& move, std::string departure) {
  auto home = kj::heap<RemoteHome>(move, std::move(departure));
  CO_TRY(co_await home->open());
  co_return kj::Own<OldHome>(kj::mv(home));
}

}  // namespace varve
