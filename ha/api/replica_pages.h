// The metrics of a replica, and the pages that serve them where no journal node does.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "varve/engine.h"

namespace varve {

// In Prometheus's text format. `age` is that of the status.
std::string replica_metrics(const Status& status, std::chrono::duration<double> age);

// Serves /metrics and /healthz on a thread of its own, until it is destroyed.
class ReplicaPages {
 public:
  // `metrics` is called on that thread. kIo: the address cannot be bound.
  static Result<std::unique_ptr<ReplicaPages>> start(const std::string& address,
                                                     std::vector<std::string> hosts,
                                                     const std::function<std::string()>& metrics,
                                                     LogSink log);
  virtual ~ReplicaPages() = default;

  virtual unsigned port() const = 0;
};

}  // namespace varve
