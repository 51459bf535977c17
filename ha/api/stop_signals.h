// Handles SIGTERM, SIGINT and SIGHUP for as long as it lives. A signal may come to any thread, so
// this does not depend on the threads' masks.
//
// Threads: one waits; wake() is any thread's.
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

  // kBusy: there is one in this process already.
  static Result<std::unique_ptr<StopSignals>> take();
  // Gives the signals their old actions.
  ~StopSignals();
  StopSignals(const StopSignals&) = delete;
  StopSignals& operator=(const StopSignals&) = delete;

  Event wait();
  // As SIGTERM does.
  void wake();

 private:
  StopSignals();

  std::array<struct sigaction, 3> before_{};
};

}  // namespace varve
