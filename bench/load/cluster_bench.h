// `varve bench cluster`: measures how fast transactions become durable on a quorum of real
// daemons on loopback, also while one of them fails.
#pragma once

#include <cstdint>
#include <string>

#include "varve/error.h"

namespace varve {

struct ClusterBench {
  std::string directory;  // a new one; its parent must exist
  unsigned nodes = 3;
  std::uint64_t payload_bytes = 256;
  bool distinct = false;  // each transaction begins with its number; else all are the same
  std::uint64_t inflight = 64;
  double seconds = 5;
  double warmup_seconds = 0.5;
  double rate = 0;  // transactions per second, open loop; 0: closed loop with `inflight` under way
  std::string fault = "none";
  unsigned followers = 0;
  std::uint64_t catch_up_bytes = 0;  // written while the last node is down; 0: none
  std::uint64_t segment_bytes = 0;   // 0: one segment has room for the whole run
  unsigned prepared_segments = 1;
  std::uint64_t purge_bytes = 0;  // between checkpoints, which purge all they can; 0: none
  bool turns = false;             // see load_turns.h
  bool json = false;
  std::string tls;  // one PEM file with certificate and key; empty: no TLS
  std::string arbiter;  // of two nodes: "zk" or "directory"; empty: none
};

Result<void> run_cluster_bench(const ClusterBench& bench);

}  // namespace varve
