// Journal nodes as real processes on loopback, for benchmarks and the demo.
#pragma once

#include <string>
#include <vector>

#include "bench/cluster/node_process.h"
#include "bench/cluster/process_usage.h"
#include "varve/error.h"

namespace varve {

class LocalCluster {
 public:
  static constexpr const char* kJournal = "rm";

  // Starts `nodes` daemons with directories node1, node2, ... below `directory`, and formats the
  // journal on them. The system chooses their ports.
  static Result<LocalCluster> start(const std::string& directory, unsigned nodes,
                                    std::uint64_t segment_bytes, unsigned prepared_segments = 3,
                                    const TlsFiles& tls = {},
                                    std::uint64_t disk_reserve_bytes = 64ull << 20);

  unsigned size() const { return static_cast<unsigned>(nodes_.size()); }
  NodeProcess& node(unsigned number) { return nodes_.at(number - 1); }  // 1 is the first
  std::string url() const;

  // Waits until the nodes have prepared their next segments and write nothing in the background.
  void wait_for_quiet_disks() const;
  std::vector<ProcessUsage> usage() const;
  Result<void> stop();

 private:
  std::vector<NodeProcess> nodes_;
};

}  // namespace varve
