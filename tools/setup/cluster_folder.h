// The folder that `varve cluster` keeps:
//
//   authorities.pem, authority.key
//   authority.change       while the authority changes: the new key, its certificate, the old one
//   profile.toml, operator.pem, operator.key
//   HOST/journalnode.toml, node.pem, node.key, authorities.pem
//   CLIENT/profile.toml, client.pem, client.key, authorities.pem
//   NAME/removed           this host or client belongs to the cluster no more
//
// Durable: all files, when a function returns. A new one has mode 0600, and a replaced one keeps
//          its owner, group and mode.
// Errors:  a function that fails removes the files that it has made. It replaces files only when
//          all are written.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/host_port.h"
#include "tools/setup/host_config.h"
#include "varve/error.h"

namespace varve {

// The name in the operator's certificate.
inline constexpr char kOperatorName[] = "operator";
inline constexpr char kConfigFile[] = "journalnode.toml";

// All trust both authorities; the new one signs; all trust only the new one.
enum class AuthorityStage : std::uint8_t { kTrust, kSign, kFinish };

struct ClusterOrder {
  std::string directory = "cluster";
  std::vector<std::string> hosts;  // HOST or HOST:PORT, or names of clients
  std::string journal_name = "main";
  std::chrono::seconds valid_for = std::chrono::days(365);
  std::int64_t now_s = 0;
  std::string program;  // that runs a host's node; empty: journalnode
  bool may_read = false;
  bool may_write = false;
  AuthorityStage stage = AuthorityStage::kTrust;
};

struct ClusterFiles {
  std::string journal;               // its address
  std::vector<HostPort> hosts;       // that the call was about
  std::vector<std::string> clients;  // the same
  std::vector<HostPort> others;      // whose configurations need `change`
  PeerChange change;
  std::vector<std::string> written;
  std::int64_t end_s = 0;  // of the new certificates; 0: there are none
  std::vector<std::string> warnings;
};

// Hosts with loopback names run from the folder, each with its own ports. The configurations of
// other hosts are for /etc/varve. The directory must be missing or empty.
Result<ClusterFiles> init_cluster(const ClusterOrder& order);

// These three also change the lists of names in the hosts' configurations, and the journal's
// address there and in the profiles.
Result<ClusterFiles> add_cluster_hosts(const ClusterOrder& order);
// A client that exists keeps its certificate, and gets just the rights of this order.
Result<ClusterFiles> add_cluster_clients(const ClusterOrder& order);
// It deletes no folder.
Result<ClusterFiles> remove_from_cluster(const ClusterOrder& order);

// Makes new certificates for the old keys: of the named hosts, clients or the operator, or else of
// all. An old certificate stays as node.pem.1, node.pem.2 and so on.
Result<ClusterFiles> renew_certificates(const ClusterOrder& order);

// One stage of the change to a new authority. kRefused: the stage before it is not done.
Result<ClusterFiles> change_authority(const ClusterOrder& order);

// Changes one configuration, wherever it lies. The texts are as typed. False: it was so already.
struct ConfigOrder {
  std::string file;
  std::vector<std::string> removed;
  std::vector<std::string> hosts;
  std::vector<std::string> readers;
  std::vector<std::string> writers;
};
Result<bool> edit_config(const ConfigOrder& order);

}  // namespace varve
