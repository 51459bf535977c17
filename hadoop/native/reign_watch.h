// Tells Java when a reign begins and ends. With leases it also ends a reign that is of no use:
// - The JVM stands still. Varve's threads go on then, and would keep the lease for ever.
// - The replica is cut off from the nodes. Without a write it would not learn that another leads.
//
// Threads: any.
#pragma once

#include <chrono>
#include <mutex>
#include <optional>
#include <stop_token>

#include "hadoop/native/java_parts.h"
#include "varve/replica.h"

namespace varve::hadoop {

class ReignWatch {
 public:
  ReignWatch(EventQueue& events, std::chrono::milliseconds pause_max)
      : events_(events), pause_max_(pause_max) {}

  void on_active(Reign reign);
  void on_standby(const Error& why);

  // Watches until it is stopped.
  void run(Replica& replica, const std::stop_token& stop);

 private:
  std::optional<Error> reason_to_end(std::chrono::milliseconds lease);

  EventQueue& events_;
  const std::chrono::milliseconds pause_max_;
  std::mutex mutex_;
  std::optional<Reign> reign_;
  unsigned looks_without_hold_ = 0;
};

}  // namespace varve::hadoop
