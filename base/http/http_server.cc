#include "base/http/http_server.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/deadline.h"
#include "base/kj_error.h"

namespace varve {

namespace {

constexpr unsigned kConnectionsMax = 64;
constexpr std::chrono::milliseconds kAcceptPause{100};
constexpr std::chrono::seconds kPageHeadTimeout{5};
// The page polls each second, and Prometheus every 15 s.
constexpr std::chrono::seconds kPageIdleTimeout{30};
constexpr std::chrono::seconds kPageSendTimeout{15};

}  // namespace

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
    : listener_(kj::mv(listener)), clock_(clock), pages_(pages), log_(log) {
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

Task<void> HttpServer::converse(std::uint64_t visit, kj::Own<kj::AsyncIoStream> connection) {
  HttpStream stream(kj::mv(connection));
  for (auto timeout = kPageHeadTimeout; !stream.is_at_end(); timeout = kPageIdleTimeout) {
    kj::Promise<bool> silent = clock_.after(timeout).then([] { return false; });
    const bool begins = co_await stream.when_request_begins().exclusiveJoin(kj::mv(silent));
    if (!begins) co_return;
    MemoryShare share(head_bytes_);
    kj::Promise<Result<HttpHead>> reading = stream.read_head(share);
    const Result<HttpHead> head =
        co_await within(clock_, kPageHeadTimeout, kj::mv(reading), "the head of a request");
    if (!head && head.error().code() == ErrorCode::kIo) co_return;
    if (const auto open = visits_.find(visit); open != visits_.end()) open->second.asked = ++count_;
    PageService::Answer answer = co_await answer_to(head);
    kj::Promise<bool> late = clock_.after(kPageSendTimeout).then([] { return false; });
    kj::Promise<void> sending = stream.send(PageService::response_of(answer));
    const bool is_sent = co_await sending.then([] { return true; }).exclusiveJoin(kj::mv(late));
    if (!is_sent) co_return;
  }
  co_await clock_.after(kPageHeadTimeout).exclusiveJoin(stream.finish());
}

kj::Promise<PageService::Answer> HttpServer::answer_to(const Result<HttpHead>& head) {
  if (!head) return PageService::Answer{.code = 400, .body = head.error().text() + "\n"};
  return kj::evalNow([&] { return pages_.respond(*head); }).catch_([this](kj::Exception&& error) {
    log_(LogLevel::kWarning, fmt::format("serving a status page: {}", cause_of(error)));
    return PageService::Answer{.code = 500, .body = "the page has failed; see the log\n"};
  });
}

void HttpServer::serve(kj::Own<kj::AsyncIoStream> stream) {
  if (visits_.size() >= kConnectionsMax) end_the_idlest();
  const std::uint64_t number = ++count_;
  auto end = kj::newPromiseAndFulfiller<void>();
  visits_.emplace(number, Visit{number, kj::mv(end.fulfiller)});
  tasks_.add(converse(number, kj::mv(stream))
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
