// The class behind the public Engine and Replica: the thread "varve-loop" with a ServingReplica on
// it, the ways onto that thread, a view for readers, and a thread for the user's functions. A
// Service holds this class, because it needs more than the public interface.
//
// loop_replica.cc has the start and the end. engine.cc and replica.cc have the functions of the
// public headers with those names.
//
// Threads:   as varve/replica.h says. The further functions are for any thread but the loop.
// Invariant: the loop lives as long as this object, and close() ends only the ServingReplica. So a
//            submission after the close gets its completion on the loop too.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/loop/loop_thread.h"
#include "base/loop/real_io_threads.h"
#include "journal/node/peer_roles.h"
#include "journal/wire/replica_health.h"
#include "library/api/loop_pulse.h"
#include "library/http/api_requests.h"
#include "library/replica/callback_thread.h"
#include "library/replica/options.h"
#include "library/replica/reader_groups.h"
#include "library/replica/replica_start.h"
#include "library/server/request_counts.h"
#include "library/state/published_view.h"
#include "library/state/submit/call_waits.h"
#include "varve/replica.h"

namespace varve {

class BackupThread;

struct NamedHealth {
  std::string replica;  // its name in the elections
  wire::ReplicaHealth health;
  std::string awaited_contact;  // see PortProbes
};

class LoopReplica final : public Replica {
 public:
  class NamedClient;  // see varve/named_client.h

  // As Replica::start(). `cancel` ends the start with kClosed.
  static Result<std::unique_ptr<LoopReplica>> start_with(Options options, ReplicaOptions roles,
                                                         StateMachine& machine, ServiceHooks host,
                                                         const std::stop_token& cancel = {});
  // Use start_with().
  LoopReplica(Options options, ReplicaOptions roles, StateMachine& machine);
  ~LoopReplica() noexcept override;

  // Engine
  void submit(Bytes transaction, Completion done) override;
  std::future<Result<Committed>> submit(Bytes transaction) override;
  bool try_submit(Bytes transaction, Completion done) override;
  void submit(const SubmissionId& id, Bytes transaction, Completion done) override;
  std::future<Result<Committed>> submit(const SubmissionId& id, Bytes transaction) override;
  Result<Outcome> outcome(const Ticket& ticket) const override;
  void inspect(const std::function<void()>& read) override;
  Result<TxId> checkpoint() override;
  Status status() const override;
  Result<ClientId> new_client() const override;
  Result<void> reload_certificates() override;
  Result<void> close() override;
  Result<void> finalize_upgrade() override;
  Result<void> advance_test_clock(std::chrono::milliseconds by) override;

  // Replica
  Result<Reign> lead() override;
  Result<void> step_down() override;
  Result<void> resign(const std::string& why) override;
  Result<ActiveReplica> active() const override;
  Result<void> transfer_to(const std::string& name) override;
  Result<void> set_names(const std::vector<std::string>& writers,
                         const std::vector<std::string>& readers) override;
  View view() const override;
  Result<View> view(AtLeast wanted) const override;
  Result<View> view(Latest wanted) const override;
  unsigned port() const override { return port_; }
  void query(Bytes question, Freshness wanted, QueryCompletion done) override;
  void call_leader(Bytes message, const std::string& caller, QueryCompletion done) override;
  QueryWatch watch_query(Bytes question, QueryCompletion on_answer, SeenAnswer seen) override;

  // As set_names(), with the names that may read the log.
  Result<void> set_roles(const PeerRoles& roles);
  // Where the requests of the program go, and those of the HTTP interface.
  ReplicaEntries entries() { return {machine_, queue_, inbox_, *watches_}; }
  // Precondition: the replica listens, or ServiceHooks::http is set. It outlives close().
  RealIoThreads& io_threads() { return *io_threads_; }
  // After close() these two return empty values.
  RequestCounts request_counts() const;
  NamedHealth health() const;
  // What does not run now; empty: all does. Does not wait. One thread calls it once a second.
  // `has_advanced`: apply() has begun or ended since the last call.
  std::string look_for_hang(bool has_advanced);
  // For a process that ends while close() still waits: see StateRescue::keep_unchecked(). Waits for
  // a last image, and otherwise for a moment only. kBusy: the loop has not answered.
  Result<void> keep_state_before_exit();
  // True while the replica writes a last image, or saves a state that the journal has lost.
  bool writes_image() const { return *last_images_ > 0; }

 private:
  // Starts the threads, and the replica on the loop.
  Result<void> start(const std::string& image_path, const JournalUrl& url);

  // Runs `question` on the loop, and waits for its answer. `function` names the caller in an error.
  // Errors: kInvalidArgument on the loop itself; kClosed before the start and after the close.
  template <typename T>
  Result<T> ask(const char* function, std::function<kj::Promise<Result<T>>()> question) const;
  template <typename T>
  Result<T> ask_to_lead(const char* function, bool here,
                        std::function<kj::Promise<Result<T>>(Caller)> question);
  // Runs `function` on the loop soon, unless the replica is closed by then.
  void tell(std::function<void()> function) const {
    loop_->post([this, function = std::move(function)] {
      if (has_core()) function();
    });
  }
  // Fails on the loop, because `function` would wait for itself there.
  Result<void> check_not_on_loop(const char* function) const;

