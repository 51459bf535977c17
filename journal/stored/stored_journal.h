// A journal in a passive store: ZooKeeper, HDFS, S3, or a program's own
// (docs/internals/store-protocol.md). The class implements Journal on top of a StoredLog, which has
// what this process knows of the log. become_writer() audits the store, claims the next epoch, and
// starts a StoredWriter, which fences the old writer and then commits one object at a time. The
// writer's StoredKeeper packs these objects into segments, and purges old segments.
//
// Owns:    the log. The journal must outlive its writer and its readers, and has one writer at a
//          time.
// Threads: the event loop's.
#pragma once

#include <memory>

#include "journal/journal.h"
#include "journal/stored/stored_audit.h"
#include "journal/stored/stored_keeper.h"
#include "journal/stored/stored_log.h"
#include "journal/stored/stored_writer.h"

namespace varve {

class StoredJournal final : public Journal {
 public:
  // kRefused: the log is a backup.
  static Task<Result<kj::Own<StoredJournal>>> open(kj::Own<StoredLog> log,
                                                   StoredWriterOptions options);
  StoredJournal(kj::Own<StoredLog> log, StoredWriterOptions options)
      : log_(kj::mv(log)), audit_(*log_), options_(options) {}

  StoredLog& log() { return *log_; }
  StoredAudit& audit() { return audit_; }
  const StoredWriter* writer() const { return writer_; }  // null: the journal has no writer now

  Uuid namespace_id() const override { return log_->version().namespace_id; }
  std::uint64_t lineage() const override { return log_->version().lineage; }
  JournalStatus status() const override { return log_->status(); }
  std::vector<SegmentInfo> segments() const override { return log_->segments(); }
  LogPosition start() const override { return log_->start().position; }
  const std::string& configuration() const override { return log_->configuration(); }
  std::uint64_t checkpoint_bytes_max() const override { return checkpoint_bytes_max_; }
  std::optional<BackgroundWork> background() const override;
  std::optional<std::vector<std::string>> store_problems() const override {
    return log_->store_problems();
  }
  bool is_store_checked() const override { return log_->is_store_checked(); }

  // Without force, fails with kBusy if a rival has claimed the epoch above claim.silent.
  kj::Promise<Result<kj::Own<JournalWriter>>> become_writer(WriterClaim claim) override {
    return take_over(std::move(claim));
  }
  kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition after) override {
    return read_behind_state(after);
  }
  kj::Promise<Result<void>> purge(TxId upto) override;
  bool is_full() override { return writer_ != nullptr && writer_->is_full(); }
  kj::Promise<Result<Outcome>> outcome(Ticket ticket) override { return find_outcome(ticket); }
  kj::Promise<Result<LogPosition>> newest_end() override { return find_newest_end(); }
  kj::Promise<Result<void>> close() override { return Result<void>(); }

 private:
  Task<Result<kj::Own<JournalWriter>>> take_over(WriterClaim claim);
  Task<Result<Epoch>> claim_epoch(std::string record, std::optional<Epoch> silent);
  Task<Result<void>> replace_lost_claim(Epoch epoch);
  Task<Result<kj::Own<FrameReader>>> read_behind_state(LogPosition after);
  Task<Result<Outcome>> find_outcome(Ticket ticket);
  Task<Result<void>> confirm_own_end();
  Task<Result<LogPosition>> find_newest_end();

  kj::Own<StoredLog> log_;
  StoredAudit audit_;
  const StoredWriterOptions options_;
  std::uint64_t checkpoint_bytes_max_ = 0;
  std::shared_ptr<StoredKeeper> keeper_;  // of the last writer
  const StoredWriter* writer_ = nullptr;
};

}  // namespace varve
