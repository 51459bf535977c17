// What stands behind RmStore.
//
// Owns:    the state, the engine that keeps it alive, and what is known of completed applications.
// Threads: any, but open() or start() before all others.
#pragma once

#include <functional>
#include <latch>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "library/rm/completed_applications.h"
#include "library/rm/rm_state.h"
#include "varve/rm_store.h"

namespace varve {

class RmStore::Core {
 public:
  using ReplicaStarter =
      std::function<Result<std::unique_ptr<Replica>>(Options, ReplicaOptions, StateMachine&)>;

  explicit Core(RmOptions options)
      : options_(std::move(options)), completed_(options_.completed_applications_max) {}

  Result<void> open(Options options, const EngineOpener& open_engine);
  Result<void> start(Options options, ReplicaOptions roles, const ReplicaStarter& start_replica);
  void submit(rm::Transaction transaction, Done done);

  std::shared_ptr<const RmView> view();
  std::optional<rm::Version> stored_version();
  Counts counts();
  const RmOptions& options() const { return options_; }
  Engine& engine() { return *engine_; }
  Replica& replica();
  bool is_loop_current() const { return std::this_thread::get_id() == loop_; }

 private:
  void use(std::unique_ptr<Engine> engine);
  void begin_reign();
  // Learns from the state which applications are completed.
  Result<void> count_completed();
  void refuse(Error why, Done done);
  void finish(const rm::Transaction& transaction, Result<Committed> result, const Done& done);
  // Takes note of what is durable and removes completed applications above the limit.
  void note(const rm::Transaction& transaction);
  void remove_surplus();
  void remove(const CompletedApplication& application);
  void notice(const Error& error);
  std::optional<Error> end() const;

  const RmOptions options_;
  LogSink log_;
  RmState state_;
  mutable std::mutex mutex_;  // guards the next three
  CompletedApplications completed_;
  std::optional<Error> end_;  // why the store takes nothing any more
  bool told_ = false;         // RmOptions::ended was called
  Engine* engine_ = nullptr;
  Replica* replica_ = nullptr;            // the same; null: it is another kind of engine
  std::latch started_{1};                 // replica_ may be used
  std::thread::id loop_;                  // the engine's thread
  std::unique_ptr<Engine> owned_engine_;  // destroyed first: its last completions use all of this
};

}  // namespace varve
