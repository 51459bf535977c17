// The readiness and the metrics of a Service's replica, and an HTTP server for them. The server is
// for a process that has no journal node to serve them.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "journal/node/copy/node_status.h"
#include "journal/wire/replica_health.h"
#include "library/server/request_counts.h"
#include "varve/embedded_node.h"
#include "varve/engine.h"

namespace varve {

// Returns the metrics in Prometheus's text format. `age` is the time since `status` was fetched.
std::string replica_metrics(const Status& status, std::chrono::duration<double> age);

// Caches the last status of a replica. The HTTP pages read this copy, so they answer even while the
// replica hangs.
// Threads: any.
class ReplicaMirror {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static Time now() { return std::chrono::steady_clock::now(); }

  // `applying` gives the transaction that is in apply(), or 0. Call it before all others.
  void watch_applies(std::function<TxId()> applying) { applying_ = std::move(applying); }
  // `hang` gives what has hung for long, or an empty text. Call it before all others too.
  void watch_hangs(std::function<std::string()> hang) { hang_ = std::move(hang); }
  // Records the progress of the load, before the replica has started.
  void note_load(const std::string& progress);
  // Records a status. Called once a second after the replica has started.
  void note(Status status, Time at = now());
  // `more` has further metrics as text.
  void note_requests(const RequestCounts& counts, const std::string& more);
  // The two names are the labels of the metrics. For `awaited_contact` see PortProbes.
  void note_health(const std::string& journal, const std::string& replica,
                   const wire::ReplicaHealth& health, const std::string& awaited_contact = {});

  // Returns the replica's health. The field `journal` is left empty, for the caller to fill in.
  OwnReplica look(Time at = now()) const;
  std::string metrics() const;

 private:
  std::function<TxId()> applying_ = [] { return TxId(); };
  std::function<std::string()> hang_ = [] { return std::string(); };
  mutable std::mutex mutex_;
  std::string load_progress_;  // this and all below: under mutex_
  std::optional<Status> status_;
  Time status_at_;
  std::string request_metrics_;
  std::string health_metrics_;
  std::string health_problem_;
  std::string awaited_contact_;
  bool has_caught_up_ = false;  // at least once since the replica started
};

// Serves /metrics, /healthz and /readyz on a thread of its own, until it is destroyed.
class ReplicaPages {
 public:
  // `replica` must outlive the pages. `why_restart`: see PageSources.
  // kIo: the address cannot be bound.
  static Result<std::unique_ptr<ReplicaPages>> start(const std::string& address,
                                                     std::vector<std::string> hosts,
                                                     const ReplicaMirror& replica,
                                                     std::function<std::string()> why_restart,
                                                     LogSink log);
  virtual ~ReplicaPages() = default;

  virtual unsigned port() const = 0;
};

}  // namespace varve