  // The one way of the program's own transactions. False: the queue is full, and `may_wait` is not
  // set.
  bool admit(SubmitQueue& queue, Submission submission, Completion& done, bool may_wait);
  // For a `submit` that calls its argument later. On the loop nobody may wait for the future.
  std::future<Result<Committed>> future_of(const std::function<void(Completion)>& submit);

  // The calls of a Reign, through door_.
  Result<View> view_in_reign(Epoch reign);
  Result<void> resign_in_reign(Epoch reign, const std::string& why);
  bool submit_in_reign(Epoch reign, Bytes transaction, Completion& done, bool may_wait);

  void call_standby(const Error& why, RoleEvents::Stopped stopped);
  void begin_views(std::chrono::milliseconds within) const;

  // --- Only on the loop ---
  // True from the end of the start to the end of the close.
  bool has_core() const { return replica_.get() != nullptr; }
  ReplicaCore& core() const { return replica_->core(); }  // precondition: has_core()
  Task<Result<void>> open_replica(std::string image_path, JournalUrl url);
  Task<Result<StartedReplica>> until_cancelled(Clock& clock);
  Task<Result<void>> close_replica();
  void note_beat();
  void note_kept(Result<void> kept);
  void pump();
  void pump_leader_queue();
  void pass_queries_on();
  Status status_here() const;
  Status::Backup backup_status() const;
  // False: the journal is not in memory.
  bool move_wall_clock(std::chrono::milliseconds by);
  Task<Result<View>> view_in_reign_here(Epoch reign);
  Task<Result<Reign>> lead_here(Caller caller);
  kj::Promise<Result<ActiveReplica>> active_here() const;
  kj::Promise<Result<void>> transfer_here(const std::string& name, Caller caller);

  const Options options_;
  const ReplicaOptions roles_;
  StateMachine& machine_;
  ServiceHooks host_;
  std::stop_token cancel_;  // ends the start

  // The start sets these, and they never change afterwards.
  std::string name_;     // in the elections
  std::string address_;  // for clients
  unsigned port_ = 0;    // of ReplicaOptions::listen; 0: it does not listen
  std::shared_ptr<ReignDoor> door_;
  std::unique_ptr<Watches> watches_;
  std::unique_ptr<RealIoThreads> io_threads_;  // null: the replica has no port
  std::unique_ptr<BackupThread> backup_;       // null without Options::backup
  std::jthread watchdog_;                      // reports an apply() that hangs

  // Other threads put their requests here, and wake the loop. With `forward`, queue_ feeds the
  // forwarding, and leader_queue_ feeds this replica's own terms. Otherwise leader_queue_ is idle.
  SubmitQueue queue_{queue_options(options_), [this] { loop_->post([this] { pump(); }); }};
  SubmitQueue leader_queue_{queue_options(options_),
                            [this] { loop_->post([this] { pump_leader_queue(); }); }};
  QueryInbox inbox_{options_.queue_bytes_max,
                    [this] { loop_->post([this] { pass_queries_on(); }); }};
  mutable PublishedView published_{!roles_.views_on_demand};
  mutable ReaderGroups readers_;

  mutable std::mutex closing_;          // held by the caller that closes
  std::optional<Result<void>> closed_;  // the result of the first close(); under closing_

  // The start sets these, and then only look_for_hang() uses the pulses.
  std::optional<LoopPulse> pulse_;
  std::vector<LoopPulse> io_pulses_;
  std::shared_ptr<const std::atomic<int>> last_images_;
  std::mutex looking_;
  std::string hang_;                  // at the last beat; under looking_, like the next one
  std::optional<Result<void>> kept_;  // whether a stop has left the state where a start finds it

  // Only on the loop.
  mutable kj::Own<ServingReplica> replica_;  // see has_core()
  mutable Tasks questions_;                  // of ask(); the close cancels them
  Status last_status_;                       // as of the close
  Reign reign_{Epoch{0}};                    // the last term of this replica

  RoleEvents::Stopped stopped_;  // only on the callbacks' thread; set while standby() runs
  CallbackThread callbacks_{"varve-roles"};
  std::unique_ptr<LoopThread> loop_;  // the destructor ends it first
};

template <typename T>
Result<T> LoopReplica::ask(const char* function,
                           std::function<kj::Promise<Result<T>>()> question) const {
  if (auto allowed = check_not_on_loop(function); !allowed) return fail(allowed.error());
  const CallWaits::Wait wait = CallWaits::begin();
  return loop_->ask<T>(
      [this, question = std::move(question)]() -> kj::Promise<Result<T>> {
        if (!has_core()) return Result<T>(fail(ErrorCode::kClosed, "the engine is closed"));
        return question();
      },
      &questions_);
}

}  // namespace varve
