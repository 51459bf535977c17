#include "library/http/api_server.h"

#include <fmt/format.h>
#include <kj/compat/http.h>

#include <algorithm>
#include <utility>

#include "base/kj_error.h"
#include "base/out_of_memory.h"
#include "base/real/descriptors.h"
#include "base/result.h"
#include "base/text/kj_text.h"
#include "journal/health/client_stream.h"
#include "journal/health/clock_timer.h"
#include "journal/node/connection_limits.h"
#include "library/http/api_stream.h"

namespace varve {
namespace {

constexpr std::uint32_t kApiConnectionsMax = 4096;
// Connections that wait to hear that there are too many.
constexpr std::size_t kApiRefusalsMax = 64;
// Many clients read a refusal only after they have sent their whole body.
constexpr std::size_t kApiDroppedBytesMax = 16 * kApiBodyBytesMax;
// For the head of a request, for its body, and for each MiB of a response.
constexpr std::chrono::seconds kApiTransferTimeout{10};
constexpr std::string_view kApiContinue = "HTTP/1.1 100 Continue\r\n\r\n";

kj::HttpServerSettings api_settings(kj::HttpServerErrorHandler& errors) {
  kj::HttpServerSettings settings;
  settings.errorHandler = errors;
  settings.headerTimeout = kApiTransferTimeout.count() * kj::SECONDS;
  settings.pipelineTimeout = 120 * kj::SECONDS;
  settings.canceledUploadGraceBytes = kApiDroppedBytesMax;
  return settings;
}

Task<Result<std::string>> read_api_body(kj::AsyncInputStream& body) {
  constexpr std::size_t kStep = 64U << 10;  // memory grows only as bytes arrive
  std::string bytes;
  try {
    while (true) {
      const std::uint64_t rest = body.tryGetLength().orDefault(kStep);
      const std::size_t had = bytes.size();
      if (had > kApiBodyBytesMax || rest > kApiBodyBytesMax)
        co_return fail(ErrorCode::kTooLarge,
                       fmt::format("body: expected at most {} bytes", kApiBodyBytesMax));
      if (rest == 0) co_return bytes;
      bytes.resize(had + std::min<std::uint64_t>(rest, kStep));
      const std::size_t wanted = bytes.size() - had;
      kj::Promise<std::size_t> reading = body.tryRead(&bytes[had], wanted, wanted);
      const std::size_t got = co_await kj::mv(reading);
      bytes.resize(had + got);
      if (got < wanted && bytes.size() <= kApiBodyBytesMax) co_return bytes;
    }
  } catch (const kj::Exception& error) {
    co_return fail(ErrorCode::kInvalidArgument, "body: " + cause_of(error));
  }
}

std::optional<std::string_view> header_in(const kj::HttpHeaders& headers, kj::HttpHeaderId id) {
  KJ_IF_MAYBE (value, headers.get(id)) return view(*value);
  return std::nullopt;
}

}  // namespace

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // no object is destroyed through a base of KJ
class ApiServer::Port final {
 public:
  Port(LoopThread& loop, ApiReplica replica, ApiCodec codec, PeerRoles roles,
       std::uint32_t connections_max)
      : clock_(loop.seams().clock),
        codec_(std::move(codec)),
        requests_(loop, std::move(replica)),
        roles_(std::move(roles)),
        connections_max_(connections_max) {}
  ~Port() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  void begin(kj::Own<Listener> listener) { tasks_.add(accept_all(kj::mv(listener))); }
  void set_roles(PeerRoles roles) {
    roles_ = std::move(roles);
    limits_.review_rights();
  }

