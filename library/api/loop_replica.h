// The class behind the public Replica: a core that follows and leads, a view for readers, and a
// thread for the user's functions. A Service holds this class, because it needs more than the
// public interface.
//
// Threads: as varve/replica.h says. The further functions are for any thread but the loop.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "base/real/real_io_threads.h"
#include "journal/node/peer_roles.h"
#include "journal/wire/replica_health.h"
#include "library/api/callback_thread.h"
#include "library/api/loop_engine.h"
#include "library/api/options.h"
#include "library/api/reader_groups.h"
#include "library/api/replica_start.h"
#include "library/http/api_requests.h"
#include "library/request_counts.h"
#include "library/state/published_view.h"
#include "varve/replica.h"

namespace varve {

struct NamedHealth {
  std::string replica;  // its name in the elections
  wire::ReplicaHealth health;
};

class LoopReplica final : public LoopEngine<Replica> {
 public:
  class NamedClient;  // see varve/named_client.h

  // As Replica::start(). `cancel` ends the start with kClosed.
  static Result<std::unique_ptr<LoopReplica>> start_with(Options options, ReplicaOptions roles,
                                                         StateMachine& machine, ServiceHooks host,
                                                         const std::stop_token& cancel = {});
  // Use start_with().
  LoopReplica(Options options, ReplicaOptions roles, StateMachine& machine);
  ~LoopReplica() noexcept override;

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
  Result<void> close() override;

  // As set_names(), with the names that may read the log.
  Result<void> set_roles(const PeerRoles& roles);
  // Where the requests of the program go, and those of the HTTP interface.
  ReplicaEntries entries() { return {machine(), queue(), inbox_, *watches_}; }
  // Precondition: the replica listens, or ServiceHooks::http is set. It outlives close().
  RealIoThreads& io_threads() { return *io_threads_; }
  // After close() these two return empty values.
  RequestCounts request_counts() const;
  NamedHealth health() const;

 private:
  Task<Result<kj::Own<EngineCore>>> open_replica(Seams seams, std::string image_path,
                                                 JournalUrl url);
  Task<Result<StartedReplica>> until_cancelled(Clock& clock);
  Result<View> view_in_reign(Epoch reign);
  Result<void> resign_in_reign(Epoch reign, const std::string& why);
  bool submit_in_reign(Epoch reign, Bytes transaction, Completion& done, bool may_wait);
  void shut_door();
  void call_standby(const Error& why, RoleEvents::Stopped stopped);
  template <typename T>
  Result<T> ask_to_lead(const char* function, bool here,
                        std::function<kj::Promise<Result<T>>(Caller)> question);
  void begin_views(std::chrono::milliseconds within) const;
  ReplicaOptions with_room(ReplicaOptions roles);

  // --- The loop's ---
  void pass_queries_on();
  void pump_leader_queue();
  Task<Result<Reign>> lead_here(Caller caller);
  kj::Promise<Result<ActiveReplica>> active_here() const;
  kj::Promise<Result<void>> transfer_here(const std::string& name, Caller caller);

  const ReplicaOptions roles_;
  ServiceHooks host_;
  std::stop_token cancel_;  // ends the start
  // These three are set by open_replica().
  std::string name_;  // in the elections
  std::string address_;
  unsigned port_ = 0;
  mutable PublishedView published_{!roles_.views_on_demand};
  mutable ReaderGroups readers_;
  QueryInbox inbox_{options().queue_bytes_max,
                    [this] { loop().post([this] { pass_queries_on(); }); }};
  // With `forward`, queue() feeds the forwarding, and this one the reigns.
  SubmitQueue leader_queue_{queue_options(options()),
                            [this] { loop().post([this] { pump_leader_queue(); }); }};
  std::shared_ptr<ReignDoor> door_;            // set by open_replica()
  std::unique_ptr<Watches> watches_;           // the same
  std::unique_ptr<RealIoThreads> io_threads_;  // the same; null: the replica has no port
  // The loop's; to be used where LoopEngine says that there is one.
  ServingReplica* replica_ = nullptr;
  Reign reign_{Epoch{0}};        // the loop's: the last one
  RoleEvents::Stopped stopped_;  // the callbacks' thread's; set while standby() runs
  CallbackThread callbacks_{"varve-roles"};
};

}  // namespace varve
