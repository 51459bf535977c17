// The process on each host of bench/hosts.py: a replica with an embedded journal node.
//
// It obeys these commands (see bench/cluster/replica_service.h), and prints figures as JSON:
//   format JOURNAL
//   follow JOURNAL        starts the replica
//   status                prints its role, and what it has acknowledged
//   read THREADS SECONDS  measures view(Latest{})
#pragma once

#include <string>

#include "varve/error.h"

namespace varve {

struct NetworkHostOptions {
  std::string name;
  std::string directory;  // its disk; the log is beside it
  std::string listen;     // host:port of its journal node, which asks for no certificates
  double rate = 0;        // transactions per second whenever it leads
  unsigned payload_bytes = 0;
};

Result<void> run_network_host(const NetworkHostOptions& options);

}  // namespace varve
