// A replica's connections to all members of its journal, and what they say together: whether
// somebody writes, and which replicas there are.
//
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/signal.h"
#include "base/tasks.h"
#include "editlog/format/control.h"
#include "journal/journal.h"
#include "journal/journal_identity.h"
#include "journal/lease_setting.h"
#include "journal/lease_times.h"
#include "journal/quorum/election/election_link.h"
#include "journal/quorum/election/voter_probes.h"
#include "journal/wire/newest_members.h"

namespace varve {

class ElectionLinks final : public ReplicaLinks {
 public:
  // `addresses`: of some members, which name the others. The voice outlives the links.
  // `arbiter` may be null.
  ElectionLinks(Seams seams, JournalIdentity journal, std::vector<std::string> addresses,
                ElectionCallbacks& voice, std::shared_ptr<Arbiter> arbiter = nullptr);
  ~ElectionLinks() noexcept(false) override {}
  KJ_DISALLOW_COPY(ElectionLinks);

  // Tells all members at once how this replica is. They hear it every tenth of a second anyway.
  void tell() override;
  // Resolves when a member has said something.
  kj::Promise<void> when_changed() override { return news_.wait(); }

  // A majority of the voters has said just now that it takes no writer for alive (protocol R33).
  // One voter of a pair is enough when the other says nothing, and the ballot may be won (R58).
  bool nobody_writes() const override;
  std::optional<Error> outage() const override;
  // The addresses of the members that have said just now that more than `txid` is committed.
  std::vector<std::string> members_ahead_of(TxId txid) const override;
  std::vector<std::string> nodes() const override;
  // The highest epoch that a member has promised.
  Epoch promised() const;
  // The newest configuration that a member has told.
  const Configuration& configuration() const { return members_; }
  // All replicas that are connected to a member, with what they said last.
  std::vector<wire::ReplicaInfo> replicas() const override;
  std::optional<std::vector<wire::ReplicaInfo>> away() const override;
  ElectionPause pause() const override {
    return {members_.paused_at.value, members_.pause_seconds};
  }
  void complete(WriterClaim& claim) const override { claim.probes = &probes_; }
  void describe(wire::ReplicaInfo& self) const override;
  std::optional<Error> refusal() const override;
  void report(Status& status) const override;
  bool could_commit(const wire::ReplicaInfo& replica) const override {
    return reaches_majority(replica.reach, replica.arbiter, members_);
  }
  void set_replaceable(bool replaceable) override { probes_.set_replaceable(replaceable); }
  // Null when no member has that address.
  ElectionLink* find(const std::string& address);
  const std::shared_ptr<Arbiter>& arbiter() const { return arbiter_; }

  std::chrono::nanoseconds round_trip() const override {
    return bounded_round_trip(probes_.reach());
  }
  std::chrono::nanoseconds lease() const override { return lease_of(members_); }
  std::string_view meeting_place() const override { return "the journal nodes"; }

 private:
  // The age of the oldest report that is still current.
  std::chrono::nanoseconds just_now() const {
    return report_interval(lease()) + std::chrono::milliseconds(100);
  }
  // The last tries at all voters.
  struct Tries {
    wire::Readiness::AsWriter verdict = wire::Readiness::AsWriter::kPending;
    std::vector<wire::Readiness::Voter> taking;
    std::vector<WriterTry> failed;
  };

  void add_link(const std::string& address);
  Tries tries() const;
  WriterTry try_at(const Member& voter, const ElectionLink& link) const;
  const wire::CopyState* said_just_now(Uuid disk) const;
  NewestMembers newest_members() const;
  Task<void> pass_on_arbiter();
  void on_news();
  void follow_members();

  Seams seams_;
  const JournalIdentity journal_;
  ElectionCallbacks& callbacks_;
  const std::shared_ptr<Arbiter> arbiter_;
  std::string encoded_members_;  // the newest configuration that a node reports now
  Configuration members_;        // the same, decoded
  NewestMembers committed_;      // the newest one that a node has ever reported as committed
  std::vector<kj::Own<ElectionLink>> links_;
  mutable VoterProbes probes_{seams_.clock, *this};  // the writer changes it
  Signal news_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
