#include "library/http/api_server.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "base/host_port.h"
#include "base/http/http_stream.h"
#include "base/kj_error.h"
#include "base/result.h"
#include "base/signal.h"
#include "journal/health/prometheus_writer.h"
#include "journal/node/connection_limits.h"
#include "library/http/api_heartbeats.h"
#include "library/http/proxy_user.h"
#include "library/port/io_port.h"
#include "library/port/port_peer.h"
#include "library/state/submit/idempotency_keys.h"
#include "library/wire/submit_wire.h"

namespace varve {
namespace {

// Connections that wait to hear that there are too many.
constexpr std::size_t kApiRefusalsMax = 64;
constexpr std::size_t kApiFleetConnections = 2000;
// For the head of a request, for its body, and for each MiB of a response.
constexpr std::chrono::seconds kApiTransferTimeout{10};
constexpr std::chrono::seconds kApiIdleTimeout{120};
// A larger body or answer takes about a millisecond as JSON, so a worker gets it.
constexpr std::size_t kApiInlineBytesMax = 16U << 10;

// While apply() keeps the loop, a new connection must still get its answer or its timeout.
unsigned accepting_thread_of(const IoThreads& threads) {
  return threads.count() > 1 ? 1 : IoThreads::kLoop;
}

// For a request that has not reached the replica. An earlier attempt may have used its number.
ApiResponse unread_request(const Error& error, bool is_numbered) {
  if (error.code() == ErrorCode::kBusy) return api_error(error, 429, is_numbered);
  if (error.code() == ErrorCode::kIo) return api_error(error, 408, is_numbered);
  return api_error(error, 0, is_numbered && error.code() != ErrorCode::kTooLarge);
}

ApiResponse other_journal(const Error& error, bool is_in_doubt) {
  return api_error(error, error.code() == ErrorCode::kForeign ? 412 : 0, is_in_doubt);
}

}  // namespace

// What the threads of the port share.
struct ApiServer::Shared {
  // Each thread has its own, so only the metrics compete for the lock.
  struct Counts {
    std::mutex mutex;
    std::map<std::pair<ApiRoute, unsigned>, std::uint64_t> responses;  // by route and status
  };

  ApiRequests::Shared requests;
  std::vector<Counts> counts;
  PeerLogs logs;
  std::atomic<std::uint64_t> refused_connections = 0;
  // The sums of the MemoryShares. Readers cannot take the memory of writers.
  std::atomic<std::size_t> head_bytes = 0;
  std::atomic<std::size_t> query_bytes = 0;
  std::atomic<std::size_t> write_bytes = 0;
  std::atomic<std::size_t> waiting = 0;
  std::atomic<std::size_t> refusing = 0;
  std::mutex logging{};  // for the next one
  AmbiguousNames ambiguous_names{};

  // The loop makes and destroys these two.
  std::optional<ConnectionLimits> limits{};
  std::optional<IoPort> port{};
};

class ApiServer::OnThread final : public IoPort::Part {
 public:
  OnThread(ApiServer& server, const std::shared_ptr<IoLink>& link, PeerRoles roles)
      : options_(server.options_),
        threads_(server.threads_),
        all_(*server.shared_),
        thread_(link->thread()),
        clock_(link->clock()),
        requests_(all_.requests, link),
        heartbeats_(link, shared_),
        roles_(std::move(roles)),
        worker_(server.threads_.loop_of(thread_).mailbox(),
                {.name = "varve-json-", .starts_empty = true}) {}
  ~OnThread() noexcept override {}  // NOLINT(modernize-use-equals-default): its members may throw

  void serve(Accepted accepted) override { tasks_.add(run_connection(kj::mv(accepted))); }
  void set_roles(PeerRoles roles) {
    roles_ = std::move(roles);
    limits_.review_rights(thread_);
  }

 private:
  struct Connection : PortPeer {
    using PortPeer::PortPeer;

    bool is_admitted = true;
    std::atomic<bool> is_busy = false;  // the replica has its request
    bool is_sending = false;
    std::optional<std::string> allowed_host;  // of an earlier request
    // For the next request, or for the end of a response.
    std::chrono::nanoseconds deadline = std::chrono::nanoseconds::max();
  };

