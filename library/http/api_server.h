// The HTTP interface of a Service: docs/reference/http.md. It has the thread "varve-http", so
// neither parsing nor a handshake delays a commit. Its connections have the certificates, the lists
// of names and the shares of the replica's other port.
//
// Threads: any but its own. It must outlive the replica.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "journal/node/peer_roles.h"
#include "library/http/api_requests.h"

namespace varve {

class ApiServer {
 public:
  struct Options {
    std::string listen;
    TlsFiles tls;
    std::uint32_t connections_max = 0;
    LogSink log;
  };

  // Starts the thread. It does not listen before serve().
  static Result<std::unique_ptr<ApiServer>> start(Options options);
  ApiServer(Options options, std::unique_ptr<LoopThread> loop);
  ~ApiServer() noexcept;
  KJ_DISALLOW_COPY(ApiServer);

  // Returns the port. kIo: the address cannot be bound.
  Result<unsigned> serve(ApiReplica replica, const std::array<SchemaInfo, 3>& schemas,
                         PeerRoles roles);
  // A peer that loses a right loses its connections.
  void set_roles(PeerRoles roles);
  Result<void> reload_certificates();
  // Closes the port and all connections.
  void stop();

 private:
  class Port;

  const Options options_;
  const std::unique_ptr<LoopThread> loop_;
  std::unique_ptr<Port> port_;  // the loop's
};

}  // namespace varve
