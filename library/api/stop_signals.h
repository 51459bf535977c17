// Handles SIGTERM, SIGINT and SIGHUP for as long as the object lives. The handler sets a flag and
// posts a semaphore, so it works on whichever thread gets the signal, whatever the threads' masks.
//
// Threads: one thread calls wait(); any thread may call wake().
#pragma once

#include <array>
#include <csignal>
#include <cstdint>
#include <memory>

#include "varve/error.h"

namespace varve {

class StopSignals {
 public:
  enum class Event : std::uint8_t { kStop, kReload };

  // Installs the handlers. kBusy: another StopSignals exists in this process.
  static Result<std::unique_ptr<StopSignals>> take();
  // Restores the previous handlers.
  ~StopSignals();
  StopSignals(const StopSignals&) = delete;
  StopSignals& operator=(const StopSignals&) = delete;

  Event wait();
  // Makes wait() return kStop, as SIGTERM does.
  void wake();

 private:
  StopSignals();

  std::array<struct sigaction, 3> before_{};
};

}  // namespace varve
