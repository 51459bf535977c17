// For programs that start two replicas with their nodes: the arbiter, and what the nodes say.
//
// Threads: one without an event loop. Each call waits until it is done.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "bench/cluster/store_server.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

struct LocalArbiter {
  std::string address;                  // for Options::arbiter
  std::unique_ptr<StoreServer> server;  // null: the arbiter is a directory

  // `kind` is "zk" or "directory". Empty: ZooKeeper when it is installed. The files go to
  // `directory`. Errors and precondition: those of StoreServer::start().
  static Result<LocalArbiter> start(const std::string& kind, const std::string& directory);
};

// Waits until both nodes vote, one replica leads, the other one follows, and either may fail.
// Returns the ballot, which is not `other_than`. After `patience` it says what is missing.
Result<Uuid> wait_for_two_copies(const std::string& journal, std::chrono::seconds patience,
                                 Uuid other_than = {});

// Waits until a node has the record that makes it the sole voter.
Result<void> wait_for_one_copy(const std::string& journal, std::chrono::seconds patience);

}  // namespace varve