  // A codec serves one thread. ApiServer::start() has checked the schemas.
  const ApiCodec& codec_in(std::optional<ApiCodec>& place) const {
    if (!place) place = ApiCodec::of(options_.schemas).value();
    return *place;
  }
  const ApiCodec& codec() { return codec_in(codec_); }
  ApiJournal current_journal() const { return {shared_.namespace_id, shared_.lineage}; }

  Task<void> run_connection(Accepted accepted) {
    using Standing = ConnectionLimits::Standing;
    Connection peer(accepted, roles_, clock_, all_.logs, true);
    if (peer.has_left()) co_return;
    {
      const std::scoped_lock lock(all_.logging);
      all_.ambiguous_names.check(roles_, peer.identity(), options_.log);
    }
    const Standing of_others =
        peer.rights().read || peer.reads_log() ? Standing::kReader : Standing::kStranger;
    kj::Own<kj::AsyncIoStream> admitted;
    if (peer.user())
      admitted = limits_.admit(
          kj::mv(accepted.stream), peer.rights().name,
          peer.rights().write ? Standing::kNeeded : of_others,
          [&peer] { return peer.keeps_rights(); }, &peer.is_busy, thread_);
    peer.is_admitted = admitted.get() != nullptr;
    if (!peer.is_admitted) {
      note_refusal(peer);
      if (all_.refusing >= kApiRefusalsMax) co_return;
      ++all_.refusing;
    }
    HttpStream stream(kj::mv(peer.is_admitted ? admitted : accepted.stream));
    if (!peer.is_admitted) stream.end_after_response();
    kj::Promise<void> serving = converse(peer, stream).catch_([](kj::Exception&&) {});
    if (!peer.is_admitted) serving = serving.exclusiveJoin(clock_.after(std::chrono::seconds(1)));
    co_await kj::mv(serving);
    if (!peer.is_admitted) --all_.refusing;
  }

  void note_refusal(const Connection& peer) {
    if (peer.rights().write) shared_.load.turn_away();
    ++all_.refused_connections;
    if (!peer.user()) return peer.note_refusal(peer.user().error().text());
    peer.note_refusal(fmt::format("{} of {} connections for HTTP are open (connections_max)",
                                  limits_.open(), limits_.most()));
  }

  Task<void> converse(Connection& peer, HttpStream& stream) {
    kj::Promise<void> serving = exchange_all(peer, stream);
    co_await serving.exclusiveJoin(when_late(peer));
    if (peer.is_sending) co_return;  // the client does not read
    co_await clock_.after(kApiTransferTimeout).exclusiveJoin(stream.finish());
  }

  Task<void> exchange_all(Connection& peer, HttpStream& stream) {
    for (auto patience = kApiTransferTimeout;; patience = kApiIdleTimeout) {
      peer.deadline = clock_.now() + patience;
      const bool begins = co_await stream.when_request_begins();
      if (!begins) co_return;
      peer.deadline = std::chrono::nanoseconds::max();
      const bool goes_on = co_await exchange(peer, stream);
      if (!goes_on) co_return;
    }
  }

  // One timer serves all requests of a connection. No new deadline is nearer than its longest
  // sleep.
  Task<void> when_late(const Connection& peer) {
    for (auto now = clock_.now(); now < peer.deadline; now = clock_.now())
      co_await clock_.after(
          std::min<std::chrono::nanoseconds>(peer.deadline - now, kApiTransferTimeout));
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
    MemoryShare of_head(all_.head_bytes);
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
    // The lineage may have risen while the replica had the request.
    const ApiJournal journal = current_journal();
    if (response.status == 200)
      if (const Result<void> same = journal.check(head->journal, head->lineage); !same)
        response = other_journal(same.error(), !only_reads(route));
    if ((response.status == 429 || response.status == 504) && peer.rights().write &&
        !only_reads(route))
      shared_.load.turn_away();
    {
      const std::scoped_lock lock(counts_.mutex);
      ++counts_.responses[{route, response.status}];
    }
    response.headers += journal.headers();
    // A stale txid would make a new client look like a forgotten client (U26).
    if (peer.rights().write && shared_.is_current)
      response.headers += fmt::format("Varve-Applied: {}\r\n", shared_.applied.load());
    // Behind a balancer, only a new connection leads to another replica (U17).
    if (response.status == 503 || response.status == 504) stream.end_after_response();
    peer.deadline = clock_.now() + (kApiTransferTimeout * (1 + (response.content().size() >> 20U)));
    peer.is_sending = true;
    kj::Promise<void> sending = stream.send(std::move(response));
    co_await kj::mv(sending);
    peer.is_sending = false;
    co_return !stream.is_at_end();
  }

