#include "journal/health/http_server.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <string_view>

#include "base/kj_error.h"
#include "journal/health/client_stream.h"

namespace varve {

namespace {

constexpr unsigned kConnectionsMax = 64;
constexpr std::chrono::milliseconds kAcceptPause{100};

kj::HttpServerSettings settings(kj::HttpServerErrorHandler& errors) {
  kj::HttpServerSettings settings;
  settings.errorHandler = errors;
  settings.headerTimeout = 5 * kj::SECONDS;
  settings.pipelineTimeout = 30 * kj::SECONDS;  // the page polls each second, Prometheus every 15 s
  settings.canceledUploadGracePeriod = 0 * kj::SECONDS;
  settings.canceledUploadGraceBytes = 0;
  return settings;
}

}  // namespace

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // as in page_service.h

// Serves the pages to one connection, and notes its requests.
class HttpServer::Service final : public kj::HttpService {
 public:
  Service(HttpServer& server, std::uint64_t visit, kj::AsyncIoStream& stream)
      : server_(server), visit_(visit), stream_(stream) {}

  kj::Promise<void> request(kj::HttpMethod method, kj::StringPtr url,
                            const kj::HttpHeaders& headers, kj::AsyncInputStream& body,
                            Response& response) override {
    const auto visit = server_.visits_.find(visit_);
    if (visit != server_.visits_.end()) visit->second.asked = ++server_.count_;
    if (kj::downcast<ClientStream>(stream_).note_request(headers))
      return response.sendError(400, "Bad Request", server_.pages_.headers());
    return server_.pages_.request(method, url, headers, body, response);
  }

 private:
  HttpServer& server_;
  const std::uint64_t visit_;
  kj::AsyncIoStream& stream_;  // a ClientStream
};

#pragma GCC diagnostic pop

kj::Promise<kj::Own<HttpServer>> HttpServer::open(Network& network, Clock& clock,
                                                  std::string address, PageService& pages,
                                                  const LogSink& log) {
  return network.listen(std::move(address))
      .then([&clock, &pages, &log](kj::Own<Listener> listener) {
        return kj::heap<HttpServer>(kj::mv(listener), clock, pages, log);
      });
}

HttpServer::HttpServer(kj::Own<Listener> listener, Clock& clock, PageService& pages,
                       const LogSink& log)
    : listener_(kj::mv(listener)),
      clock_(clock),
      pages_(pages),
      log_(log),
      timer_(clock),
      server_(
          timer_, pages.headers(),
          // See serve()
          [this](kj::AsyncIoStream& stream) -> kj::Own<kj::HttpService> {
            return kj::heap<Service>(*this, count_, stream);
          },
          settings(*this)) {
  tasks_.add(accept_all());
}

Task<void> HttpServer::accept_all() {
  for (;;) {
    bool accepted = false;
    try {
      Accepted connection = co_await listener_->accept();
      accepted = true;
      serve(kj::mv(connection.stream));
    } catch (const kj::Exception& error) {
      log_(LogLevel::kWarning,
           fmt::format("accepting a connection for the status page: {}", cause_of(error)));
    }
    if (!accepted) co_await clock_.after(kAcceptPause);
  }
}

// Replaces KJ's handler, which would send the exception's stack to the client and print it.
kj::Promise<void> HttpServer::handleApplicationError(
    kj::Exception error, kj::Maybe<kj::HttpService::Response&> response) {
  if (error.getType() == kj::Exception::Type::DISCONNECTED) return kj::READY_NOW;
  KJ_IF_MAYBE (reply, response) {
    log_(LogLevel::kWarning, fmt::format("serving a status page: {}", cause_of(error)));
    return reply->sendError(500, "Internal Server Error", pages_.headers());
  }
  return kj::READY_NOW;
}

void HttpServer::serve(kj::Own<kj::AsyncIoStream> stream) {
  if (visits_.size() >= kConnectionsMax) end_the_idlest();
  const std::uint64_t number = ++count_;
  auto end = kj::newPromiseAndFulfiller<void>();
  visits_.emplace(number, Visit{number, kj::mv(end.fulfiller)});
  tasks_.add(server_.listenHttp(kj::heap<ClientStream>(kj::mv(stream)))
                 .exclusiveJoin(kj::mv(end.promise))
                 .catch_([](kj::Exception&&) {})
                 .then([this, number] { visits_.erase(number); }));
}

void HttpServer::end_the_idlest() {
  const auto idlest = std::min_element(
      visits_.begin(), visits_.end(),
      [](const auto& a, const auto& b) { return a.second.asked < b.second.asked; });
  idlest->second.end->fulfill();
  visits_.erase(idlest);
}

}  // namespace varve
