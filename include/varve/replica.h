// One of several copies of a state, each in a process of its own. One of them is active and takes
// transactions; the others are standbys: they follow the log, hold the whole state ready, and
// answer reads.
//
//   varve::ReplicaOptions roles;
//   roles.active = [&](varve::Reign reign) { dispatcher.start(reign); };  // uses reign.submit()
//   roles.standby = [&](const varve::Error& why) { dispatcher.stop(); };
//   auto replica = varve::Replica::start(options, roles, state);  // returns as a standby
//
// On a quorum the replicas elect by themselves: another one leads some milliseconds after the
// active one's process dies, and a lease after its machine dies. In a store, and on
// shared:///DIR?elect=yes, both take a lease. Or the election is yours (ZooKeeper's, etcd's, an
// operator's): then call lead(). Two replicas that both lead harm nothing, for lead() fences the
// one before.
//
// Any number of replicas may follow. Only a file: journal belongs to one process at a time: its
// replica starts as a standby and may lead, and a second one is refused with kLocked.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "varve/engine.h"
#include "varve/find_result.h"
#include "varve/query.h"

namespace varve {

class ReignDoor;
class ReignHold;
class View;

// The time in which one replica is the active one. It ends at the latest when holds() has been
// false for one election timeout. A copy may outlive the replica.
class Reign {
 public:
  explicit Reign(Epoch epoch, std::shared_ptr<const ReignHold> hold = nullptr,
                 std::shared_ptr<ReignDoor> door = nullptr)
      : epoch_(epoch), hold_(std::move(hold)), door_(std::move(door)) {}

  // Higher than that of every reign before. Send it with each order to other machines, and let them
  // refuse an epoch below the highest one that they have seen.
  Epoch epoch() const { return epoch_; }

  // Ask before each effect on the outside world. While it is true, it is false at every other
  // replica. It begins to be true up to a third of a second after active() is called, and it is
  // false when this process has stood still, or has lost the majority of the journal nodes. The
  // answer is of the past when you read it: so let other machines check the epoch too. Without
  // journal nodes it begins later: see docs/operating/failover.md. Any thread; takes some
  // nanoseconds.
  bool holds() const;
  // Waits until holds() is true. kNotActive: the reign is over.
  Result<void> wait_until_it_holds() const;

  // For the leader's own work. As the three of Engine, but the transaction gets into the log in
  // this reign or never, so it stands before all that a later leader writes. It is never forwarded,
  // and has no order with what Replica::submit() forwards. view(AtLeast) waits for its effect.
  // Errors: also kNotActive: this reign is over, and so each later call fails too. When the replica
  // is destroyed, `done` is called at once, on the caller's thread.
  void submit(Bytes transaction, Engine::Completion done) const;
  std::future<Result<Committed>> submit(Bytes transaction) const;
  bool try_submit(Bytes transaction, Engine::Completion done) const;

  // These two work in active() even before start() has returned. They wait for "varve-loop", and
  // fail there with kInvalidArgument.
  //
  // The state with all that this replica has applied. kNotActive: this reign is over.
  Result<View> view() const;
  // As Replica::resign(). It does nothing when this reign is over.
  Result<void> resign(const std::string& why) const;

 private:
  Epoch epoch_;
  std::shared_ptr<const ReignHold> hold_;
  std::shared_ptr<ReignDoor> door_;
};

struct ReplicaOptions {
  // By which the other replicas know this one; empty: Options::writer_name, or the host's name.
  // Each replica needs its own. Without a writer_name the log has this name too.
  std::string name;
  // Where this replica's clients reach it: see Replica::active(). With `listen` it must lead there,
  // and empty means that host and port. Without `listen` Varve only hands it on.
  std::string address;
  enum class Elector : std::uint8_t {
    kLeases,  // the replicas. On file:, and on shared: without ?elect=yes, the caller elects.
    kCaller,  // you, by lead() and step_down()
  };
  Elector elector = Elector::kLeases;
  // When several replicas could lead, the one with the highest number stands first.
  std::uint32_t priority = 0;

  // Both are called by turns on a thread of the replica's own, and may block. They may call the
  // replica, also close(), but must not destroy it, nor throw. close() waits until they have
  // returned, unless it is called by one of them.

  // This replica leads: everything that was ever committed is applied, and it takes transactions.
  // If it works for the whole reign, it must write with Reign::submit(), and return when that fails
  // with kNotActive: standby() and the next reign wait for it.
  std::function<void(Reign)> active;
  // It does not lead any more: another one does, the journal or the state failed, or it was told to
  // step down or to close. `why` says which. Stop here every thread that submits for this reign:
  // the replica does not lead again before this function has returned, or has called lead().
  std::function<void(const Error& why)> standby;

  // --- Submissions from other processes: docs/programming/clients.md ---

