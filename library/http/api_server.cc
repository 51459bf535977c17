#include "library/http/api_server.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/flag.h"
#include "base/kj_error.h"
#include "base/result.h"
#include "base/signal.h"
#include "journal/health/http_stream.h"
#include "journal/health/prometheus_writer.h"
#include "journal/node/connection_limits.h"

namespace varve {
namespace {

// Connections that wait to hear that there are too many.
constexpr std::size_t kApiRefusalsMax = 64;
constexpr std::size_t kApiFleetConnections = 2000;
// For the head of a request, for its body, and for each MiB of a response.
constexpr std::chrono::seconds kApiTransferTimeout{10};
constexpr std::chrono::seconds kApiIdleTimeout{120};

// For a request that has not reached the replica. An earlier attempt may have used its number.
ApiResponse unread_request(const Error& error, bool is_numbered) {
  if (error.code() == ErrorCode::kBusy) return api_error(error, 429, is_numbered);
  if (error.code() == ErrorCode::kIo) return api_error(error, 408, is_numbered);
  return api_error(error, 0, is_numbered && error.code() != ErrorCode::kTooLarge);
}

}  // namespace

class ApiServer::Port final {
 public:
  Port(LoopThread& loop, ReplicaEntries replica, ApiCodec codec, PeerRoles roles, const Options& options,
       Counts& counts)
      : clock_(loop.seams().clock),
        codec_(std::move(codec)),
        requests_(loop, replica, options.answer_bytes_max),
        roles_(std::move(roles)),
        options_(options),
        counts_(counts) {}
  ~Port() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  void begin(kj::Own<Listener> listener) {
    listener_ = kj::mv(listener);
    listener_->borrow_from(shared_.descriptors);
    tasks_.add(accept_all());
    if (options_.has_timers) tasks_.add(shared_.load.watch(clock_, *listener_));
  }
  void set_roles(PeerRoles roles) {
    roles_ = std::move(roles);
    limits_.review_rights();
  }

 private:
  struct Connection {
    kj::Own<PeerIdentity> identity;
    PeerRights rights;
    bool is_admitted = true;
    bool is_busy = false;  // the replica has its request
  };

  Task<void> accept_all() {
    while (true) {
      kj::Promise<void> accepting = listener_->accept().then(
          [this](Accepted&& accepted) -> kj::Promise<void> {
            tasks_.add(serve(kj::mv(accepted)));
            return kj::READY_NOW;
          },
          [this](kj::Exception&&) {
            shared_.load.turn_away();
            return clock_.after(std::chrono::milliseconds(10));
          });
      co_await kj::mv(accepting);
    }
  }

  bool keeps_rights(Connection& peer) const {
    const PeerRights before = std::exchange(peer.rights, roles_.of_client(peer.identity.get()));
    return peer.rights.includes(before);
  }

  Task<void> serve(Accepted accepted) {
    using Standing = ConnectionLimits::Standing;
    Connection peer{kj::mv(accepted.identity), {}};
    peer.rights = roles_.of_client(peer.identity.get());
    ambiguous_names_.check(roles_, peer.identity.get(), options_.log);
    const Standing of_others = peer.rights.read ? Standing::kReader : Standing::kStranger;
    kj::Own<kj::AsyncIoStream> admitted = limits_.admit(
        kj::mv(accepted.stream), peer.rights.name,
        peer.rights.write ? Standing::kNeeded : of_others,
        [this, &peer] { return keeps_rights(peer); }, &peer.is_busy);
    peer.is_admitted = admitted.get() != nullptr;
    if (!peer.is_admitted) {
      note_refusal(peer);
      if (refusing_ == kApiRefusalsMax) co_return;
      ++refusing_;
    }
    HttpStream stream(kj::mv(peer.is_admitted ? admitted : accepted.stream));
    if (!peer.is_admitted) stream.end_after_response();
    kj::Promise<void> serving =
        kj::Promise<void>(converse(peer, stream)).catch_([](kj::Exception&&) {});
    if (!peer.is_admitted) serving = serving.exclusiveJoin(clock_.after(std::chrono::seconds(1)));
    co_await kj::mv(serving);
    if (!peer.is_admitted) --refusing_;
  }

  void note_refusal(const Connection& peer) {
    if (peer.rights.write) shared_.load.turn_away();
    if (clock_.now() >= warns_at_) {
      warns_at_ = clock_.now() + std::chrono::seconds(10);
      options_.log(LogLevel::kWarning,
                   fmt::format("HTTP refuses {:?}: {} of {} connections are open (connections_max)",
                               peer.rights.name, limits_.open(), limits_.most()));
    }
    const std::scoped_lock lock(counts_.mutex);
    ++counts_.refused_connections;
  }

