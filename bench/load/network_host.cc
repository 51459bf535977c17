#include "bench/load/network_host.h"

#include <fmt/format.h>

#include <chrono>
#include <future>
#include <memory>
#include <sstream>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/text/json_writer.h"
#include "bench/cluster/journal_chores.h"
#include "bench/cluster/replica_service.h"
#include "bench/load/bench_report.h"
#include "bench/load/counting_machine.h"
#include "bench/load/open_loop.h"
#include "varve/embedded_node.h"
#include "varve/replica.h"

namespace varve {
namespace {

// All processes of a machine have the same clock.
double monotonic_seconds() {
  return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

class NetworkHost {
 public:
  NetworkHost(const NetworkHostOptions& options, const LogSink& log)
      : options_(options), log_(log), payload_(options.payload_bytes, 'v') {}

  Result<void> obey(const std::string& command);

 private:
  Result<void> follow(const std::string& journal);
  void begin_work(Replica& replica, Epoch epoch);
  void end_work();
  void print_status();
  Result<void> measure_reads(unsigned threads, double seconds);

  const NetworkHostOptions& options_;
  const LogSink& log_;
  const std::string payload_;
  const TransactionSource source_ = [this](std::uint64_t) { return as_bytes(payload_); };
  // These four belong to the replica's loop.
  CountingMachine machine_;
  std::uint64_t acknowledged_ = 0;
  Epoch epoch_;               // of the newest acknowledgement
  double first_write_s_ = 0;  // the first acknowledgement in that epoch
  std::unique_ptr<OpenLoop> load_;
  std::promise<Replica*> started_;
  std::unique_ptr<Replica> replica_;  // destroyed first
};

Result<void> NetworkHost::obey(const std::string& command) {
  std::istringstream words(command);
  std::string verb;
  words >> verb;
  if (std::string journal; !replica_ && words >> journal) {
    if (verb == "format") return format_journal(journal);
    if (verb == "follow") return follow(journal);
  }
  if (replica_ && verb == "status") {
    print_status();
    return ok();
  }
  int threads = 0;
  double seconds = 0;
  if (replica_ && verb == "read" && words >> threads >> seconds && threads > 0)
    return measure_reads(static_cast<unsigned>(threads), seconds);
  return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is no command now", command));
}

Result<void> NetworkHost::follow(const std::string& journal) {
  Options engine;
  engine.journal = journal;
  engine.image_directory = options_.directory + "/images";
  engine.log = log_;
  ReplicaOptions roles;
  roles.name = options_.name;
  started_ = {};
  roles.active = [this, replica = started_.get_future().share()](const Reign& reign) {
    begin_work(*replica.get(), reign.epoch());
  };
  roles.standby = [this](const Error&) { end_work(); };
  ASSIGN_OR_RETURN(replica_, Replica::start(std::move(engine), std::move(roles), machine_));
  started_.set_value(replica_.get());
  return ok();
}

void NetworkHost::begin_work(Replica& replica, Epoch epoch) {
  const auto note = [this, epoch](const Committed&, std::chrono::steady_clock::time_point) {
    ++acknowledged_;
    if (std::exchange(epoch_, epoch) != epoch) first_write_s_ = monotonic_seconds();
  };
  load_ = std::make_unique<OpenLoop>(replica, options_.rate, source_, note);
  load_->start();
}

void NetworkHost::end_work() {
  if (const std::unique_ptr<OpenLoop> load = std::move(load_)) {
    if (const Result<void> ended = load->finish(); !ended)
      log_(LogLevel::kInfo, "the load ends: " + ended.error().text());
  }
}

void NetworkHost::print_status() {
  replica_->inspect([this] {
    JsonWriter json;
    json.begin_object();
    json.flag("active", replica_->status().role == Status::Role::kActive);
    json.field("applied", machine_.count());
    json.field("acknowledged", acknowledged_);
    json.field("epoch", epoch_.value);
    json.key("first_write_s");
    json.number(first_write_s_);
    json.end_object();
    fmt::print("{}\n", json.whole());
  });
}

Result<void> NetworkHost::measure_reads(unsigned threads, double seconds) {
  const double began = monotonic_seconds();
  const auto read = [&]() -> Result<double> {
    std::uint64_t count = 0;
    for (; monotonic_seconds() < began + seconds; ++count)
      TRY(replica_->view(Latest{std::chrono::seconds(10)}));
    return static_cast<double>(count);
  };
  std::vector<std::future<Result<double>>> readers(threads);
  for (auto& reader : readers) reader = std::async(std::launch::async, read);
  double reads = 0;
  for (auto& reader : readers) {
    ASSIGN_OR_RETURN(const double count, reader.get());
    reads += count;
  }
  BenchReport report;
  report.add_rates(reads, 0, monotonic_seconds() - began);
  report.print(true);
  return ok();
}

}  // namespace

Result<void> run_network_host(const NetworkHostOptions& options) {
  const LogSink log = [&options, file = log_to(options.directory + ".log")](LogLevel level,
                                                                            std::string_view line) {
    file(level, fmt::format("{:014.3f} {}: {}", monotonic_seconds(), options.name, line));
  };
  EmbeddedNodeOptions embedded;
  embedded.name = options.name;
  embedded.directory = options.directory + "/node";
  embedded.listen = options.listen;
  embedded.allow_insecure = true;
  embedded.prepared_segments = 1;  // no stock is filled beside a measurement
  embedded.log = log;
  ASSIGN_OR_RETURN(const auto node, EmbeddedNode::start(std::move(embedded)));
  NetworkHost host(options, log);
  serve_commands(node->port(), [&host](const std::string& command) { return host.obey(command); });
  return ok();
}

}  // namespace varve
