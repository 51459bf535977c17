// Serves pages to the network.
//
// Owns:    the listener and its connections; all end when it is destroyed.
// Threads: the event loop's.
// Errors:  a failed connection ends alone, and so does that of a client which does not read its
//          answer in time. A failed accept is tried again, for ever.
// Bounds:  the number of connections. When there are too many, the one without a request for the
//          longest time is closed: idle clients cannot keep others out.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <string>

#include "base/http/page_service.h"
#include "base/network.h"
#include "base/task.h"
#include "base/tasks.h"
#include "varve/log_sink.h"

namespace varve {

class HttpServer final {
 public:
  // Fails with a KJ exception when it cannot listen at the address. The arguments that are passed
  // by reference must outlive the server.
  static kj::Promise<kj::Own<HttpServer>> open(Network& network, Clock& clock, std::string address,
                                               PageService& pages, const LogSink& log);

  HttpServer(kj::Own<Listener> listener, Clock& clock, PageService& pages, const LogSink& log);
  ~HttpServer() noexcept {}
  KJ_DISALLOW_COPY(HttpServer);

  unsigned port() const { return listener_->port(); }

 private:
  // A connection.
  struct Visit {
    std::uint64_t asked = 0;  // number of its last request; see count_
    kj::Own<kj::PromiseFulfiller<void>> end;
  };

  Task<void> accept_all();
  void serve(kj::Own<kj::AsyncIoStream> stream);
  Task<void> converse(std::uint64_t visit, kj::Own<kj::AsyncIoStream> connection);
  kj::Promise<PageService::Answer> answer_to(const Result<HttpHead>& head);
  void end_the_idlest();

  kj::Own<Listener> listener_;
  Clock& clock_;
  PageService& pages_;
  const LogSink& log_;
  std::uint64_t count_ = 0;                // numbers visits and requests in their order
  std::map<std::uint64_t, Visit> visits_;  // by the number at which they began
  std::atomic<std::size_t> head_bytes_ = 0;  // the sum of the MemoryShares
  Tasks tasks_;  // last: they end before the members that they use
};

}  // namespace varve
