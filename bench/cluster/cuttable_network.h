// The network between the demo's replicas. All connections to their journal nodes go through this
// process, which can cut off one replica from the others.
//
// Owns:    the thread that carries the bytes.
// Threads: any but that one.
#pragma once

#include <kj/memory.h>
#include <sys/types.h>

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "base/loop/loop_thread.h"
#include "varve/error.h"

namespace varve {

class CuttableNetwork {
 public:
  static Result<std::unique_ptr<CuttableNetwork>> start(std::size_t replicas);
  ~CuttableNetwork();
  CuttableNetwork(const CuttableNetwork&) = delete;

  // Where others reach the node of this replica (from 0), in whatever process it is.
  std::string address(std::size_t replica) const;
  // This process has the node now, which listens at that port of 127.0.0.1.
  void set_node(std::size_t replica, pid_t process, unsigned port);

  // Nothing passes between this replica and the others until rejoin(). As with a broken cable no
  // connection ends, and what was sent arrives later.
  void cut_off(std::size_t replica);
  void rejoin();

 private:
  class Proxies;

  CuttableNetwork() = default;

  std::vector<unsigned> ports_;
  std::unique_ptr<LoopThread> loop_;
  kj::Own<Proxies> proxies_;  // the loop's
};

}  // namespace varve
