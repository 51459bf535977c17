// The HTTP interface of a Service: docs/reference/http.md. It runs on the threads of the replica's
// other port, and has the same certificates, lists of names and shares. A large body is parsed or
// printed on a thread "varve-json-", so that it delays no commit and no other connection.
//
// Threads: any but those of the replica. The replica outlives this object.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include "base/http/page_hosts.h"
#include "base/loop/real_io_threads.h"
#include "journal/node/peer_roles.h"
#include "library/http/api_requests.h"
#include "library/port/port_load.h"

namespace varve {

class ApiServer {
 public:
  struct Options {
    std::string listen;
    std::uint32_t connections_max = 0;
    LogSink log;
    SharedWithHttp* shared = nullptr;  // must be set, and outlives the server
    std::uint64_t answer_bytes_max = 0;
    std::array<SchemaInfo, 3> schemas{};  // see ApiCodec
    PageHosts hosts{};                    // beside the names in the replica's certificate
    std::vector<std::string> origins{};   // as ServiceOptions::origins
  };

  // kIo: the address cannot be bound.
  static Result<std::unique_ptr<ApiServer>> start(Options options, RealIoThreads& threads,
                                                  ReplicaEntries replica, const PeerRoles& roles);
  // Use start().
  ApiServer(Options options, RealIoThreads& threads, ReplicaEntries replica);
  ~ApiServer() noexcept;
  KJ_DISALLOW_COPY(ApiServer);

  unsigned port() const { return port_; }
  // A peer that loses a right loses its connections.
  void set_roles(const PeerRoles& roles);
  // In the text format of Prometheus.
  std::string metrics() const;
  // Closes the port and all connections.
  void stop();

 private:
  class OnThread;
  struct Shared;

  void open(kj::Own<Listener> listener, const PeerRoles& roles);

  const Options options_;
  RealIoThreads& threads_;
  LoopThread& loop_ = threads_.loop_of(IoThreads::kLoop);
  const std::unique_ptr<Shared> shared_;
  unsigned port_ = 0;
};

}  // namespace varve
