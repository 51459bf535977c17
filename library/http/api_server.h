// The HTTP interface of a Service: docs/reference/http.md. It has the thread "varve-http", so
// neither parsing nor a handshake delays a commit. Its connections have the certificates, the lists
// of names and the shares of the replica's other port.
//
// Threads: any but its own. It must outlive the replica.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "journal/node/peer_roles.h"
#include "library/http/api_requests.h"
#include "library/state/port_load.h"

namespace varve {

class ApiServer {
 public:
  struct Options {
    std::string listen;
    TlsFiles tls;
    std::uint32_t connections_max = 0;
    LogSink log;
    SharedWithHttp* shared = nullptr;  // must be set, and outlives the server
    bool has_timers = false;
    std::uint64_t answer_bytes_max = 0;
  };

  // Starts the thread. It does not listen before serve().
  static Result<std::unique_ptr<ApiServer>> start(Options options);
  ApiServer(Options options, std::unique_ptr<LoopThread> loop);
  ~ApiServer() noexcept;
  KJ_DISALLOW_COPY(ApiServer);

  // Returns the port. kIo: the address cannot be bound.
  Result<unsigned> serve(ReplicaEntries replica, const std::array<SchemaInfo, 3>& schemas,
                         PeerRoles roles);
  // A peer that loses a right loses its connections.
  void set_roles(PeerRoles roles);
  Result<void> reload_certificates();
  // In the text format of Prometheus.
  std::string metrics() const;
  // Closes the port and all connections.
  void stop();

 private:
  class Port;
  struct Counts {
    std::mutex mutex;
    std::map<std::pair<ApiRoute, unsigned>, std::uint64_t> responses;  // by route and status
    std::uint64_t refused_connections = 0;
  };

  const Options options_;
  mutable Counts counts_;
  const std::unique_ptr<LoopThread> loop_;
  std::unique_ptr<Port> port_;  // the loop's
};

}  // namespace varve