 private:
  struct Connection final : kj::HttpService, kj::HttpServerErrorHandler {
    Connection(Port& its_port, kj::Own<PeerIdentity> its_identity)
        : port(its_port), identity(kj::mv(its_identity)) {}
    ~Connection() noexcept {}  // NOLINT(modernize-use-equals-default): as above
    kj::Promise<void> request(kj::HttpMethod method, kj::StringPtr url,
                              const kj::HttpHeaders& headers, kj::AsyncInputStream& body,
                              Response& response) override {
      is_at_head = false;
      const bool is_last = asks_to_close(headers);
      kj::Promise<ApiResponse> answering = port.answer(*this, method, view(url), headers, body);
      return answering.then([this, is_last, &body, &response](ApiResponse&& answer) {
        // This may end the input, so it must follow the body. `headers` is invalid by now.
        kj::HttpHeaders noted(*port.table_);
        if (is_last) noted.set(kj::HttpHeaderId::CONNECTION, "close");
        closer->note_request(noted);
        is_at_head = body.tryGetLength().orDefault(1) == 0;
        return port.send(std::move(answer), response);
      });
    }

    kj::Promise<void> handleClientProtocolError(kj::HttpHeaders::ProtocolError error,
                                                Response& response) override {
      return port.send(
          api_error({ErrorCode::kInvalidArgument, "head: " + std::string(view(error.description))},
                    error.statusCode < 500 ? error.statusCode : 400),
          response);
    }

    // answer() returns its errors. So KJ has thrown this one, at a head that it cannot use.
    kj::Promise<void> handleApplicationError(kj::Exception error,
                                             kj::Maybe<Response&> response) override {
      if (error.getType() == kj::Exception::Type::DISCONNECTED || cause_of(error) == kOutOfMemory)
        return kj::READY_NOW;
      ApiResponse refused = api_error({ErrorCode::kInvalidArgument, "head: " + cause_of(error)});
      KJ_IF_MAYBE (open, response) return port.send(std::move(refused), *open);
      if (is_at_head)  // KJ offers no response to a head that is too large
        last_output = fmt::format(
            "HTTP/1.1 400 Error\r\nConnection: close\r\nContent-Type: application/json\r\n"
            "Content-Length: {}\r\n\r\n{}",
            refused.body.size(), refused.body);
      return kj::READY_NOW;
    }

    Port& port;
    kj::Own<PeerIdentity> identity;
    PeerRights used = port.roles_.of(identity.get());  // each right that it has had
    bool is_admitted = true;
    bool is_at_head = true;  // no rest of a body is unread
    std::string last_output;
    ApiStream* stream = nullptr;
    ClientStream* closer = nullptr;
  };

  Task<void> accept_all(kj::Own<Listener> listener) {
    while (true) {
      kj::Promise<void> accepting = listener->accept().then(
          [this](Accepted&& accepted) -> kj::Promise<void> {
            tasks_.add(serve(kj::mv(accepted)));
            return kj::READY_NOW;
          },
          [this](kj::Exception&&) { return clock_.after(std::chrono::milliseconds(10)); });
      co_await kj::mv(accepting);
    }
  }

  Task<void> serve(Accepted accepted) {
    using Standing = ConnectionLimits::Standing;
    Connection peer(*this, kj::mv(accepted.identity));
    kj::Own<kj::AsyncIoStream> admitted =
        limits_.admit(kj::mv(accepted.stream), peer.used.name,
                      peer.used.any() ? Standing::kNeeded : Standing::kStranger,
                      [this, &peer] { return roles_.of(peer.identity.get()).includes(peer.used); });
    peer.is_admitted = admitted.get() != nullptr;
    if (!peer.is_admitted && refusing_ == kApiRefusalsMax) co_return;
    if (!peer.is_admitted) ++refusing_;
    ApiStream stream(kj::mv(peer.is_admitted ? admitted : accepted.stream));
    auto closer = kj::heap<ClientStream>(kj::Own<ApiStream>(&stream, kj::NullDisposer::instance));
    peer.stream = &stream;
    peer.closer = closer.get();
    kj::HttpServer server(timer_, *table_, peer, api_settings(peer));
    const auto finish = [&] {
      return clock_.after(kApiTransferTimeout)
          .exclusiveJoin(stream.finish(std::move(peer.last_output), kApiDroppedBytesMax));
    };
    kj::Promise<void> serving =
        server.listenHttp(kj::mv(closer)).then(kj::cp(finish)).catch_([](kj::Exception&&) {});
    if (!peer.is_admitted) serving = serving.exclusiveJoin(clock_.after(std::chrono::seconds(1)));
    co_await kj::mv(serving);
    if (!peer.is_admitted) --refusing_;
  }

