#include "library/http/replica_pages.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/http/http_server.h"
#include "base/kj_error.h"
#include "base/loop/loop_thread.h"
#include "base/real/host_name.h"
#include "base/result.h"
#include "base/text/utf8.h"
#include "journal/health/health_findings.h"
#include "journal/health/health_output.h"
#include "journal/health/prometheus_writer.h"
#include "journal/wire/work_findings.h"

namespace varve {
namespace {

class MetricsPage final : public PageService {
 public:
  MetricsPage(Clock& clock, PageHosts hosts, const ReplicaMirror& replica,
              std::function<std::string()> why_restart)
      : PageService(clock, std::move(hosts)),
        replica_(replica),
        why_restart_(std::move(why_restart)) {}

 private:
  kj::Promise<Answer> answer(std::string path, std::string /*query*/) override {
    if (path == "/metrics")
      return Answer{200, "text/plain; version=0.0.4; charset=utf-8", replica_.metrics()};
    if (path == "/healthz") {
      const std::string why = why_restart_();
      return why.empty() ? Answer{.body = "ok\n"}
                         : Answer{.code = 503, .body = escaped(why) + "\n"};
    }
    if (path != "/readyz")
      return Answer{.code = 404,
                    .body = "not found; the pages are /metrics, /healthz and /readyz\n"};
    const std::string problem = replica_.look().problem;
    if (problem.empty()) return Answer{.body = "ok\n"};
    return Answer{.code = 503, .body = "the replica does not serve: " + escaped(problem) + "\n"};
  }
  std::string host_advice() const override { return "http_names in the configuration adds names"; }

  const ReplicaMirror& replica_;
  const std::function<std::string()> why_restart_;
};

class LoopPages final : public ReplicaPages {
 public:
  explicit LoopPages(std::unique_ptr<LoopThread> loop) : loop_(std::move(loop)) {}
  ~LoopPages() noexcept override {
    static_cast<void>(loop_->ask<void>([this]() -> kj::Promise<Result<void>> {
      server_ = nullptr;
      page_ = nullptr;
      return ok();
    }));
  }

  Result<void> open(const std::string& address, const PageHosts& hosts,
                    const ReplicaMirror& replica, std::function<std::string()> why_restart) {
    return loop_->ask<void>([&] {
      const Seams seams = loop_->seams();
      page_ = kj::heap<MetricsPage>(seams.clock, hosts, replica, std::move(why_restart));
      return kj::evalNow([&] {
               return HttpServer::open(seams.network, seams.clock, address, *page_, seams.log);
             })
          .then(
              [this](kj::Own<HttpServer> server) {
                server_ = kj::mv(server);
                port_ = server_->port();
                return ok();
              },
              [](kj::Exception&& cause) -> Result<void> {
                return fail(ErrorCode::kIo,
                            fmt::format("serving the metrics: {}; try another http address",
                                        cause_of(cause)));
              });
    });
  }

  unsigned port() const override { return port_; }

