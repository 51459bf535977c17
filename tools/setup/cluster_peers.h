// The commands of `varve cluster` that say which hosts and clients a cluster has.
#pragma once

#include <string>
#include <vector>

#include "tools/setup/cluster_folder.h"
#include "varve/error.h"

namespace varve {

// Hosts with loopback names run from the folder, each with its own ports. The configurations of
// other hosts are for /etc/varve. The directory must be missing or empty.
Result<ClusterFiles> init_cluster(const ClusterOrder& order);

// These three also change the lists of names in the hosts' configurations, and the journal's
// address there and in the profiles.
Result<ClusterFiles> add_cluster_hosts(const ClusterOrder& order);
// A client that exists keeps its certificate, and its own entries follow this order. A client below
// a domain may read the log only if the order says so. A warning names each entry that gives a
// client more.
Result<ClusterFiles> add_cluster_clients(const ClusterOrder& order);
// It revokes their certificates too, and deletes no folder.
Result<ClusterFiles> remove_from_cluster(const ClusterOrder& order);

// Changes one configuration, wherever it lies. The texts are as typed.
struct ConfigOrder {
  std::string file;
  std::vector<std::string> removed;
  std::vector<std::string> hosts;
  std::vector<std::string> readers;
  std::vector<std::string> writers;
  std::vector<std::string> log_readers;
};
struct EditedConfig {
  bool is_changed = false;
  std::vector<std::string> warnings;
};
Result<EditedConfig> edit_config(const ConfigOrder& order);

}  // namespace varve