  std::optional<ApiResponse> refusal(const Connection& peer, ApiRoute route, kj::HttpMethod method,
                                     const kj::HttpHeaders& headers) const {
    const PeerRights& rights = peer.used;
    if (!peer.is_admitted)
      return api_error(
          {ErrorCode::kBusy,
           fmt::format(
               "too many connections: the limit is {}, and three quarters of that for one name",
               connections_max_)},
          429);
    if (route > ApiRoute::kOpenApi)
      return api_error({ErrorCode::kNotFound,
                        fmt::format("path: expected one of {}", fmt::join(kApiPaths, ", "))},
                       404);
    const bool is_document = route == ApiRoute::kOpenApi;
    if (method != (is_document ? kj::HttpMethod::GET : kj::HttpMethod::POST)) {
      ApiResponse refused =
          api_error({ErrorCode::kInvalidArgument,
                     is_document ? "method: expected GET" : "method: expected POST"},
                    405);
      refused.allowed = is_document ? "GET" : "POST";
      return refused;
    }
    // A browser names the page in each POST, and would show the operator's certificate for it.
    if (header_in(headers, origin_))
      return api_error({ErrorCode::kPermission, "Origin: a web page may not send requests here"});
    const bool reads = route == ApiRoute::kQuery;
    if ((reads ? rights.read : rights.write) || (is_document && rights.read)) return std::nullopt;
    return api_error({ErrorCode::kPermission,
                      fmt::format("{} is not among the replica's `{}`", peer.identity->title(),
                                  reads ? "readers" : "writers")});
  }

  Task<ApiResponse> answer(Connection& peer, kj::HttpMethod method, std::string_view url,
                           const kj::HttpHeaders& headers, kj::AsyncInputStream& body) {
    const std::string_view path = url.substr(0, url.find('?'));
    const auto route =
        static_cast<ApiRoute>(std::ranges::find(kApiPaths, path) - kApiPaths.begin());
    peer.used = roles_.of(peer.identity.get());
    if (std::optional<ApiResponse> refused = refusal(peer, route, method, headers))
      co_return *std::move(refused);
    if (route == ApiRoute::kOpenApi) co_return ApiResponse{.body = codec_.open_api()};

    // KJ may reuse the memory of the head while it reads the body.
    const std::string parameters(url.substr(std::min(url.size(), path.size() + 1)));
    const std::optional<std::string> client(header_in(headers, client_));
    const std::optional<std::string> number(header_in(headers, number_));
    if (header_in(headers, expect_) && body.tryGetLength().orDefault(0) <= kApiBodyBytesMax)
      co_await peer.stream->write(kApiContinue.data(), kApiContinue.size());
    kj::Promise<Result<std::string>> late =
        clock_.after(kApiTransferTimeout).then([]() -> Result<std::string> {
          return fail(ErrorCode::kIo,
                      fmt::format("body: expected within {} s", kApiTransferTimeout.count()));
        });
    const Result<std::string> bytes = co_await late.exclusiveJoin(read_api_body(body));
    if (!bytes)
      co_return api_error(bytes.error(), bytes.error().code() == ErrorCode::kIo ? 408 : 0);
    const Result<ApiRequest> request =
        codec_.decode({route, parameters, client, number, peer.used.name, *bytes});
    if (!request) co_return api_error(request.error());

    const std::size_t waits = request->tag == 0 ? 0 : 1;
    if (waiting_ + waits > connections_max_ / 2)
      co_return api_error({ErrorCode::kBusy, fmt::format("too many queries wait: the limit is {}",
                                                         connections_max_ / 2)},
                          429);
    waiting_ += waits;
    KJ_DEFER(waiting_ -= waits);
    kj::Promise<Result<Answer>> running = requests_.run(route, *request, peer.used.name);
    if (waits != 0)  // or a client that has left would keep its place for minutes
      running = running.exclusiveJoin(peer.stream->when_input_ends().then([]() -> Result<Answer> {
        return fail(ErrorCode::kBusy, "the wait has ended, because its connection closes");
      }));
    Result<Answer> result = co_await kj::mv(running);
    co_return codec_.encode(route, std::move(result));
  }

