// The embedded journal: one copy of the log in a local directory, and a configuration of one voter.
//
// The rules are those of the journal protocol, with one member. A promise is durable before its
// epoch is used. A reign begins with an EpochStart. A frame is committed when a majority of the
// voters, which is this disk, holds it durably. No other copy can ever be chosen, so all that is
// durable when the journal is opened is committed.
//
// Owns:    the directory, through its LocalLog.
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/log/local_log.h"
#include "journal/journal.h"
#include "journal/roll_policy.h"

namespace varve {

class LocalJournal final : public Journal {
 public:
  // Opens the journal in the directory `path`; formats it first when it does not exist or is empty
  // (its parent must exist). kRefused: the log there is a copy of a journal that lives elsewhere,
  // or a move to this directory that was not finished.
  static Task<Result<kj::Own<LocalJournal>>> open(Seams seams, std::string path,
                                                  LocalLogOptions options, RollPolicy roll);

  LocalJournal(Seams seams, kj::Own<LocalLog> log, RollPolicy roll, std::string configuration);
  ~LocalJournal() noexcept(false) override;

  Uuid namespace_id() const override { return log_->namespace_id(); }
  std::uint64_t lineage() const override { return log_->lineage(); }
  JournalStatus status() const override;
  std::vector<SegmentInfo> segments() const override { return log_->segments(); }
  LogPosition start() const override { return log_->start().position; }
  const std::string& configuration() const override { return configuration_; }

  kj::Promise<Result<kj::Own<JournalWriter>>> become_writer(WriterClaim claim) override;
  kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition after) override;
  Task<Result<void>> purge(TxId upto) override;
  bool is_full() override { return log_->is_full(); }
  kj::Promise<void> lend_reserve() override { return log_->lend_reserve(); }
  kj::Promise<Result<Outcome>> outcome(Ticket ticket) override;
  kj::Promise<Result<LogPosition>> newest_end() override {
    return Result<LogPosition>(log_->committed());
  }
  kj::Promise<Result<void>> close() override { return log_->close(); }

 private:
  Seams seams_;
  kj::Own<LocalLog> log_;
  RollPolicy roll_;
  std::string configuration_;
};

}  // namespace varve
