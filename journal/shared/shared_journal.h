// The journal in a directory that several machines share: one POSIX file system, one writer at a
// time, no journal nodes.
//
// docs/internals/shared-protocol.md says why only one writer's transactions are ever acknowledged,
// and what a reader may take for committed. docs/operating/shared-directory.md says what the file
// system must do.
//
// Owns:    the handles on the directory, and our own reign when there is one.
// Threads: the event loop's.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "journal/journal.h"
#include "journal/local/local_journal.h"
#include "journal/shared/shared_directory.h"
#include "journal/shared/shared_end.h"
#include "journal/shared/shared_history.h"
#include "journal/shared/shared_reign.h"
#include "journal/shared/shared_view.h"

namespace varve {

class SharedJournal final : public Journal {
 public:
  // Opens the journal in the directory `path`; makes it when it does not exist (its parent must).
  // Changes no epoch's log. kRefused: it does not exist, and the mount is unfit.
  static Task<Result<kj::Own<SharedJournal>>> open(Seams seams, std::string path,
                                                   LocalLogOptions options, RollPolicy roll);

  SharedJournal(Seams seams, kj::Own<SharedDirectory> shared, LocalLogOptions options,
                RollPolicy roll, SharedView view)
      : seams_(seams),
        shared_(kj::mv(shared)),
        options_(options),
        roll_(roll),
        view_(std::move(view)) {}
  ~SharedJournal() noexcept(false) override;

  Uuid namespace_id() const override { return shared_->namespace_id(); }
  std::uint64_t lineage() const override { return shared_->lineage(); }
  JournalStatus status() const override;
  std::vector<SegmentInfo> segments() const override;
  LogPosition start() const override;
  const std::string& configuration() const override { return view_.configuration.bytes; }
  // As of the open. nullopt: it is not on NFS, so nothing was checked.
  std::optional<std::vector<std::string>> store_problems() const override {
    return mount_problems_;
  }

  kj::Promise<Result<kj::Own<JournalWriter>>> become_writer(WriterClaim claim) override;
  Task<Result<kj::Own<FrameReader>>> read_after(LogPosition after) override;
  // kRefused: not the writer.
  Task<Result<void>> purge(TxId upto) override;
  bool is_full() override { return reign_ && !reign_->over() && reign_->log().is_full(); }
  kj::Promise<void> lend_reserve() override {
    if (!is_full()) return kj::READY_NOW;
    return reign_->log().lend_reserve();
  }
  Task<Result<Outcome>> outcome(Ticket ticket) override;
  Task<Result<LogPosition>> newest_end() override;
  Task<Result<void>> close() override;
  Task<Result<void>> refresh() override;

  // From now on a purge goes no further than `limit` says.
  using PurgeLimit = std::function<Task<Result<TxId>>()>;
  void limit_purges(PurgeLimit limit) { purge_limit_ = std::move(limit); }

 private:
  void judge_mount(const MountEntry& mount);
  Task<Result<void>> remove_up_to(TxId upto);
  Task<void> tidy();
  Task<Result<LogPosition>> committed_now();

  Seams seams_;
  kj::Own<SharedDirectory> shared_;
  const LocalLogOptions options_;
  const RollPolicy roll_;
  PurgeLimit purge_limit_;
  std::optional<std::vector<std::string>> mount_problems_;
  SharedEnd end_{*shared_};
  SharedView view_;                     // as of the open or the last refresh
  std::shared_ptr<SharedReign> reign_;  // ours, over or not
  std::vector<SharedSegment> older_;    // of older epochs, when there is a reign
  Turns removing_;                      // of what removes files
  Tasks purges_;                        // go on when their caller has gone
  Tasks tasks_;                         // destroyed first
};

}  // namespace varve
