// One journal that a node serves, with the writer and the replicas that are connected to it.
//
// Owns:    the copy, and the work that keeps it whole.
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/signal.h"
#include "journal/lease_times.h"
#include "journal/node/append_session.h"
#include "journal/node/copy/journal_copy.h"
#include "journal/node/lag_watch.h"
#include "journal/node/lease/reign_history.h"
#include "journal/node/lease/replica_table.h"
#include "journal/node/lease/writer_lease.h"
#include "journal/node/upkeep/copy_registry.h"
#include "journal/node/upkeep/copy_repair.h"
#include "journal/node/upkeep/copy_scrub.h"
#include "journal/node/upkeep/image_keeper.h"

namespace varve {

class HostedJournal {
 public:
  // A connection of the writer of this epoch, for as long as this object lives. When the last one
  // ends, the writer may be dead.
  class Presence {
   public:
    Presence(HostedJournal& journal, Epoch epoch) : journal_(journal), epoch_(epoch) {
      journal_.present_.push_back(epoch);
      journal_.history_.connect(epoch);
      journal_.lease_.hear(epoch);
    }
    ~Presence() { journal_.note_end_of_connection(epoch_); }
    KJ_DISALLOW_COPY(Presence);

   private:
    HostedJournal& journal_;
    const Epoch epoch_;
  };
  // Makes a session one of the writer's, for as long as this object lives. A writer may have two
  // connections for a moment, and a fenced one stays connected until it learns of it.
  class Seat {
   public:
    Seat(HostedJournal& journal, AppendSession& session)
        : journal_(journal), session_(session), presence_(journal, session.writer().epoch) {
      journal_.note_writer(session.writer());
      journal_.sessions_.push_back(&session_);
    }
    ~Seat() { std::erase(journal_.sessions_, &session_); }
    KJ_DISALLOW_COPY(Seat);

   private:
    HostedJournal& journal_;
    AppendSession& session_;
    const Presence presence_;
  };

  HostedJournal(Seams seams, kj::Own<JournalCopy> copy, RepairOptions repair,
                ImageKeeperOptions images)
      : seams_(seams),
        copy_(kj::mv(copy)),
        backups_(kj::heap<CopyRegistry>(seams, copy_->directory())),
        images_(kj::heap<ImageKeeper>(seams, *copy_, *backups_, images)),
        repair_(kj::heap<CopyRepair>(seams, *copy_, repair)),
        scrub_(kj::heap<CopyScrub>(seams, *copy_, repair)),
        history_(seams.clock, [this](const std::string& line) { log_term(line); }),
        replicas_(seams.clock,
                  [this] {
                    if (images_.get() != nullptr) images_->hear_of_states(replicas_.all());
                    tell_news();
                  }),
        lease_(
            seams.clock, copy_->fence().value > 0, [this] { return promising_ > 0; },
            [this] { note_life(); }, [this] { return lease_time(); }) {}
  ~HostedJournal() noexcept(false) {}
  KJ_DISALLOW_COPY(HostedJournal);

  JournalCopy& copy() { return *copy_; }
  const JournalCopy& copy() const { return *copy_; }
  ImageKeeper& images() { return *images_; }
  CopyRegistry& backups() { return *backups_; }
  // A writer has connected, and `configuration` is the newest that it knows.
  void hear_of_members(const std::string& configuration);

  // The session of the writer that connected last; null: it has gone.
  AppendSession* writer() const { return sessions_.empty() ? nullptr : sessions_.back(); }
  // That of the promised epoch's writer; null: it is not connected.
  AppendSession* reigning_writer() const;

  // Whether a writer lives.
  // By the newest configuration in this copy.
  std::chrono::nanoseconds lease_time();
  WriterLease& lease() { return lease_; }
  ReplicaTable& replicas() { return replicas_; }
  // JournalCopy::promise(), and the candidate's lease.
  Task<JournalCopy::PromiseAnswer> promise(Epoch epoch, Uuid writer);
  // The writer of that epoch has given up its reign, and holds no more.
  void release(Epoch epoch);

  // What the replicas hear of: each change of a writer's life, of a promise, or of a replica's role
  // has a number.
  std::uint64_t news() const { return news_; }
  kj::Promise<void> when_changed() { return told_.wait(); }
  // The copy's state, and which writer lives.
  wire::CopyState state() const;
  wire::RollCall roll_call() const { return {state(), replicas_.all(), replicas_.gone()}; }
  // An operator's tool has asked for the replicas, and waits for their next tries (protocol R93).
  void ask_for_tries() { ++asked_for_tries_; }
  std::uint64_t asked_for_tries() const { return asked_for_tries_; }

  void hear_of_applied(TxId applied) {
    lag_.hear(applied, copy_->log()->end().txid, seams_.clock.now());
  }
  // With the connected writer.
  JournalCopyStatus status();

  // Ends repair and scrub, then closes the copy. Precondition: no session is left.
  Task<Result<void>> close();

 private:
  void note_writer(const wire::OpenAppend& writer);
  void log_term(const std::string& line);
  void note_end_of_connection(Epoch epoch);
  // lease_.lives() is another now.
  void note_life();
  bool is_present(Epoch epoch) const {
    return std::ranges::find(present_, epoch) != present_.end();
  }
  void tell_news() {
    ++news_;
    told_.raise();
  }

  Seams seams_;
  kj::Own<JournalCopy> copy_;
  kj::Own<CopyRegistry> backups_;
  kj::Own<ImageKeeper> images_;  // destroyed before the copy, as are the next two
  kj::Own<CopyRepair> repair_;
  kj::Own<CopyScrub> scrub_;
  std::vector<Epoch> present_;            // one entry for each connection of a writer
  std::vector<AppendSession*> sessions_;  // the one that connected last is the last
  unsigned promising_ = 0;                // promises that wait for the disk
  ReignHistory history_;
  std::string leaders_refusal_;  // see JournalCopyStatus
  LagWatch lag_{seams_.clock.now()};
  std::uint64_t asked_for_tries_ = 0;
  std::uint64_t news_ = 0;
  Signal told_;
  ReplicaTable replicas_;
  std::string configuration_;  // of which lease_time_ is
  std::chrono::nanoseconds lease_time_ = kLease;
  WriterLease lease_;  // destroyed first
};

}  // namespace varve
