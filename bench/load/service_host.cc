#include "bench/load/service_host.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstring>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <sstream>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "bench/load/bench_report.h"
#include "bench/load/latency_histogram.h"
#include "tools/cluster/replica_service.h"
#include "varve/client.h"
#include "varve/embedded_node.h"
#include "varve/map_section.h"
#include "varve/replica.h"

namespace varve {
namespace {

constexpr std::size_t kServiceKeyBytes = 16;
constexpr std::size_t kServiceValueBytes = 256;

// A key and its value, which repeats the key. So a reader knows what it must get.
class ServiceEntry {
 public:
  explicit ServiceEntry(std::uint64_t number) {
    fmt::format_to(text_.data(), "{:016x}", number);
    for (std::size_t at = kServiceKeyBytes; at < text_.size(); at += kServiceKeyBytes)
      std::memcpy(&text_[at], text_.data(), kServiceKeyBytes);
  }

  Bytes bytes() const { return std::as_bytes(std::span(text_)); }
  Bytes key() const { return bytes().first(kServiceKeyBytes); }
  std::string_view value() const { return {&text_[kServiceKeyBytes], kServiceValueBytes}; }

 private:
  std::array<char, kServiceKeyBytes + kServiceValueBytes> text_{};
};

// A transaction is an entry, and a question is a key.
class ServiceState final : public StateMachine {
 public:
  SchemaInfo schema() const override {
    return {.compiled = "", .transaction_type = 0, .name = "bench"};
  }
  Reply apply(TxId, Bytes entry) override {
    entries_.put(key_of(entry), entry);
    return {};
  }
  Result<Reply> query(const StateView& view, Bytes question) const override {
    const auto entry = static_cast<const Frozen&>(view).entries.find(key_of(question));
    if (!entry || entry->size() < kServiceKeyBytes) return Reply{};
    const Bytes value = entry->subspan(kServiceKeyBytes);
    return Reply{.data = std::string(reinterpret_cast<const char*>(value.data()), value.size())};
  }
  std::shared_ptr<const StateView> freeze() override {
    return std::make_shared<Frozen>(entries_.freeze());
  }
  void save(std::shared_ptr<const StateView> view, ImageSink& sink) const override {
    sink.add_section({.id = 1, .name = "entries"},
                     parts_of(static_cast<const Frozen&>(*view).entries));
  }
  Result<void> load(ImageSource& source) override {
    reset();
    for (const ImageSource::Section& section : source.sections())
      if (section.info.id == 1) loader_.consume(source, section, key_of);
    return ok();
  }
  Result<void> finish_load() override { return loader_.finish(entries_); }
  void reset() override { entries_.clear(); }

 private:
  using Key = std::array<std::byte, kServiceKeyBytes>;
  struct Frozen final : StateView {
    explicit Frozen(FrozenMap<Key, Bytes> map) : entries(std::move(map)) {}
    FrozenMap<Key, Bytes> entries;
  };

  static Key key_of(Bytes entry) {
    Key key{};
    std::copy_n(entry.begin(), std::min(entry.size(), key.size()), key.begin());
    return key;
  }

  PersistentMap<Key, Bytes> entries_;
  MapLoader<Key> loader_;
};

// A Client or a Replica. Its completions come one after the other.
struct ServiceDoor {
  template <typename Target>
  explicit ServiceDoor(Target* target)
      : submit([target](Bytes entry, Engine::Completion done) {
          target->submit(entry, std::move(done));
        }),
        query([target](Bytes key, QueryCompletion done) {
          target->query(key, Latest{}, std::move(done));
        }) {}

  std::function<void(Bytes, Engine::Completion)> submit;
  std::function<void(Bytes, QueryCompletion)> query;
  LatencyHistogram latencies;
};

// One measurement. Each answer starts the next call.
class ServiceTurn {
 public:
  ServiceTurn(const std::string& verb, std::uint64_t keys)
      : reads_(verb == "read"), fills_(verb == "fill"), keys_(keys) {}

  Result<void> take(std::vector<ServiceDoor> doors, unsigned inflight, double seconds) {
    const auto began = Steady::now();
    end_ = began + std::chrono::microseconds(static_cast<std::int64_t>(seconds * 1e6));
    under_way_ = inflight;
    for (unsigned i = 0; i < inflight; ++i) call(doors[i % doors.size()], Steady::now());
    std::unique_lock lock(mutex_);
    drained_.wait(lock, [this] { return under_way_ == 0; });
    if (error_) return fail(*error_);
    const std::chrono::duration<double> taken = Steady::now() - began;
    LatencyHistogram all;
    for (const ServiceDoor& door : doors) all.add(door.latencies);
    BenchReport report;
    report.add_rates(static_cast<double>(all.count()), 0, taken.count());
    report.add_latencies(all);
    report.print(true);
    return ok();
  }

 private:
  using Steady = std::chrono::steady_clock;