 private:
  unsigned port_ = 0;  // written before open() returns
  // Used only on the loop.
  kj::Own<MetricsPage> page_;
  kj::Own<HttpServer> server_;
  std::unique_ptr<LoopThread> loop_;  // destroyed first
};

}  // namespace

std::string replica_metrics(const Status& status, std::chrono::duration<double> age) {
  PrometheusWriter out;
  const auto put = [&out](const std::string& name, auto value, std::string_view help) {
    out.family("varve_replica_" + name, name.ends_with("_total") ? "counter" : "gauge", help);
    out.sample({}, value);
  };
  const auto is = [&status](Status::Role role) -> std::uint64_t {
    return status.role == role ? 1 : 0;
  };
  using Seconds = std::chrono::duration<double>;
  put("status_age_seconds", age.count(),
      "Age of these values; it grows while the replica does not answer.");
  put("active", is(Status::Role::kActive), "1 while this replica leads.");
  put("failed", is(Status::Role::kFailed), "1 when an error has stopped this replica.");
  put("epoch", status.epoch.value, "Epoch of this replica as a writer.");
  put("committed_txid", status.committed.value, "Last transaction known to be committed.");
  put("applied_txid", status.applied.value, "Last transaction in the state.");
  put("behind_transactions", status.behind.transactions,
      "Committed transactions that a standby has not applied.");
  put("behind_seconds", Seconds(status.behind.time).count(),
      "For how long it has known the oldest of them.");
  put("queue_bytes", status.queue_bytes, "Bytes that are submitted and not yet durable.");
  put("frames_total", status.frames, "Frames that this replica has written.");
  put("transactions_total", status.frame_transactions, "Transactions in those frames.");
  put("bytes_total", status.frame_bytes, "Bytes of those frames.");
  put("skipped_transactions_total", status.skips.count,
      "Transactions at which apply() has thrown, and which this replica has skipped as leader.");
  put("image_txid", status.checkpoint.last_txid.value, "Last transaction in the newest image.");
  put("checkpoints_total", status.checkpoint.succeeded, "Checkpoints that have succeeded.");
  put("failed_checkpoints_total", status.checkpoint.failed, "Checkpoints that have failed.");
  put("timers", status.timers.count, "Leases and deadlines in the state.");
  put("expired_timers_total", status.timers.expired, "Timers that have expired in this term.");
  put("expiry_late_seconds", Seconds(status.timers.late).count(),
      "How long after its timer was first due the last expiry was applied.");
  out.family("varve_replica_map_records", "gauge", "Records in the map of the label map.");
  for (const Status::Memory::Map& map : status.memory.maps)
    out.sample({{"map", map.name}}, map.records);
  out.family("varve_replica_map_bytes", "gauge", "Encoded size of those records.");
  for (const Status::Memory::Map& map : status.memory.maps)
    out.sample({{"map", map.name}}, map.bytes);
  put("old_record_bytes", status.memory.old_bytes,
      "Memory that the maps keep for views and checkpoints.");
  put("allocator_bytes", status.memory.allocator_bytes,
      "Memory that the allocator of the maps holds, in use or free.");
  out.family("varve_replica_background", "gauge",
             "Always 1; the label state says how the work of the label work gets done here.");
  for (const BackgroundWork& work : status.background)
    out.sample({{"work", word_for(work.kind)}, {"state", word_for(work.state)}}, std::uint64_t{1});
  return out.text();
}

void ReplicaMirror::note_load(const std::string& progress) {
  const std::scoped_lock lock(mutex_);
  load_progress_ = progress;
}

// A standby learns only after its start how much was committed while it was loading. So its first
// status does not count as proof that it has caught up.
void ReplicaMirror::note(Status status, Time at) {
  constexpr std::chrono::milliseconds kClose{500};
  const std::scoped_lock lock(mutex_);
  // Under steady writes, a standby that waits for a leader of 0.9.0 never gets closer (R170).
  const bool is_close = status.behind.time < kClose || status.behind.awaits_leader;
  if (status.role == Status::Role::kActive || (status_ && is_close)) has_caught_up_ = true;
  status_ = std::move(status);
  status_at_ = at;
}

void ReplicaMirror::note_requests(const RequestCounts& counts, const std::string& more) {
  PrometheusWriter out;
  const auto put = [&out](const std::string& name, std::uint64_t value, std::string_view help) {
    out.family("varve_replica_" + name + "_total", "counter", help);
    out.sample({}, value);
  };
  put("queries", counts.queries, "Queries that this replica was asked to answer.");
  put("calls", counts.calls, "Calls that this replica was asked to answer.");
  put("watches", counts.watches, "Requests for the next answer of a watched query.");
  put("refused_connections", counts.refused_connections,
      "Connections at replica.listen that failed in the handshake, came from a refused user, or "
      "found no room.");
  const auto times = [&out](const std::string& name, const TimeHistogram& of,
                            std::string_view help) {
    out.family("varve_replica_" + name + "_seconds", "histogram", help);
    out.histogram({}, of);
  };
  times("submit", counts.submit_times, "Time from a write's arrival at the leader to its answer.");
  times("query", counts.query_times, "Time from a query's arrival to its answer.");
  times("call", counts.call_times, "Time from a call's arrival at the leader to its answer.");
  times("apply", counts.apply_times, "Duration of one apply() after the replica's start.");
  const std::scoped_lock lock(mutex_);
  request_metrics_ = out.text() + more;
}

void ReplicaMirror::note_health(const std::string& journal, const std::string& replica,
                                const wire::ReplicaHealth& health,
                                const std::string& awaited_contact) {
  const std::vector<HealthFinding> findings = judge_health(health);
  PrometheusWriter out;
  write_health(out, "varve_replica_", {{journal, replica, health, findings}});
  const std::scoped_lock lock(mutex_);
  health_metrics_ = out.text();
  const auto worst = std::ranges::find_if(findings, &HealthFinding::makes_unready);
  health_problem_ = worst == findings.end() ? "" : worst->text;
  awaited_contact_ = awaited_contact;
}

OwnReplica ReplicaMirror::look(Time at) const {
  using std::chrono::seconds;
  const std::scoped_lock lock(mutex_);
  OwnReplica own;
  if (status_)
    for (const Status::Memory::Map& map : status_->memory.maps)
      own.maps.push_back({map.name, map.records, map.bytes});
  const TxId applying = applying_();
  if (!status_) {
    own.problem = load_progress_.empty() ? "it waits for the journal" : load_progress_;
    if (applying.value != 0)
      own.problem = fmt::format("its start applies transaction {}", applying.value);
  } else if (at - status_at_ >= kHangTime + seconds(1)) {
    own.problem = fmt::format("it has not answered for {} s: {}", (at - status_at_) / seconds(1),
                              applying.value == 0
                                  ? "apply() or a disk call hangs"
                                  : fmt::format("apply() hangs at transaction {}", applying.value));
  } else if (const std::string hang = hang_(); !hang.empty()) {
    own.problem = hang;
  } else if (!status_->failure.empty()) {
    own.problem = status_->failure;
  } else if (status_->role == Status::Role::kClosed) {
    own.problem = "it is closed";
  } else if (!health_problem_.empty()) {
    own.problem = health_problem_;
  } else if (!has_caught_up_ || status_->behind.time >= kHangTime) {
    own.problem =
        fmt::format("it catches up, and lacks {} transaction{} that it knows of",
                    status_->behind.transactions, status_->behind.transactions == 1 ? "" : "s");
  } else {
    own.problem = awaited_contact_;
  }
  return own;
}

std::string ReplicaMirror::metrics() const {
  PrometheusWriter out;
  out.family("varve_replica_ready", "gauge",
             "1 while this replica serves clients; /readyz says why not.");
  out.sample({}, std::uint64_t{look().problem.empty()});
  out.family("varve_replica_hangs", "gauge",
             "1 while a part of this process has hung for half of replica.hang_time_ms.");
  out.sample({}, std::uint64_t{!hang_().empty()});
  const std::scoped_lock lock(mutex_);
  return out.text() + (status_ ? replica_metrics(*status_, now() - status_at_) : "") +
         request_metrics_ + health_metrics_;
}

Result<std::unique_ptr<ReplicaPages>> ReplicaPages::start(const std::string& address,
                                                          std::vector<std::string> hosts,
                                                          const ReplicaMirror& replica,
                                                          std::function<std::string()> why_restart,
                                                          LogSink log) {
  LoopThread::Options options{.name = "varve-metrics", .seams = {}, .tls = {}};
  options.seams.disk_threads = 1;
  options.seams.worker_threads = 1;
  options.seams.longest_spin = std::chrono::nanoseconds(0);
  options.seams.log = std::move(log);
  ASSIGN_OR_RETURN(auto loop, LoopThread::start(std::move(options)));
  auto pages = std::make_unique<LoopPages>(std::move(loop));
  hosts.push_back(host_name());
  TRY(pages->open(address, PageHosts(std::move(hosts)), replica, std::move(why_restart)));
  return pages;
}

}  // namespace varve
