// Decides when this replica stands, by what its links say: protocol R33, S17. Several replicas
// that could lead take turns, so that mostly one of them stands.
//
// Threads: the event loop's.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/open/opened_journal.h"
#include "journal/wire/replica_links.h"
#include "library/roles/failover_log.h"
#include "library/roles/replica_core.h"

namespace varve {

struct ElectionOptions {
  std::string name;
  std::string address;         // for clients
  std::uint32_t priority = 0;  // the highest stands first
  // False: others elect. This replica only says how it is, and hears who leads.
  bool stands = true;
  bool listens = false;        // for submissions, at `address`
  bool logs_failovers = true;  // false: the node in this process does
  // Makes the links of Election::begin_reports(). Empty: no command reaches this replica there.
  std::function<kj::Own<ReplicaLinks>(const Journal&, ElectionCallbacks&)> report{};
  // The journal has no elections and no other replica. So this replica leads again after each term
  // that has failed (protocol R173).
  bool leads_alone = false;
};

// What the probes of the replicas' addresses for clients have found (protocol R163).
struct PortFindings {
  std::vector<Uuid> reached;  // from this replica
  std::vector<Uuid> unreached;
  bool is_own_closed = false;
};

class Election final : private ElectionCallbacks {
 public:
  // The core outlives it.
  Election(Seams seams, ReplicaCore& core, ElectionOptions options);
  ~Election() noexcept(false) override {}
  KJ_DISALLOW_COPY(Election);

  // Precondition: replicas meet at this journal.
  void begin(const OpenedJournal& journal);
  // Replaces begin() on a journal without elections. The replica then only reports to the commands
  // of an operator, and takes their orders. links() and the answers about others stay unusable.
  void begin_reports(const OpenedJournal& journal);
  // Tells the others, and the operator, that this replica has closed.
  kj::Promise<void> leave();
  ReplicaLinks& links() { return *links_; }
  const ReplicaLinks& links() const { return *links_; }
  Uuid id() const { return id_; }
  const std::string& address() const { return options_.address; }
  void note_ports(PortFindings found) { ports_ = std::move(found); }
  void count_clients_with(std::function<std::size_t()> count) { count_clients_ = std::move(count); }
  // `hang` says why this replica serves no more, although its loop runs (protocol R175).
  void look_for_hang_with(std::function<std::optional<Error>()> hang) { hang_ = std::move(hang); }

  // The core's role has changed.
  void on_active();
  void on_standby(const Error& why);

  // The replica that leads, as far as the nodes know.
  std::optional<wire::ReplicaInfo> active() const;
  std::vector<wire::ReplicaInfo> replicas() const { return links_->replicas(); }
  std::vector<wire::ReplicaInfo> others() const { return core_.others(); }

  // Why the journal or the clients would not take this replica as the next leader (protocol R92).
  // It stands all the same, as the last one: the reason may have gone by then.
  std::optional<Error> refusal() const;

  // That, or why this replica can neither commit nor follow: the journal is closed, or no majority
  // of the voters answers. These causes make no replica unfit, because they may hold for all.
  std::optional<Error> problem() const;

  // A majority of the voters says so now.
  bool sees_nobody_write() const { return links_->nobody_writes(); }
  std::vector<std::string> members_ahead_of(TxId txid) const {
    return links_->members_ahead_of(txid);
  }

  // Gives up the reign for the replica of that name, and waits until that one leads. Errors:
  // kNotActive: this replica does not lead; kNotFound, kRefused, kBusy: nothing has changed, or the
  // text says who leads instead. The replica of that name itself stands, if nobody leads.
  Task<Result<void>> transfer_to(std::string name, Caller caller = Caller::kOther);

 private:
  // ElectionCallbacks
  wire::ReplicaInfo self() const override;
  Task<wire::Answer> transfer(std::string to) override;
  Task<wire::Answer> obey(wire::ReplicaOrder order) override;

  Task<void> transfer_and_tell(std::string to, kj::Own<kj::PromiseFulfiller<wire::Answer>> done);
  Task<wire::Answer> carry_out(wire::ReplicaOrder order);
  Task<void> pass_reports_on();
  Task<void> run();
  Task<void> stand();
  Task<void> lead_again(std::chrono::nanoseconds pause);
  std::chrono::nanoseconds for_the_successor() const;
  bool is_successor() const;
  bool may_stand() const;
  void look();
  void look_for_pause();
  void look_for_refusal();
  wire::Readiness readiness() const;
  bool is_shut_off_from_clients() const;
  void look_for_heir();
  Task<void> hand_over(std::string heir);
  // How long this one waits for those that stand before it (protocol R71).
  std::chrono::nanoseconds turn() const;
  // The other standbys that could commit, and are not far behind.
  std::vector<wire::ReplicaInfo> rivals() const;
  Result<wire::ReplicaInfo> successor(const std::string& name, TxId applied) const;
  Task<Result<wire::ReplicaInfo>> await_successor(std::string name);

  Seams seams_;
  ReplicaCore& core_;
  const ElectionOptions options_;
  const Uuid id_;
  kj::Own<ReplicaLinks> links_;
  kj::Own<ReplicaLinks> reports_;               // at most one of these two is set
  std::function<std::size_t()> count_clients_;  // empty until it listens
  std::function<std::optional<Error>()> hang_ = [] { return std::optional<Error>(); };

  PortFindings ports_;
  unsigned orders_ = 0;  // of an operator, under way
  FailoverLog failovers_;
  std::uint64_t since_wall_us_;            // it has had its role
  std::chrono::nanoseconds active_at_{0};  // when its last reign began
  Epoch reign_;                            // the last one that it had
  Uuid successor_;                         // for whom it gives that up; nil: for nobody
  bool released_ = false;                  // it has done so

  // After an attempt that failed, and after a reign that ended by its own fault.
  std::chrono::nanoseconds retry_at_{0};
  std::chrono::nanoseconds retry_;
  std::chrono::nanoseconds penalty_until_{0};
  std::chrono::nanoseconds penalty_{0};
  bool could_not_commit_ = false;  // and no other replica has led since
  std::string said_;               // why the last attempt failed
  bool is_turned_away_ = false;    // the journal has refused that attempt, and nobody has led since

  bool was_refused_ = false;                  // at the last look
  std::chrono::nanoseconds hand_over_at_{0};  // at the earliest: protocol R94

  // The newest reign that was given up for somebody.
  Epoch given_up_;
  std::chrono::nanoseconds given_up_at_{0};
  Uuid given_to_;

  // An operator has paused the elections: protocol R51.
  std::uint64_t pause_id_ = 0;
  std::chrono::nanoseconds paused_until_{0};
  Tasks tasks_;  // destroyed first
};

// What the replica `name` logs when it was a candidate and has not become the leader.
std::string lost_election_line(const std::string& name, const Error& why);

}  // namespace varve