  Task<void> converse(Connection& peer, HttpStream& stream) {
    for (auto patience = kApiTransferTimeout;; patience = kApiIdleTimeout) {
      kj::Promise<bool> late = clock_.after(patience).then([] { return false; });
      const bool begins = co_await stream.when_request_begins().exclusiveJoin(kj::mv(late));
      if (!begins) break;
      const bool goes_on = co_await exchange(peer, stream);
      if (!goes_on) break;
    }
    co_await clock_.after(kApiTransferTimeout).exclusiveJoin(stream.finish());
  }

  template <typename T>
  kj::Promise<Result<T>> in_time(bool is_there, kj::Promise<Result<T>> reading) {
    if (is_there) return reading;
    return reading.exclusiveJoin(clock_.after(kApiTransferTimeout).then([]() -> Result<T> {
      return fail(ErrorCode::kIo,
                  fmt::format("body: expected within {} s", kApiTransferTimeout.count()));
    }));
  }

  // Serves one request. False: it is the last one.
  Task<bool> exchange(Connection& peer, HttpStream& stream) {
    MemoryShare of_head(head_bytes_);
    const bool has_head = stream.has_head();
    const Result<HttpHead> head = co_await in_time<HttpHead>(has_head, stream.read_head(of_head));
    if (!head && head.error().code() == ErrorCode::kIo) co_return false;
    ApiRoute route = ApiRoute::kUnknown;
    ApiResponse response;
    if (head) {
      route = static_cast<ApiRoute>(std::ranges::find(kApiPaths, head->path) - kApiPaths.begin());
      response = co_await answer(peer, stream, route, *head);
    } else {
      response = unread_request(head.error(), head.error().code() == ErrorCode::kBusy);
    }
    if ((response.status == 429 || response.status == 504) && peer.rights.write &&
        route != ApiRoute::kQuery)
      shared_.load.turn_away();
    {
      const std::scoped_lock lock(counts_.mutex);
      ++counts_.responses[{route, response.status}];
    }
    kj::Promise<void> late =
        clock_.after(kApiTransferTimeout * (1 + (response.content().size() >> 20U))).then([] {
          kj::throwFatalException(disconnected("the client does not read"));
        });
    kj::Promise<void> sending = stream.send(std::move(response));
    co_await sending.exclusiveJoin(kj::mv(late));
    co_return !stream.is_at_end();
  }

  // The response that does not depend on the body, if there is one.
  std::optional<ApiResponse> answer_to_head(const Connection& peer, ApiRoute route,
                                            const HttpHead& head, bool is_numbered) const {
    if (!peer.is_admitted)
      return unread_request(
          {ErrorCode::kBusy,
           fmt::format(
               "too many connections: the limit is {}, and three quarters of that for one name",
               limits_.most())},
          is_numbered);
    if (route == ApiRoute::kUnknown)
      return api_error({ErrorCode::kNotFound,
                        fmt::format("path: expected one of {}", fmt::join(kApiPaths, ", "))},
                       404);
    const bool is_document = route == ApiRoute::kOpenApi;
    if (head.method != (is_document ? kj::HttpMethod::GET : kj::HttpMethod::POST)) {
      const std::string method = is_document ? "GET" : "POST";
      ApiResponse refused =
          api_error({ErrorCode::kInvalidArgument, "method: expected " + method}, 405);
      refused.headers = "Allow: " + method + "\r\n";
      return refused;
    }
    // A browser names the page in each POST, and would show the operator's certificate for it.
    if (head.has_origin)
      return api_error({ErrorCode::kPermission, "Origin: a web page may not send requests here"});
    if (is_document && (peer.rights.read || peer.rights.write))
      return ApiResponse{.body = codec_.open_api()};
    const bool reads = route == ApiRoute::kQuery;
    if (reads ? peer.rights.read : peer.rights.write) return std::nullopt;
    return unread_request({ErrorCode::kPermission,
                           fmt::format("{} is not among the replica's `{}`", peer.identity->title(),
                                       reads ? "readers" : "writers")},
                          is_numbered);
  }

