// One of the demo's resource managers, as the process sees it that starts it, kills it, and starts
// it again. It keeps its place in the network, and its disk, unless that is erased.
//
// Threads: the one that starts it; the process dies with that thread.
#pragma once

#include <string>
#include <utility>

#include "bench/cluster/cuttable_network.h"
#include "bench/cluster/replica_child.h"
#include "bench/demo/demo_options.h"
#include "varve/error.h"

namespace varve {

class ReplicaHost {
 public:
  // The network outlives it. Null: the journal is on a store.
  ReplicaHost(DemoReplicaOptions options, CuttableNetwork* network)
      : options_(std::move(options)),
        network_(network),
        process_(options_.name, options_.directory + ".log") {}

  const std::string& name() const { return options_.name; }
  std::size_t number() const { return options_.number; }

  // Returns when its journal node listens.
  Result<void> start();
  // Sends a command (see replica_life.h), and waits until it is done.
  Result<void> order(const std::string& command) { return process_.order(command); }
  // Ends it in peace.
  Result<void> stop() { return process_.stop(); }

  void kill() { process_.kill(); }
  void pause() { process_.pause(); }
  void go_on() { process_.go_on(); }
  // Precondition: it is killed.
  Result<void> erase_disk();

 private:
  DemoReplicaOptions options_;
  CuttableNetwork* network_;
  ReplicaChild process_;
};

}  // namespace varve
