// Bounds the stop of a process that has got SIGTERM (protocol R177). Nothing that is acknowledged
// depends on a clean stop, so the process may end while some of its threads still wait.
#pragma once

#include <chrono>
#include <functional>
#include <thread>

#include "varve/error.h"
#include "varve/log_sink.h"

namespace varve {

class Service;

// Cutting a stop short takes less than 3 s more, and the time of a last image.
inline constexpr std::chrono::seconds kCleanStopMax{7};

// Ends the process, unless this object is destroyed within kCleanStopMax.
class StopDeadline {
 public:
  // `cut_short` then runs on a thread of its own. Its result decides the exit status.
  StopDeadline(LogSink log, std::function<Result<void>()> cut_short);

 private:
  std::jthread thread_;
};

// Runs `work` on a thread that nobody joins. False: `work` has not returned within `time`.
bool ends_within(std::chrono::milliseconds time, std::function<void()> work);

// For a process that ends while Service::stop() still waits: keeps the state in a last image, and
// stops the node. The service must never be destroyed afterwards. service.cc has this function.
Result<void> cut_stop_short(Service& service);

}  // namespace varve