  // Against DNS rebinding, as PageHosts says. A browser always names the host.
  bool allows_host(Connection& peer, const std::optional<std::string>& host) const {
    if (!host || host == peer.allowed_host) return true;
    if (!options_.hosts.allow(*host) &&
        !threads_.is_certified_for(thread_, plain_host_name(host->substr(0, host->rfind(':')))))
      return false;
    peer.allowed_host = host;
    return true;
  }

  // The response that does not depend on the body, if there is one.
  std::optional<ApiResponse> answer_to_head(Connection& peer, ApiRoute route, const HttpHead& head,
                                            const Result<std::string>& caller, bool is_numbered) {
    if (!peer.user()) return unread_request(peer.user().error(), is_numbered);
    if (!peer.is_admitted)
      return unread_request(
          {ErrorCode::kBusy,
           fmt::format(
               "too many connections: the limit is {}, and three quarters of that for one name",
               limits_.most())},
          is_numbered);
    if (!allows_host(peer, head.host))
      return unread_request(
          {ErrorCode::kPermission,
           "Host: this host name is not allowed; http_names in the configuration adds names"},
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
    if (head.doubled)
      return unread_request(
          {ErrorCode::kInvalidArgument, *head.doubled + ": expected this header only once"},
          is_numbered);
    if (!caller) return api_error(caller.error());
    if (head.is_compressed)
      return api_error(
          {ErrorCode::kInvalidArgument, "Content-Encoding: send the body uncompressed"});
    if (const Result<void> same = current_journal().check(head.journal, head.lineage); !same)
      return other_journal(same.error(), is_numbered);
    if (is_document && (peer.rights().read || peer.rights().write || peer.reads_log()))
      return ApiResponse{.body = codec().open_api()};
    if (reads_state(route)) {
      if (peer.reads_log()) return std::nullopt;
      peer.note_refusal(submit_wire::lack_of_log_permission().text());
      return api_error(submit_wire::lack_of_log_permission());
    }
    const bool reads = route == ApiRoute::kQuery;
    if (reads ? peer.rights().read : peer.rights().write) return std::nullopt;
    const std::string why = fmt::format("{} is not among the replica's `{}`",
                                        peer.identity()->title(), reads ? "readers" : "writers");
    peer.note_refusal(why);
    return unread_request({ErrorCode::kPermission, why}, is_numbered);
  }

  // The frame of a task has room for all its temporaries, and a thousand requests may wait. So the
  // reading has a task of its own.
  Task<std::expected<ApiRequest, ApiResponse>> read_request(Connection& peer, HttpStream& stream,
                                                            ApiRoute route, const HttpHead& head,
                                                            MemoryShare& share) {
    const bool is_numbered = route == ApiRoute::kSubmit && (head.number || head.idempotency_key);
    const Result<std::string> caller = caller_of(head, peer, roles_, options_.origins);
    std::optional<ApiResponse> early = answer_to_head(peer, route, head, caller, is_numbered);
    if (early && head.awaits_continue) co_return std::unexpected(*std::move(early));
    const bool has_body = stream.has_body(head);
    Result<std::string> body =
        co_await in_time<std::string>(has_body, stream.read_body(head, early ? nullptr : &share));
    if (early) co_return std::unexpected(*std::move(early));
    if (!body) co_return std::unexpected(unread_request(body.error(), is_numbered));
    const ApiInput input{.route = route,
                         .parameters = head.parameters,
                         .client = head.client,
                         .number = head.number,
                         .peer = *caller,
                         .body = *body,
                         .key = head.idempotency_key,
                         .since = head.since,
                         .heartbeats = head.heartbeats,
                         .applied = TxId{shared_.applied}};
    Result<ApiRequest> request;
    const auto on_worker = [&] { request = codec_in(codec_of_worker_).decode(input); };
    if (body->size() <= kApiInlineBytesMax)
      request = codec().decode(input);
    else
      co_await worker_.run(on_worker);
    if (!request) co_return std::unexpected(api_error(request.error()));
    if (!share.resize(request->bytes.size()))
      co_return std::unexpected(unread_request(too_many_bytes_under_way(), is_numbered));
    co_return *std::move(request);
  }

  Task<ApiResponse> answer(Connection& peer, HttpStream& stream, ApiRoute route,
                           const HttpHead& head) {
    MemoryShare share(only_reads(route) ? all_.query_bytes : all_.write_bytes);
    auto request = co_await read_request(peer, stream, route, head, share);
    if (!request) co_return std::move(request.error());
    const bool waits = request->tag != 0;
    KJ_DEFER(if (waits)-- all_.waiting);
    if (waits && ++all_.waiting > connections_max_ / 2) co_return too_many_waits();
    peer.is_busy = true;
    KJ_DEFER(peer.is_busy = false);
    if (route == ApiRoute::kCall && limits_.open() > kApiFleetConnections) co_await next_tick();
    kj::Promise<ApiResponse> running = run(peer, stream, route, *request);
    if (request->heartbeats > 0)
      running = heartbeats_.send_during(kj::mv(running), stream, route, *request);
    co_return co_await kj::mv(running);
  }

  ApiResponse too_many_waits() const {
    return api_error({ErrorCode::kBusy,
                      fmt::format("too many queries wait: the limit is {}", connections_max_ / 2)},
                     429);
  }

  kj::Promise<ApiResponse> run(const Connection& peer, HttpStream& stream, ApiRoute route,
                               const ApiRequest& request) {
    // The leader would commit the write, and this replica could never answer it (U9).
    if (route == ApiRoute::kSubmit && shared_.stands_still)
      return codec().encode(route,
                            fail(ErrorCode::kBusy,
                                 "not submitted: this standby applies no transactions now; "
                                 "`varve ha status` says why"),
                            request.id.has_value());
    kj::Promise<Result<ApiAnswer>> running = requests_.run(route, request);
    if (request.tag != 0 ||
        route == ApiRoute::kChanges)  // or a client that has left would keep its place for minutes
      running = running.exclusiveJoin(stream.when_input_ends().then([]() -> Result<ApiAnswer> {
        return fail(ErrorCode::kBusy, "the wait has ended, because its connection closes");
      }));
    else if (limits_.open() > limits_.most() / 2)
      running = running.exclusiveJoin(when_given_up(stream, route));
    return running.then([this, &peer, &stream, route,
                         &request](Result<ApiAnswer>&& result) -> kj::Promise<ApiResponse> {
      if (!result) result = fail(peer.shown(result.error()));
      if (auto reused = refusal_of_reused_key(request, result)) return *std::move(reused);
      if (!result || !result->large)
        return codec().encode(route, std::move(result), request.id.has_value());
      if (result->large->answer.reply.data.size() <= kApiInlineBytesMax)
        return encode_large(codec(), route, *result);
      return run_on(worker_, [this, route, answer = *std::move(result)] {
        return encode_large(codec_in(codec_of_worker_), route, answer);
      });
    });
  }

  // The first waiter encodes the answer for all. The body then counts until the last one has it.
  ApiResponse encode_large(const ApiCodec& codec, ApiRoute route, const ApiAnswer& answer) const {
    struct Body {
      std::string bytes;
      std::shared_ptr<const void> share;
    };
    SharedAnswer& large = *answer.large;
    std::call_once(large.encoded, [&] {
      ApiResponse made = codec.encode(route, answer);
      std::shared_ptr<const void> share =
          requests_.room_of(route).hold(made.body.size(), large.share->has_passed_line);
      const auto body = std::make_shared<Body>(std::exchange(made.body, {}), std::move(share));
      made.large_body = {body, &body->bytes};
      large.response = std::make_shared<const ApiResponse>(std::move(made));
    });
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
    co_return fail(only_reads(route) ? ErrorCode::kBusy : ErrorCode::kOutcomeUnknown,
                   "the port is crowded, and this connection closes");
  }

  const Options& options_;
  const RealIoThreads& threads_;
  Shared& all_;
  const unsigned thread_;
  Clock& clock_;
  SharedWithHttp& shared_ = *options_.shared;
  const std::uint32_t connections_max_ = options_.connections_max;
  ConnectionLimits& limits_ = *all_.limits;
  Shared::Counts& counts_ = all_.counts.at(thread_);
  ApiRequests requests_;
  ApiHeartbeats heartbeats_;
  PeerRoles roles_;
  std::optional<ApiCodec> codec_;
  std::optional<ApiCodec> codec_of_worker_;
  ThreadPool worker_;
  Signal tick_;
  bool ticks_ = false;
  Tasks tasks_;  // destroyed first
};

Result<std::unique_ptr<ApiServer>> ApiServer::start(Options options, RealIoThreads& threads,
                                                    ReplicaEntries replica,
                                                    const PeerRoles& roles) {
  TRY(ApiCodec::of(options.schemas));
  auto server = std::make_unique<ApiServer>(std::move(options), threads, replica);
  ASSIGN_OR_RETURN(kj::Own<Listener> listener,
                   threads.listen_on(accepting_thread_of(threads), server->options_.listen));
  TRY(server->loop_.ask<void>([&]() -> kj::Promise<Result<void>> {
    server->open(kj::mv(listener), roles);
    return ok();
  }));
  return server;
}

ApiServer::ApiServer(Options options, RealIoThreads& threads, ReplicaEntries replica)
    : options_(std::move(options)),
      threads_(threads),
      shared_(new Shared{
          {replica, AnswerBudget::of_queries(options_.answer_bytes_max),
           AnswerBudget::of_effects(options_.answer_bytes_max), options_.shared->query_time_max},
          std::vector<Shared::Counts>(threads.count()),
          PeerLogs(options_.log)}) {}

ApiServer::~ApiServer() noexcept {
  stop();
}

void ApiServer::open(kj::Own<Listener> listener, const PeerRoles& roles) {
  port_ = listener->port();
  DescriptorPool& pool = options_.shared->descriptors;
  // The reserve is for the other replicas.
  shared_->limits.emplace(loop_.seams().clock, options_.connections_max, &pool, pool.most / 16)
      .spread_over(threads_);
  const auto make_part = [this, roles](const std::shared_ptr<IoLink>& link) {
    return kj::heap<OnThread>(*this, link, roles);
  };
  const StateMachine& machine = shared_->requests.replica.machine;
  shared_->port.emplace(
      threads_, kj::mv(listener),
      IoPort::Options{.make_part = make_part,
                      .load = options_.shared->load,
                      .measures_load = detail::MachineHooks::of(machine).timers != nullptr,
                      .is_http = true,
                      .accepting_thread = accepting_thread_of(threads_),
                      .pool = &pool,
                      .failed_handshakes = &shared_->refused_connections});
}

void ApiServer::set_roles(const PeerRoles& roles) {
  std::ignore = loop_.ask<void>([&]() -> kj::Promise<Result<void>> {
    if (!shared_->port) return ok();
    shared_->port->tell_all<OnThread>([roles](OnThread& part) { part.set_roles(roles); });
    return shared_->port->when_all_have_heard().then([] { return ok(); });
  });
}

std::string ApiServer::metrics() const {
  PrometheusWriter out;
  decltype(Shared::Counts::responses) responses;
  for (Shared::Counts& of_thread : shared_->counts) {
    const std::scoped_lock lock(of_thread.mutex);
    for (const auto& [kind, count] : of_thread.responses) responses[kind] += count;
  }
  out.family("varve_replica_http_requests_total", "counter",
             "Responses of the HTTP interface, by route and status.");
  for (const auto& [kind, count] : responses) {
    const auto route = static_cast<std::size_t>(kind.first);
    out.sample({{"route", route < kApiPaths.size() ? kApiPaths.at(route) : "other"},
                {"status", std::to_string(kind.second)}},
               count);
  }
  out.family("varve_replica_http_refused_connections_total", "counter",
             "Connections at replica.api that failed in the handshake, came from a refused user, "
             "or found no room.");
  out.sample({}, shared_->refused_connections.load());
  out.family("varve_replica_key_table_ratio", "gauge",
             "How full the table of idempotency keys is; at 1 the leader refuses new keys.");
  out.sample({}, static_cast<double>(options_.shared->key_table_bytes) / kKeyTableBytesMax);
  return out.text();
}

void ApiServer::stop() {
  std::ignore = loop_.ask<void>([this]() -> kj::Promise<Result<void>> {
    if (!shared_->port) return ok();
    return shared_->port->stop().then([this] {
      shared_->port.reset();
      shared_->limits.reset();
      return ok();
    });
  });
}

}  // namespace varve
