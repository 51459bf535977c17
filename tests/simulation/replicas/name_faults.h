// The name server of the replicas and the nodes. It becomes slow, or fails, or does not answer.
//
// Errors: a broken rule is thrown as a Violation.
#pragma once

#include <chrono>
#include <string>

#include "base/known_addresses.h"
#include "base/signal.h"
#include "base/task.h"
#include "tests/simulation/replicas/replica_stage.h"

namespace varve {

class NameFaults {
 public:
  // The stage outlives it. Precondition: no process runs yet.
  explicit NameFaults(const ReplicaStage& stage);
  ~NameFaults() noexcept {}
  KJ_DISALLOW_COPY(NameFaults);

  void break_server();
  // Look-ups that are under way get their answers too.
  void mend_server();
  // With a broken server, processes restart, the active replica and a node die, and another node
  // catches up. Nothing of that may wait for the server.
  void go_on_without_server();

 private:
  Task<Result<KnownAddresses::Addresses>> look_up(Clock& clock, std::string name);
  void restart_some();
  void fail_over_to_a_node_that_lags();

  const ReplicaStage& stage_;
  bool answers_ = true;
  std::chrono::nanoseconds delay_{0};
  Signal mended_;
};

}  // namespace varve
