#include "bench/load/service_host.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstring>
#include <fstream>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <sstream>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "base/result.h"
#include "bench/cluster/replica_service.h"
#include "bench/load/bench_report.h"
#include "bench/load/change_readers.h"
#include "bench/load/latency_histogram.h"
#include "bench/load/service_state.h"
#include "bench/load/service_workers.h"
#include "bench/load/state_costs.h"
#include "bench_load/service.capnp.h"
#include "varve/client.h"
#include "varve/service.h"

namespace varve {
namespace {

constexpr unsigned kEntriesOfAFill = 100;

using kv_bench::Get;
using kv_bench::Put;
using Values = ServiceEntry::Values;

MessageBytes put_of(Values values, std::uint64_t first, unsigned count, bool is_counted = false) {
  return make_message<Put>([&](Put::Builder put) {
    put.setIsCounted(is_counted);
    std::uint64_t number = first;
    for (kv_bench::Entry::Builder made : put.initEntries(count)) {
      const ServiceEntry entry(number++, values);
      made.setKey(entry.key());
      made.setValue(kj::arrayPtr(entry.value().data(), entry.value().size()).asBytes());
    }
  });
}

std::uint64_t scattered(std::uint64_t count, std::uint64_t keys) {
  return ((count * 0x9e3779b97f4a7c15) >> 32) % keys;
}

std::optional<Error> fault_of(const Result<Answer>& answer, std::uint64_t number, Values values) {
  if (!answer) return answer.error();
  if (answer->reply.data == ServiceEntry(number, values).value()) return std::nullopt;
  return Error(ErrorCode::kDamaged, fmt::format("key {} has a wrong value", number));
}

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
  ServiceTurn(const std::string& verb, std::uint64_t keys, Values values)
      : reads_(verb == "read"),
        fills_(verb == "fill"),
        varies_(verb == "vary"),
        keys_(keys),
        values_(values) {}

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
    const std::uint64_t number = fills_ ? count * kEntriesOfAFill : scattered(count, keys_);
    if (number >= keys_) return leave(std::nullopt);
    if (!reads_) {
      const auto entries = std::min<std::uint64_t>(fills_ ? kEntriesOfAFill : 1, keys_ - number);
      const MessageBytes put =
          varies_ ? put_of_kind(kv_bench::Kind::RECORD, number, 1, 0,
                                ServiceEntry(began.time_since_epoch().count()).value())
                  : put_of(values_, number, static_cast<unsigned>(entries));
      return door.submit(put.bytes(), [this, &door, began](const Result<Committed>& done) {
        if (!done) return leave(done.error());
        answered(door, began);
      });
    }
    door.query(get_of(number, values_).bytes(),
               [this, &door, began, number](const Result<Answer>& answer) {
                 if (std::optional<Error> fault = fault_of(answer, number, values_))
                   return leave(std::move(fault));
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
  const bool varies_;  // each write has a new value, so the answer of a watch changes
  const std::uint64_t keys_;
  const Values values_;
  Steady::time_point end_;
  std::atomic<std::uint64_t> calls_{0};
  std::mutex mutex_;  // for the three below
  std::condition_variable drained_;
  unsigned under_way_ = 0;
  std::optional<Error> error_;
};

// Counted writes at a fixed rate, and a read with each tenth one. The latency of a write begins
// when it is due.
class ServicePace {
 public:
  ServicePace(std::vector<ServiceDoor> doors, double rate, std::uint64_t keys, Values values)
      : doors_(std::move(doors)), rate_(rate), keys_(keys), values_(values), thread_([this] {
          run();
        }) {}
  ~ServicePace() { stop(); }

  // Waits for all answers, and prints the figures.
  Result<void> end() {
    stop();
    if (error_) return fail(*error_);
    const std::chrono::duration<double> taken = Steady::now() - began_;
    BenchReport report;
    report.add("writes", static_cast<double>(latencies_.count()));
    report.add_rates(static_cast<double>(latencies_.count()), 0, taken.count());
    report.add_latencies(latencies_);
    report.print(true);
    return ok();
  }

 private:
  using Steady = std::chrono::steady_clock;

  void stop() {
    is_over_ = true;
    if (thread_.joinable()) thread_.join();
    std::unique_lock lock(mutex_);
    drained_.wait(lock, [this] { return under_way_ == 0; });
  }

  void run() {
    for (std::uint64_t count = 0; !is_over_; ++count) {
      const std::chrono::duration<double> offset(static_cast<double>(count) / rate_);
      const auto due = began_ + std::chrono::duration_cast<Steady::duration>(offset);
      std::this_thread::sleep_until(due);
      const ServiceDoor& door = doors_[count % doors_.size()];
      const std::uint64_t number = scattered(count, keys_);
      ++under_way_;
      door.submit(put_of(values_, number, 1, true).bytes(),
                  [this, due](const Result<Committed>& done) {
                    leave(done ? std::nullopt : std::optional(done.error()), due);
                  });
      if (count % 10 != 0) continue;
      ++under_way_;
      door.query(get_of(number, values_).bytes(), [this, number](const Result<Answer>& answer) {
        leave(fault_of(answer, number, values_), std::nullopt);
      });
    }
  }

  void leave(std::optional<Error> error, std::optional<Steady::time_point> due) {
    const std::scoped_lock lock(mutex_);
    if (due) latencies_.add(Steady::now() - *due);
    if (!error_) error_ = std::move(error);
    if (--under_way_ == 0) drained_.notify_one();
  }

  const std::vector<ServiceDoor> doors_;
  const double rate_;
  const std::uint64_t keys_;
  const Values values_;
  const Steady::time_point began_ = Steady::now();
  std::atomic<bool> is_over_{false};
  std::atomic<std::uint64_t> under_way_{0};
  std::mutex mutex_;  // for the three below
  std::condition_variable drained_;
  LatencyHistogram latencies_;
  std::optional<Error> error_;
  std::thread thread_;
};

class ServiceHost {
 public:
  explicit ServiceHost(const ServiceHostOptions& options) : options_(options) {}

  Result<void> obey(const std::string& command) {
    std::istringstream words(command);
    std::string verb;
    words >> verb;
    if (verb == "start" && !service_ && !options_.directory.empty()) return start();
    if (verb == "status" && service_) return print_status();
    if (verb == "checkpoint" && service_)
      return service_->replica().checkpoint().transform([](TxId) {});
    if (verb == "count" && !clients_.empty()) return print_count();
    if (verb == "end" && pace_) return std::exchange(pace_, nullptr)->end();
    if (verb == "digits" || verb == "bytes") {
      values_ = verb == "digits" ? Values::kDigits : Values::kBytes;
      return ok();
    }
    if (std::string file; verb == "sets" && std::getline(words >> std::ws, file))
      return write_sets(file);
    if (workers_.obey(verb, words)) return ok();
    if (verb == "unwatch") {
      workers_.drop_watches();
      return ok();
    }
    if (unsigned count = 0; verb == "take" && words >> count) return readers_.take(access(), count);
    if (unsigned count = 0; verb == "follow" && words >> count)
      return readers_.follow(access(), count);
    unsigned thousands = 0;
    if (std::string what;
        verb == "cost" && words >> what >> thousands && !options_.directory.empty())
      return print_state_costs(what, thousands, options_.directory);
    unsigned clients = 0;
    if (double rate = 0; verb == "begin" && words >> clients >> rate && clients > 0 && rate > 0) {
      ASSIGN_OR_RETURN(std::vector<ServiceDoor> doors, open_doors(clients));
      pace_ = std::make_unique<ServicePace>(std::move(doors), rate, options_.keys, values_);
      return ok();
    }
    unsigned inflight = 0;
    double seconds = 0;
    if ((verb != "write" && verb != "read" && verb != "fill" && verb != "vary") ||
        !(words >> clients >> inflight >> seconds) || (clients == 0 && !service_))
      return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is no command now", command));
    ASSIGN_OR_RETURN(std::vector<ServiceDoor> doors, open_doors(clients));
    return ServiceTurn(verb, options_.keys, values_).take(std::move(doors), inflight, seconds);
  }

 private:
  Result<void> print_status() {
    const Status status = service_->replica().status();
    BenchReport report;
    report.add("leads", status.role == Status::Role::kActive ? 1 : 0);
    report.add("applied", static_cast<double>(status.applied.value));
    report.add("terms", terms_);
    if (timed_state_) report.add("expired", timed_state_->expired());
    report.add("lease_ms", static_cast<double>(status.lease.count()));
    report.add("backup_txid", static_cast<double>(status.backup.txid.value));
    report.print(true);
    return ok();
  }

  // All entries as SET commands in the protocol of Valkey and Redis.
  Result<void> write_sets(const std::string& file) const {
    std::ofstream out(file, std::ios::binary);
    for (std::uint64_t number = 0; number < options_.keys; ++number) {
      const ServiceEntry entry(number, values_);
      out << fmt::format("*3\r\n$3\r\nSET\r\n${}\r\n{}\r\n${}\r\n{}\r\n", entry.key().size(),
                         entry.key().cStr(), entry.value().size(), entry.value());
    }
    return out.flush() ? ok() : fail(ErrorCode::kIo, "cannot write " + file);
  }

  Result<void> print_count() {
    const MessageBytes question = make_message<Get>([](Get::Builder /*get*/) {});
    ASSIGN_OR_RETURN(const Answer answer, clients_.front()->query(question.bytes(), Latest{}));
    BenchReport report;
    report.add("writes", static_cast<double>(answer.reply.code));
    report.print(true);
    return ok();
  }

  TlsFiles tls_of(const std::string& owner) const {
    if (options_.tls.empty()) return {};
    const std::string stem = options_.tls + "/" + owner;
    return {stem + ".pem", stem + ".key", options_.tls + "/authority.pem"};
  }

  ClientOptions access() const {
    ClientOptions options;
    options.share_thread = true;
    options.journal = options_.journal;
    options.tls = tls_of("client");
    return options;
  }

  Result<void> start() {
    ServiceOptions all;
    all.replica.views_on_demand = true;
    EmbeddedNodeOptions& node = all.node.emplace();
    node.directory = options_.directory + "/node";
    node.listen = fmt::format("127.0.0.1:{}", options_.node_port);
    node.tls = tls_of("member");
    node.log = log_to(options_.directory + ".log");
    Options& engine = all.engine;
    engine.journal = options_.journal;
    engine.create_if_missing = true;
    engine.image_directory = node.directory + "/.images";
    engine.tls = node.tls;
    engine.log = node.log;
    engine.backup = options_.backup;
    if (options_.short_log) {
      engine.extra_transactions_kept = 0;
      engine.segment_transactions_max = 1000;
    }
    ReplicaOptions& roles = all.replica;
    roles.name = roles.address = fmt::format("localhost:{}", options_.client_port);
    roles.listen = fmt::format("127.0.0.1:{}", options_.client_port);
    roles.format_if_empty = true;
    roles.io_threads = options_.io_threads;
    roles.start_patience = std::chrono::minutes(10);
    roles.active = [this](const Reign&) { ++terms_; };
    if (node.tls.any()) {
      node.writers = node.admins = {"localhost"};
      node.readers = roles.writers = roles.readers = {"localhost", "client"};
    }
    if (options_.api_port != 0) all.api = fmt::format("127.0.0.1:{}", options_.api_port);
    // The start checks the members of the state, so it must see the state's own class.
    ASSIGN_OR_RETURN(service_, options_.has_timers
                                   ? Service::start(std::move(all), timed_state_.emplace())
                                   : Service::start(std::move(all), state_));
    return ok();
  }

  Result<std::vector<ServiceDoor>> open_doors(unsigned clients) {
    std::vector<ServiceDoor> doors;
    if (clients == 0) doors.emplace_back(&service_->replica());
    for (unsigned i = 0; i < clients; ++i) {
      if (i == clients_.size()) {
        ASSIGN_OR_RETURN(std::unique_ptr<Client> client, Client::open(access()));
        clients_.push_back(std::move(client));
      }
      doors.emplace_back(clients_[i].get());
    }
    return doors;
  }

  const ServiceHostOptions& options_;
  Values values_ = Values::kRepeated;
  std::atomic<unsigned> terms_{0};
  ServiceState state_;
  std::optional<TimedServiceState> timed_state_;
  std::unique_ptr<Service> service_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::unique_ptr<ServicePace> pace_;
  ServiceWorkers workers_{clients_};
  ChangeReaders readers_;
};

}  // namespace

Result<void> run_service_host(const ServiceHostOptions& options) {
  ServiceHost host(options);
  serve_commands(options.node_port,
                 [&host](const std::string& command) { return host.obey(command); });
  return ok();
}

}  // namespace varve