  // host:port, where Client, `varve submit` and the other replicas hand in transactions; port 0:
  // any; empty: nowhere. With Options::tls both ends show a certificate, as at a journal node.
  std::string listen;
  // With certificates only these names may submit. The replicas that forward must be among them.
  std::vector<std::string> writers;
  // Without certificates it listens on loopback addresses only, and serves only its own user and
  // root, unless this is set.
  bool allow_insecure = false;
  // 4 .. 65,536. Each client and each replica takes one, and clients get three quarters. The start
  // raises the process's soft limit of open files for them; the hard limit may permit fewer. Child
  // processes inherit that limit, and descriptors can be too high for select(). To avoid that, set
  // this and EmbeddedNodeOptions::connections_max to at most 256.
  std::uint32_t connections_max = 16'384;

  // submit() works in every role: the transaction goes to the replica that leads, and again to the
  // next one. It takes effect once and in order, and view() shows it when its completion is called.
  // So it does not fail when a reign ends, and may take effect in a later one: a leader's own work
  // needs Reign::submit(). At most 64 transactions are under way, and the others wait. It needs
  // `listen`, at all replicas. The file of a Service turns it on when it has replica.listen.
  bool forward = false;
  // When a transaction has no answer for this long, it fails, and so do all behind it. Those that
  // were sent fail with kOutcomeUnknown, without a ticket.
  std::chrono::milliseconds forward_patience{60'000};  // 1 ms .. 24 h
  // The addresses of the replicas. Only shared: without ?elect=yes needs them, because the other
  // journals know them.
  std::vector<std::string> replicas;

  // --- The start ---

  // For this long start() tries again while a majority of the nodes, or the store, does not answer;
  // while the journal is not made yet; and while a move or a restore to it is not finished.
  // 0: one attempt, which takes up to Options::quorum_patience. milliseconds::max(): for ever.
  std::chrono::milliseconds start_patience{0};
  // start() formats a quorum when no node has a journal of that name that was used, and this
  // replica has never used a journal. All nodes must answer then, and name this program in
  // `admins`. Several replicas may do so at once.
  bool format_if_empty = false;

  // --- Queries: docs/programming/clients.md ---

  // With certificates only these names may query at `listen`. A name in `writers` alone may not.
  std::vector<std::string> readers;
  // They run StateMachine::query(), and start with the first query. 1 .. 256
  std::uint32_t query_threads = 4;
  // Of queries without an answer, from all clients. One more fails with kBusy. 1 .. 1,048,576
  std::uint32_t queries_max = 1024;
  // Of Reply::data. A larger answer fails with kTooLarge. At most 1 GiB.
  std::uint64_t answer_bytes_max = 4ull << 20;
  // A query that runs for longer fails with kRefused. Nothing interrupts it: it keeps its thread,
  // and close() waits for it.
  std::chrono::milliseconds query_time_max{10'000};  // 1 ms .. 24 h

  // True saves time and memory in a program that never calls view(): the replica keeps no current
  // view before the first call. That call waits for "varve-loop", and for a state that is loaded
  // anew. If the loop is busy for a second, the view may be 10 s old. Service::run_as_main() sets
  // it, unless it gets a `work`.
  bool views_on_demand = false;

  // Threads that serve the connections of `listen` and of the HTTP interface. They also call
  // validate() for the transactions of those connections. 0: "varve-loop" does that work.
  // Not set: half of the cores, but at most 8. On up to three cores only the HTTP interface gets a
  // thread. 0 .. 64
  std::optional<std::uint32_t> io_threads{};

  // For a Service that runs its node. When that node has lost its copy of the journal, the service
  // replaces the member, as `varve journal remove` and `add` would. That needs a majority of the
  // others. A volume that is only not mounted counts as lost. The service founds no journal.
  bool rejoin_if_empty = false;
  // A replica with a port keeps this much of the newest changes of its maps in memory, for readers
  // of changes (varve/changes.h). A reader that falls further behind starts over. 0: the replica
  // keeps none. At most 1 GiB.
  std::uint64_t changes_bytes_max = 32ull << 20;
};

// The state as of one transaction. It never changes. Copies of a View share it. What changes later
// takes memory of its own for as long as a View is held.
class View {
 public:
  // A std::shared_ptr whose * and -> throw std::logic_error when it is null.
  struct StatePointer : std::shared_ptr<const StateView> {
    const StateView& operator*() const { return *operator->(); }
    const StateView* operator->() const {
      if (get() == nullptr) detail::throw_logic_error("this varve::View has no state");
      return get();
    }
  };

  View() = default;
  View(TxId txid, std::shared_ptr<const StateView> state) : txid_(txid), state_{std::move(state)} {}

  TxId txid() const { return txid_; }
  // `State` is the class of what StateMachine::freeze() returns; another class throws
  // std::bad_cast. There is always a state, but at a replica that was started with
  // Options::skip_transaction and has not led yet.
  template <typename State>
  const State& as() const {
    return dynamic_cast<const State&>(*state_);
  }
  const StatePointer& state() const { return state_; }

 private:
  friend detail::StateFacts& facts_of_state_in(View& view) { return view.facts_of_state_; }
  friend detail::StateFacts facts_of_state_in(const View& view) { return view.facts_of_state_; }

  TxId txid_;
  StatePointer state_;
  detail::StateFacts facts_of_state_;
};

// The replica that leads.
struct ActiveReplica {
  std::string name;
  std::string address;  // ReplicaOptions::address
  Epoch epoch;          // of its reign
};

// All functions of Engine work at a standby too, but for these: checkpoint() fails with kNotActive,
// and so do submissions without ReplicaOptions::forward. status() says how far it is behind. After
// an exception out of apply() that no record in the log explains, a replica applies nothing more
// and does not lead: status().role is kFailed, and status().failure names the transaction. It goes
// on by itself when a record in the log says that the transaction is skipped. Replicas may close in
// any order: close() does not fail because another replica has taken over, or the nodes have gone.
// The completions say what became of the last transactions.
class Replica : public Engine {
 public:
  // Loads the newest image, applies the log behind it, and returns as a standby that follows.
  // Errors: those of Engine::open(). kDamaged: the log was purged, and there is no image at or
  // above its beginning. kIo: the journal does not answer yet, or `listen` cannot be bound. kBusy:
  // a move or a restore to the journal is not finished. See start_patience for both.
  static Result<std::unique_ptr<Replica>> start(Options options, ReplicaOptions roles,
                                                detail::SizedState machine);

  // Becomes the active replica, and fences the one before. The state stays: only what this replica
  // has not seen yet is applied. Returns when it takes transactions; active() is called then. At an
  // active replica it returns at once. After a reign of its own it first waits for standby().
  // Errors: kIo: no majority of the journal nodes; kFenced: another candidate was faster; kRefused:
  // the state is not fit to lead; kBusy: standby() has not returned 5 s after the last reign;
  // kInvalidArgument: the caller is one of the two functions, and a call of standby() waits for it.
  // The replica follows on then.
  virtual Result<Reign> lead() = 0;

  // Commits what was submitted before, and follows. At a standby it does nothing.
  // Errors: those that ended the reign meanwhile; it follows all the same.
  virtual Result<void> step_down() = 0;
  // The same for a program that was elected and cannot do its work. With leases this replica then
  // stands only when no other one can, for a second at first. That time doubles with each call.
  virtual Result<void> resign(const std::string& why) = 0;

  // Which replica leads, as the journal knows. kNotFound: none does now. On a directory without
  // ?elect=yes only the active replica itself can answer.
  virtual Result<ActiveReplica> active() const = 0;
  // Lets the replica of that name lead instead of this one, and returns when it does. What is
  // submitted meanwhile fails with kNotActive. Errors: kNotActive: this replica does not lead;
  // kNotFound, kRefused, kBusy: that one is not connected, is not fit, or is too far behind.
  virtual Result<void> transfer_to(const std::string& name) = 0;

  // The newest view, at once, on any thread. It shows each write whose completion this replica has
  // called. Other writes show after about a millisecond while views are asked for, and within a
  // tenth of a second after a quiet time. It cannot fail, so it also shows a
  // state that Varve has found to be wrong. view(AtLeast{}) is as quick, and refuses such a state.
  // For a program that calls it, a standby keeps the old state while it loads another image.
  // See also ReplicaOptions::views_on_demand.
  virtual View view() const = 0;
  // Waits for a view with that transaction. kBusy: there is none within the time, or the state of
  // this replica is known to be wrong; kClosed.
  virtual Result<View> view(AtLeast wanted) const = 0;
  // The same. Also kBusy: this replica is not fit to lead; kInvalidArgument: on "varve-loop".
  virtual Result<View> view(Latest wanted) const = 0;

  // Of ReplicaOptions::listen; 0: it does not listen. Any thread.
  virtual unsigned port() const = 0;

  // Lets StateMachine::query() answer here, in any role. Any thread. It copies `question`, and
  // never blocks. `done` is called on "varve-loop", or by the destructor. Errors: kRefused,
  // kTooLarge, kInvalidArgument: this query has failed alone. kBusy: there is no such view within
  // the time, too many queries are under way, or this replica is not fit. kClosed.
  virtual void query(Bytes question, Freshness wanted, QueryCompletion done) = 0;

  // Replaces ReplicaOptions::writers and readers. A peer that loses a right loses its connections.
  virtual Result<void> set_names(const std::vector<std::string>& writers,
                                 const std::vector<std::string>& readers) = 0;

  // As query(), for the Calls of the state machine (varve/calls.h), in the name of `caller`. A
  // standby needs ReplicaOptions::forward, and otherwise fails with kNotActive.
  virtual void call_leader(Bytes message, const std::string& caller, QueryCompletion done) = 0;

  // See varve/watch.h. With `seen` the first answer is one that differs from that.
  virtual QueryWatch watch_query(Bytes question, QueryCompletion on_answer,
                                 SeenAnswer seen = {}) = 0;
};

}  // namespace varve