  void call(ServiceDoor& door, Steady::time_point began) {
    const std::uint64_t count = calls_++;
    if (fills_ && count >= keys_) return leave(std::nullopt);
    const std::uint64_t number = fills_ ? count : ((count * 0x9e3779b97f4a7c15) >> 32) % keys_;
    const ServiceEntry entry(number);
    if (!reads_) {
      return door.submit(entry.bytes(), [this, &door, began](const Result<Committed>& done) {
        if (!done) return leave(done.error());
        answered(door, began);
      });
    }
    door.query(entry.key(), [this, &door, began, number](const Result<Answer>& answer) {
      if (!answer) return leave(answer.error());
      if (answer->reply.data != ServiceEntry(number).value())
        return leave(Error(ErrorCode::kDamaged, fmt::format("key {} has a wrong value", number)));
      answered(door, began);
    });
  }

  void answered(ServiceDoor& door, Steady::time_point began) {
    const auto now = Steady::now();
    door.latencies.add(now - began);
    if (now >= end_ && !fills_) return leave(std::nullopt);
    call(door, now);
  }

  void leave(std::optional<Error> error) {
    const std::lock_guard lock(mutex_);
    if (!error_) error_ = std::move(error);
    if (--under_way_ == 0) drained_.notify_one();
  }

  const bool reads_;
  const bool fills_;
  const std::uint64_t keys_;
  Steady::time_point end_;
  std::atomic<std::uint64_t> calls_{0};
  std::mutex mutex_;  // for the three below
  std::condition_variable drained_;
  unsigned under_way_ = 0;
  std::optional<Error> error_;
};

class ServiceHost {
 public:
  explicit ServiceHost(const ServiceHostOptions& options) : options_(options) {}

  Result<void> obey(const std::string& command) {
    std::istringstream words(command);
    std::string verb;
    words >> verb;
    if (verb == "start" && !node_ && !options_.directory.empty()) return start();
    if (verb == "status" && replica_) {
      const Status status = replica_->status();
      BenchReport report;
      report.add("leads", status.role == Status::Role::kActive ? 1 : 0);
      report.add("applied", static_cast<double>(status.applied.value));
      report.add("terms", terms_);
      report.add("lease_ms", static_cast<double>(status.lease.count()));
      report.print(true);
      return ok();
    }
    unsigned clients = 0;
    unsigned inflight = 0;
    double seconds = 0;
    if ((verb != "write" && verb != "read" && verb != "fill") ||
        !(words >> clients >> inflight >> seconds) || (clients == 0 && !replica_))
      return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is no command now", command));
    ASSIGN_OR_RETURN(std::vector<ServiceDoor> doors, open_doors(clients));
    return ServiceTurn(verb, options_.keys).take(std::move(doors), inflight, seconds);
  }

 private:
  TlsFiles tls_of(const std::string& owner) const {
    if (options_.tls.empty()) return {};
    const std::string stem = options_.tls + "/" + owner;
    return {stem + ".pem", stem + ".key", options_.tls + "/authority.pem"};
  }

  Result<void> start() {
    EmbeddedNodeOptions node;
    node.directory = options_.directory + "/node";
    node.listen = fmt::format("127.0.0.1:{}", options_.node_port);
    node.tls = tls_of("member");
    node.log = log_to(options_.directory + ".log");
    Options engine;
    engine.journal = options_.journal;
    engine.image_directory = options_.directory + "/images";
    engine.tls = node.tls;
    engine.log = node.log;
    ReplicaOptions roles;
    roles.name = roles.address = fmt::format("localhost:{}", options_.client_port);
    roles.listen = fmt::format("127.0.0.1:{}", options_.client_port);
    roles.format_if_empty = true;
    roles.start_patience = std::chrono::seconds(20);
    roles.active = [this](const Reign&) { ++terms_; };
    if (node.tls.any()) {
      node.writers = node.admins = {"localhost"};
      node.readers = roles.writers = roles.readers = {"localhost", "client"};
    }
    ASSIGN_OR_RETURN(node_, EmbeddedNode::start(std::move(node)));
    ASSIGN_OR_RETURN(replica_, Replica::start(std::move(engine), std::move(roles), state_));
    return ok();
  }

  Result<std::vector<ServiceDoor>> open_doors(unsigned clients) {
    std::vector<ServiceDoor> doors;
    if (clients == 0) doors.emplace_back(replica_.get());
    for (unsigned i = 0; i < clients; ++i) {
      if (i == clients_.size()) {
        ClientOptions options;
        options.journal = options_.journal;
        options.tls = tls_of("client");
        ASSIGN_OR_RETURN(std::unique_ptr<Client> client, Client::open(std::move(options)));
        clients_.push_back(std::move(client));
      }
      doors.emplace_back(clients_[i].get());
    }
    return doors;
  }

  const ServiceHostOptions& options_;
  std::atomic<unsigned> terms_{0};
  ServiceState state_;
  std::unique_ptr<EmbeddedNode> node_;
  std::unique_ptr<Replica> replica_;
  std::vector<std::unique_ptr<Client>> clients_;
};

}  // namespace

Result<void> run_service_host(const ServiceHostOptions& options) {
  ServiceHost host(options);
  serve_commands(options.node_port,
                 [&host](const std::string& command) { return host.obey(command); });
  return ok();
}

}  // namespace varve