  // The frame of a task has room for all its temporaries, and a thousand requests may wait. So the
  // reading has a task of its own.
  Task<tl::expected<ApiRequest, ApiResponse>> read_request(Connection& peer, HttpStream& stream,
                                                           ApiRoute route, const HttpHead& head,
                                                           MemoryShare& share) {
    const bool is_numbered = route == ApiRoute::kSubmit && head.number;
    std::optional<ApiResponse> early = answer_to_head(peer, route, head, is_numbered);
    if (early && head.awaits_continue) co_return tl::unexpected(*std::move(early));
    const bool has_body = stream.has_body(head);
    Result<std::string> body =
        co_await in_time<std::string>(has_body, stream.read_body(head, early ? nullptr : &share));
    if (early) co_return tl::unexpected(*std::move(early));
    if (!body) co_return tl::unexpected(unread_request(body.error(), is_numbered));
    Result<ApiRequest> request = codec_.decode({route, head.parameters, head.client, head.number,
                                                peer.rights.name, std::exchange(*body, {})});
    if (!request) co_return tl::unexpected(api_error(request.error()));
    if (!share.resize(request->bytes.size()))
      co_return tl::unexpected(unread_request(too_many_bytes_under_way(), is_numbered));
    co_return *std::move(request);
  }

  Task<ApiResponse> answer(Connection& peer, HttpStream& stream, ApiRoute route,
                           const HttpHead& head) {
    MemoryShare share(route == ApiRoute::kQuery ? query_bytes_ : write_bytes_);
    auto request = co_await read_request(peer, stream, route, head, share);
    if (!request) co_return std::move(request.error());
    const std::size_t waits = request->tag == 0 ? 0 : 1;
    if (waiting_ + waits > connections_max_ / 2) co_return too_many_waits();
    waiting_ += waits;
    KJ_DEFER(waiting_ -= waits);
    const Flag busy(peer.is_busy);
    if (route == ApiRoute::kCall && limits_.open() > kApiFleetConnections) co_await next_tick();
    co_return co_await run(stream, route, *request);
  }

  ApiResponse too_many_waits() const {
    return api_error({ErrorCode::kBusy,
                      fmt::format("too many queries wait: the limit is {}", connections_max_ / 2)},
                     429);
  }

  kj::Promise<ApiResponse> run(HttpStream& stream, ApiRoute route, const ApiRequest& request) {
    kj::Promise<Result<ApiAnswer>> running = requests_.run(route, request);
    if (request.tag != 0)  // or a client that has left would keep its place for minutes
      running = running.exclusiveJoin(stream.when_input_ends().then([]() -> Result<ApiAnswer> {
        return fail(ErrorCode::kBusy, "the wait has ended, because its connection closes");
      }));
    else if (limits_.open() > limits_.most() / 2)
      running = running.exclusiveJoin(when_given_up(stream, route));
    return running.then([this, &stream, route, &request](Result<ApiAnswer>&& result) {
      if (!result && result.error().code() == ErrorCode::kClosed) stream.end_after_response();
      if (result && result->large) return encode_large(route, *result);
      return codec_.encode(route, std::move(result), request.id.has_value());
    });
  }

  // The first waiter encodes the answer for all. The body then counts until the last one has it.
  ApiResponse encode_large(ApiRoute route, const ApiAnswer& answer) const {
    struct Body {
      std::string bytes;
      std::shared_ptr<const void> share;
    };
    SharedAnswer& large = *answer.large;
    if (large.response == nullptr) {
      ApiResponse made = codec_.encode(route, answer);
      std::shared_ptr<const void> share =
          requests_.room_of(route).hold(made.body.size(), large.share->has_passed_line);
      const auto body = std::make_shared<Body>(std::exchange(made.body, {}), std::move(share));
      made.large_body = {body, &body->bytes};
      large.response = std::make_shared<const ApiResponse>(std::move(made));
    }
    return *std::static_pointer_cast<const ApiResponse>(large.response);
  }

  // The calls of a fleet go on together, and share the wake-ups and the question to the journal.
  kj::Promise<void> next_tick() {
    constexpr std::chrono::milliseconds kTick{10};
    if (!std::exchange(ticks_, true))
      tasks_.add(clock_.after(kTick - (clock_.now() % kTick)).then([this] {
        ticks_ = false;
        tick_.raise();
      }));
    return tick_.wait();
  }

  // Clients that time out and connect again would fill a crowded port with their old connections.
  Task<Result<ApiAnswer>> when_given_up(HttpStream& stream, ApiRoute route) {
    co_await clock_.after(std::chrono::seconds(1));
    co_await stream.when_input_ends();
    co_return fail(route == ApiRoute::kQuery ? ErrorCode::kBusy : ErrorCode::kOutcomeUnknown,
                   "the port is crowded, and this connection closes");
  }

