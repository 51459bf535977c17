// The processes of bench/service_cluster.py: a member of a key-value service, which is a Service
// with a RecordMap, or the process of the clients. bench/README.md lists their
// commands.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "varve/error.h"

namespace varve {

struct ServiceHostOptions {
  std::string journal;
  std::string tls;  // a directory that bench/service_cluster.py has filled; empty: no TLS
  std::uint64_t keys = 0;
  // Of a member. Without a directory the process has only clients.
  std::string directory;
  unsigned node_port = 0;
  unsigned client_port = 0;
  std::string backup;      // Options::backup
  bool short_log = false;  // each checkpoint purges the log
  bool has_timers = false;
  unsigned api_port = 0;  // of the HTTP interface; 0: none
  std::optional<std::uint32_t> io_threads;
};

Result<void> run_service_host(const ServiceHostOptions& options);

}  // namespace varve