  kj::Promise<void> send(ApiResponse answer, kj::HttpService::Response& response) {
    kj::HttpHeaders headers(*table_);
    headers.set(kj::HttpHeaderId::CONTENT_TYPE,
                answer.plain ? "application/octet-stream" : "application/json");
    if (answer.allowed != nullptr) headers.add("Allow", answer.allowed);
    if (answer.status == 429 || answer.status == 503) headers.add("Retry-After", "1");
    if (answer.plain) {
      headers.add("Varve-Txid", kj::str(answer.plain->txid.value));
      headers.add("Varve-Code", kj::str(answer.plain->reply.code));
      headers.add("Varve-Tag", kj::str(tag_text(*answer.plain).c_str()));
    }
    auto body = kj::heap<std::string>(std::move(answer.body));
    kj::Own<kj::AsyncOutputStream> out =
        response.send(answer.status, answer.status == 200 ? "OK" : "Error", headers, body->size());
    kj::Promise<void> late =
        clock_.after(kApiTransferTimeout * (1 + (body->size() >> 20U)))
            .then([]() -> kj::Promise<void> { return disconnected("the client does not read"); });
    kj::Promise<void> writing = out->write(body->data(), body->size());
    return writing.attach(kj::mv(out), kj::mv(body)).exclusiveJoin(kj::mv(late));
  }

  Clock& clock_;
  const ApiCodec codec_;
  ApiRequests requests_;
  PeerRoles roles_;
  const std::uint32_t connections_max_;
  ConnectionLimits limits_{clock_, connections_max_};
  ClockTimer timer_{clock_};
  kj::HttpHeaderTable::Builder names_;
  const kj::HttpHeaderId client_ = names_.add("Varve-Client");
  const kj::HttpHeaderId number_ = names_.add("Varve-Number");
  const kj::HttpHeaderId origin_ = names_.add("Origin");
  const kj::HttpHeaderId expect_ = names_.add("Expect");
  const kj::Own<kj::HttpHeaderTable> table_ = names_.build();
  std::size_t waiting_ = 0;
  std::size_t refusing_ = 0;
  Tasks tasks_;  // destroyed first
};
#pragma GCC diagnostic pop

Result<std::unique_ptr<ApiServer>> ApiServer::start(Options options) {
  LoopThread::Options thread{.name = "varve-http", .seams = {}, .tls = options.tls};
  thread.seams.starts_without_threads = true;
  thread.seams.longest_spin = std::chrono::nanoseconds(0);
  thread.seams.log = options.log;
  options.connections_max =
      connections_that_fit(std::min(options.connections_max, kApiConnectionsMax),
                           DescriptorShare::kEmbeddedNode, options.log);
  ASSIGN_OR_RETURN(auto loop, LoopThread::start(std::move(thread)));
  return std::make_unique<ApiServer>(std::move(options), std::move(loop));
}

ApiServer::ApiServer(Options options, std::unique_ptr<LoopThread> loop)
    : options_(std::move(options)), loop_(std::move(loop)) {}

ApiServer::~ApiServer() noexcept {
  stop();
}

Result<unsigned> ApiServer::serve(ApiReplica replica, const std::array<SchemaInfo, 3>& schemas,
                                  PeerRoles roles) {
  const auto begin = [&](kj::Own<Listener> listener) -> Result<unsigned> {
    ASSIGN_OR_RETURN(ApiCodec codec, ApiCodec::of(schemas));
    const unsigned port = listener->port();
    port_ = std::make_unique<Port>(*loop_, std::move(replica), std::move(codec), std::move(roles),
                                   options_.connections_max);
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
