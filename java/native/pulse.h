// Lets a replica's loop enter the JVM ten times a second. So an idle replica stands still when its
// JVM does, like a busy one, and another replica takes over after a lease. A long stop is logged.
#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>

#include "java/native/event_queue.h"
#include "java/native/java_call.h"
#include "varve/replica.h"

namespace varve::java {

class Pulse {
 public:
  // All three must outlive it.
  Pulse(Replica& replica, const JavaObject& peer, EventQueue& events);
  ~Pulse();
  Pulse(const Pulse&) = delete;

 private:
  void run(Replica& replica, const JavaObject& peer, EventQueue& events);
  bool rest();

  std::mutex mutex_;
  std::condition_variable ended_;
  bool ending_ = false;
  std::thread thread_;  // last: it uses the others
};

}  // namespace varve::java
