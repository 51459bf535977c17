#include "bench/cluster/local_cluster.h"

#include <fmt/format.h>

#include "base/result.h"
#include "bench/cluster/journal_chores.h"

namespace varve {

Result<LocalCluster> LocalCluster::start(const std::string& directory, unsigned nodes,
                                         std::uint64_t segment_bytes, unsigned prepared_segments,
                                         const TlsFiles& tls, std::uint64_t disk_reserve_bytes) {
  LocalCluster cluster;
  for (unsigned number = 1; number <= nodes; ++number) {
    NodeProcessOptions options;
    options.directory = fmt::format("{}/node{}", directory, number);
    options.log = options.directory + ".log";
    options.segment_bytes = segment_bytes;
    options.prepared_segments = prepared_segments;
    options.disk_reserve_bytes = disk_reserve_bytes;
    options.tls = tls;
    ASSIGN_OR_RETURN(NodeProcess process, NodeProcess::start(std::move(options)));
    cluster.nodes_.push_back(std::move(process));
  }
  TRY(format_journal(cluster.url(), tls));
  return cluster;
}

std::string LocalCluster::url() const {
  std::vector<std::string> nodes;
  for (const NodeProcess& node : nodes_) nodes.push_back(node.address());
  return address_of(kJournal, nodes);
}

std::vector<ProcessUsage> LocalCluster::usage() const {
  std::vector<ProcessUsage> usage;
  for (const NodeProcess& node : nodes_)
    usage.push_back(node.running() ? usage_of(node.pid()) : ProcessUsage{});
  return usage;
}

void LocalCluster::wait_for_quiet_disks() const {
  std::vector<pid_t> pids;
  for (const NodeProcess& node : nodes_)
    if (node.running()) pids.push_back(node.pid());
  varve::wait_for_quiet_disks(pids);
}

Result<void> LocalCluster::stop() {
  for (NodeProcess& node : nodes_) TRY(node.stop());
  return ok();
}

}  // namespace varve
