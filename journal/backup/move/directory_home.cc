// A journal leaves a directory of one process. The directory's lock keeps all writers away. The
// directory then gets the same last frames as the new home, and no writer starts there any more.
// When the move fails after that, the next run finds these frames and finishes with them.
#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "base/result.h"
#include "journal/backup/copy/acknowledged_log.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/backup/move/old_home.h"
#include "journal/cursor.h"
#include "journal/directory_member.h"
#include "journal/kinds/journal_kind.h"
#include "journal/log_membership.h"

namespace varve {
namespace {

class DirectorySource final : public JournalSource {
 public:
  explicit DirectorySource(kj::Own<LocalLog> log) : log_(kj::mv(log)) {}
  ~DirectorySource() noexcept(false) override {}

  Uuid namespace_id() const override { return log_->namespace_id(); }
  std::uint64_t lineage() const override { return log_->lineage(); }
  const LogStart& start() const override { return log_->start(); }
  LogPosition end() const override { return log_->end(); }
  TxId highest_txid() const override { return log_->end().txid; }
  Epoch highest_epoch() const override { return std::max(log_->promised(), log_->end().epoch); }
  kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition after) override {
    return read_local_log(*log_, after);
  }
  std::optional<Error> lost() const override { return log_->failure(); }
  LocalLog* log() override { return log_.get(); }

 private:
  kj::Own<LocalLog> log_;
};

Error has_left(const LocalLog& log) {
  return {ErrorCode::kRefused, fmt::format("the journal has left this directory: it lives {}",
                                           home_text(log.configuration().bytes))};
}

class DirectoryHome final : public OldHome {
 public:
  DirectoryHome(const Move& move, kj::Own<JournalSource> source)
      : move_(move), source_(kj::mv(source)), log_(*source_->log()) {}

  JournalSource& source() override { return *source_; }

  Result<std::optional<MoveEnd>> end_of_earlier_run(const JournalTarget& target) override {
    if (names_own_disk(log_)) return std::nullopt;
    // Shared directories have no addresses, so only the disk tells one from another.
    if (kind_of(move_.to).traits().has_files && !names_all(log_, target.members()))
      return fail(has_left(log_));
    return MoveEnd{before_move_frames(), log_.end()};
  }

  Task<Result<LogPosition>> fence(const JournalTarget& target) override {
    if (!names_all(log_, target.members())) co_return log_.end();
    CO_ASSIGN_OR_RETURN(const std::optional<LogPosition> end,
                        co_await log_.find(before_move_frames()));
    if (end) co_return *end;
    co_return fail(
        ErrorCode::kRefused,
        "the source names the destination's disks, and does not end as a move leaves it");
  }

  Task<Result<std::vector<FramePtr>>> leave_for(JournalTarget& target, LogPosition copied,
                                                MoveTerm term) override {
    if (copied.txid < log_.end().txid)
      co_return co_await frames_between(*source_, copied, log_.end().txid);
    CO_ASSIGN_OR_RETURN(const std::vector<FramePtr> last,
                        co_await make_move_frames(move_, *source_, target, term));
    CHECK(last.front()->header().previous == log_.end().digest, log_.end().txid.value);
    CHECK(term.epoch > log_.promised(), term.epoch.value, log_.promised().value);
    CO_TRY(co_await log_.note_removed(true));
    CO_TRY(co_await log_.promise(term.epoch, term.writer));
    CO_TRY(co_await log_.append(last));
    log_.set_committed(log_.end());
    co_return last;
  }

  Task<Result<void>> close() override { co_return co_await log_.close(); }

 private:
  TxId before_move_frames() const { return TxId{log_.end().txid.value - kMoveFrames}; }

  const Move& move_;
  kj::Own<JournalSource> source_;
  LocalLog& log_;
};

}  // namespace

Task<Result<kj::Own<JournalSource>>> open_directory_source(Seams seams, std::string path,
                                                           LocalLogOptions options) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> directory, co_await seams.disk.open_directory(path));
  CO_ASSIGN_OR_RETURN(const bool formatted, co_await LocalLog::is_formatted(*directory));
  if (!formatted) co_return fail(ErrorCode::kNotFound, fmt::format("{} holds no journal", path));
  CO_ASSIGN_OR_RETURN(kj::Own<LocalLog> log,
                      co_await LocalLog::open(seams, kj::mv(directory), options));
  // One copy: what is durable here is the history.
  log->set_committed(log->end());
  co_return kj::Own<JournalSource>(kj::heap<DirectorySource>(kj::mv(log)));
}

Task<Result<kj::Own<OldHome>>> open_directory_home(const Move& move,
                                                   std::vector<std::string> members) {
  CO_ASSIGN_OR_RETURN(kj::Own<JournalSource> source,
                      co_await open_directory_source(move.seams, move.from.path, move.options.log));
  const LocalLog& log = *source->log();
  const bool at_home = names_own_disk(log);
  if (!at_home && !log.removed())
    co_return fail(ErrorCode::kRefused,
                   "the source is a copy of a journal that lives elsewhere, not the journal "
                   "itself: move that one");
  if (const auto lacks = shortfall_of(log, move.from.path); lacks && at_home)
    co_return fail(ErrorCode::kRefused, lacks->within("nothing was moved").text());
  if (is_closed(log.configuration().bytes)) co_return fail(closed_journal(move.from.path));
  if (!at_home && !lives_at(log, members)) co_return fail(has_left(log));
  co_return kj::Own<OldHome>(kj::heap<DirectoryHome>(move, kj::mv(source)));
}

}  // namespace varve