  Clock& clock_;
  const ApiCodec codec_;
  ApiRequests requests_;
  PeerRoles roles_;
  AmbiguousNames ambiguous_names_;
  const Options& options_;
  SharedWithHttp& shared_ = *options_.shared;
  const std::uint32_t connections_max_ = options_.connections_max;
  Counts& counts_;
  // The reserve is for the other replicas.
  ConnectionLimits limits_{clock_, connections_max_, &shared_.descriptors,
                           shared_.descriptors.most / 16};
  kj::Own<Listener> listener_;
  std::chrono::nanoseconds warns_at_{0};
  // The sums of the MemoryShares. Readers cannot take the memory of writers.
  std::size_t head_bytes_ = 0;
  std::size_t query_bytes_ = 0;
  std::size_t write_bytes_ = 0;
  Signal tick_;
  bool ticks_ = false;
  std::size_t waiting_ = 0;
  std::size_t refusing_ = 0;
  Tasks tasks_;  // destroyed first
};

Result<std::unique_ptr<ApiServer>> ApiServer::start(Options options) {
  LoopThread::Options thread{.name = "varve-http", .seams = {}, .tls = options.tls};
  thread.seams.starts_without_threads = true;
  thread.seams.longest_spin = std::chrono::nanoseconds(0);
  thread.seams.log = options.log;
  ASSIGN_OR_RETURN(auto loop, LoopThread::start(std::move(thread)));
  return std::make_unique<ApiServer>(std::move(options), std::move(loop));
}

ApiServer::ApiServer(Options options, std::unique_ptr<LoopThread> loop)
    : options_(std::move(options)), loop_(std::move(loop)) {}

ApiServer::~ApiServer() noexcept {
  stop();
}

Result<unsigned> ApiServer::serve(ReplicaEntries replica, const std::array<SchemaInfo, 3>& schemas,
                                  PeerRoles roles) {
  const auto begin = [&](kj::Own<Listener> listener) -> Result<unsigned> {
    ASSIGN_OR_RETURN(ApiCodec codec, ApiCodec::of(schemas));
    const unsigned port = listener->port();
    port_ = std::make_unique<Port>(*loop_, replica, std::move(codec), std::move(roles), options_,
                                   counts_);
    port_->begin(kj::mv(listener));
    return port;
  };
  return loop_->ask<unsigned>([&] {
    if (loop_->tls() != nullptr) loop_->tls()->take_all_peers_for_clients();
    return loop_->seams()
        .network.listen(options_.listen)
        .then([&](kj::Own<Listener> listener) { return begin(kj::mv(listener)); },
              [this](kj::Exception&& cause) -> Result<unsigned> {
                return fail(ErrorCode::kIo,
                            failure_while("listening for HTTP at " + options_.listen, cause));
              });
  });
}

void ApiServer::set_roles(PeerRoles roles) {
  std::ignore = loop_->ask<void>([&]() -> kj::Promise<Result<void>> {
    if (port_ != nullptr) port_->set_roles(std::move(roles));
    return ok();
  });
}

Result<void> ApiServer::reload_certificates() {
  return loop_->ask<void>([this]() -> kj::Promise<Result<void>> {
    return loop_->tls() == nullptr ? ok() : loop_->tls()->reload();
  });
}

std::string ApiServer::metrics() const {
  PrometheusWriter out;
  const std::scoped_lock lock(counts_.mutex);
  out.family("varve_replica_http_requests_total", "counter",
             "Responses of the HTTP interface, by route and status.");
  for (const auto& [kind, count] : counts_.responses) {
    const auto route = static_cast<std::size_t>(kind.first);
    out.sample({{"route", route < kApiPaths.size() ? kApiPaths.at(route) : "other"},
                {"status", std::to_string(kind.second)}},
               count);
  }
  out.family("varve_replica_http_refused_connections_total", "counter",
             "Connections at replica.api that failed in the handshake, or found no room.");
  out.sample({},
             counts_.refused_connections + (loop_->tls() == nullptr ? 0 : loop_->tls()->refused()));
  return out.text();
}

// The pause lets the last responses leave.
void ApiServer::stop() {
  std::ignore = loop_->ask<void>([this] {
    return loop_->seams().clock.after(std::chrono::milliseconds(1)).then([this] {
      port_ = nullptr;
      return ok();
    });
  });
}

}  // namespace varve
