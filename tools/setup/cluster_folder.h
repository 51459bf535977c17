// The folder that `varve cluster` keeps:
//
//   authorities.pem, authority.key
//   profile.toml, operator.pem, operator.key
//   HOST/journalnode.toml, node.pem, node.key, authorities.pem
//
// Durable: all files, when a function returns. Their mode is 0600.
// Errors:  a function that fails removes the files that it has made. None overwrites a file.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/host_port.h"
#include "varve/error.h"

namespace varve {

// The name in the operator's certificate.
inline constexpr char kOperatorName[] = "operator";

struct ClusterOrder {
  std::string directory = "cluster";
  std::vector<std::string> hosts;  // HOST or HOST:PORT
  std::string journal_name = "main";
  std::chrono::seconds valid_for = std::chrono::days(365);
  std::int64_t now_s = 0;
};

struct ClusterFiles {
  std::string journal;          // its address
  std::vector<HostPort> hosts;  // that the call was about
  std::vector<std::string> written;
  std::int64_t end_s = 0;  // of the new certificates
  std::vector<std::string> warnings;
};

// Hosts with loopback names run from the folder, each with its own ports. The configurations of
// other hosts are for /etc/varve. The directory must be missing or empty.
Result<ClusterFiles> init_cluster(const ClusterOrder& order);

// Writes the folders of further hosts. It changes no other file.
Result<ClusterFiles> add_cluster_hosts(const ClusterOrder& order);

// Makes new certificates for the old keys: of the named hosts or the operator, or else of all. An
// old certificate stays as node.pem.1, node.pem.2 and so on. After a failure some may be new.
Result<ClusterFiles> renew_certificates(const ClusterOrder& order);

}  // namespace varve
