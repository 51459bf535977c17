// The journal nodes of a demo on a quorum. In each life of the resource manager one node is
// killed, and started again later.
//
// Invariant: at most one node is down.
#pragma once

#include <cstdint>
#include <random>
#include <string>

#include "bench/cluster/local_cluster.h"
#include "bench/demo/demo_options.h"
#include "varve/error.h"

namespace varve {

class DyingNodes {
 public:
  // Starts three nodes with directories below `directory`.
  static Result<DyingNodes> start(const std::string& directory, const DemoOptions& options);

  std::string url() const { return cluster_.url(); }
  std::uint64_t kills() const { return kills_; }

  // Plans to kill one node when between `from` and `upto` transactions are acknowledged, and to
  // start it again at most `stretch` transactions later. By then the resource manager may have
  // been killed, and have recovered without the node.
  Result<void> plan(std::uint64_t from, std::uint64_t upto, std::uint64_t stretch);
  // Kills or starts a node when the plan says so.
  Result<void> step(std::uint64_t acknowledged);
  // Starts the node that is down.
  Result<void> revive();
  Result<void> stop() { return cluster_.stop(); }

 private:
  DyingNodes(LocalCluster cluster, std::uint64_t seed)
      : cluster_(std::move(cluster)), random_(seed) {}

  LocalCluster cluster_;
  std::mt19937_64 random_;
  unsigned down_ = 0;  // number of the node; 0: none
  bool planned_ = false;
  std::uint64_t dies_at_ = 0;
  std::uint64_t back_at_ = 0;
  std::uint64_t kills_ = 0;
};

}  // namespace varve
