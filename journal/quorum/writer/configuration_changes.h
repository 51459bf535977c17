// Changes the configuration of a quorum, one record at a time (protocol R30), and makes a learner a
// voter when it has caught up (R31). It also frames the records of a pair (R59 to R62).
//
// Owns:    the turn of who changes them, and the round of the learner that catches up.
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "editlog/format/control.h"
#include "journal/journal_identity.h"
#include "journal/quorum/writer/quorum_members.h"
#include "journal/wire/wire.h"

namespace varve {

// What a change of the members needs of the writer.
class ConfigurationLog {
 public:
  virtual ~ConfigurationLog() noexcept(false) {}

  virtual const JournalIdentity& journal() const = 0;
  virtual Epoch epoch() const = 0;
  virtual LogPosition committed() const = 0;
  // Why the reign is over; nullopt: it goes on.
  virtual const std::optional<Error>& over() const = 0;
  // On Clock::since_boot(): no older writer may act any more.
  virtual std::chrono::nanoseconds older_holds_until() const = 0;
  // Appends `next` as a record. It counts from the moment that it is framed, and is committed by
  // its own majority; then the task resolves. An `alone_since` of kTxidMax means this record.
  virtual Task<Result<void>> frame_configuration(Configuration next) = 0;

  virtual bool has_arbiter() const = 0;
  // A new ballot for the voters of that pair, which the arbiter has confirmed; nil: there is none.
  virtual Task<Uuid> make_ballot(Configuration pair) = 0;
  // Fewer members than before are a majority.
  virtual void count_again() = 0;
  virtual void end_reign(Error error) = 0;
};

class ConfigurationChanges {
 public:
  // Both outlive it.
  ConfigurationChanges(Seams seams, QuorumMembers& members, ConfigurationLog& log)
      : seams_(seams), members_(members), log_(log) {}
  ~ConfigurationChanges() noexcept(false) {}

  // Resolves when the record is committed. kBusy: another change is not committed yet; kRefused,
  // kExists, kNotFound: nothing was changed.
  Task<Result<void>> change(wire::ChangeRequest request);
  // To be called when a member has acknowledged more, and now and then.
  void promote_if_caught_up();

  // A record could be framed now (R30, R37).
  bool may_change() const;
  // The records of a pair. True: it is committed. False: it does not fit any more, or not yet.
  Task<bool> go_alone();
  Task<bool> let_both_win();
  Task<bool> add_ballot(std::vector<Uuid> voters, Uuid ballot);
  Task<bool> drop_ballot();

 private:
  // A learner's round of catching up.
  struct Round {
    Uuid disk;
    TxId target;  // committed when the round began
    std::chrono::nanoseconds began{0};
  };

  Task<Result<void>> frame_next(Configuration next);
  bool older_writers_hold() const;
  bool last_change_is_committed() const;
  std::optional<Error> objection(const Configuration& next, bool force) const;
  Result<Configuration> apply(const wire::ChangeRequest& request) const;
  bool awaits_partner() const;
  Task<void> promote(Uuid disk);
  Task<Result<void>> make_way_for(Configuration next, bool force);
  Task<Result<void>> drop_ballot_in_turn();
  Task<bool> frame(Configuration next);

  Seams seams_;
  QuorumMembers& members_;
  ConfigurationLog& log_;
  Turns turns_;
  std::optional<Round> round_;
  bool promoting_ = false;
  // A partner that fails again soon after its return must wait (R60).
  std::optional<std::chrono::nanoseconds> promoted_at_;
  std::chrono::nanoseconds relapse_wait_{0};
  std::chrono::nanoseconds no_partner_until_{0};
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
