#include "library/api/apply_watchdog.h"

#include <fmt/format.h>
#include <pthread.h>

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <utility>

#include "base/result.h"
#include "base/start_thread.h"
#include "library/state/apply_scope.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kApplyHangTime{3};

void watch_apply(const std::stop_token& stop, const StateMachine& machine, const LogSink& log) {
  ::pthread_setname_np(::pthread_self(), "varve-watchdog");
  std::mutex mutex;
  std::condition_variable_any never;
  std::unique_lock lock(mutex);
  TxId seen;
  TxId logged;
  while (!never.wait_for(lock, stop, kApplyHangTime, [&stop] { return stop.stop_requested(); })) {
    const TxId now = ApplyScope::txid_of(machine);
    if (std::exchange(seen, now) == now && now != TxId() && std::exchange(logged, now) != now)
      log(LogLevel::kWarning,
          fmt::format("apply() has not returned from transaction {} for {} s; if it hangs, see "
                      "docs/operating/failures.md",
                      now.value, kApplyHangTime.count()));
  }
}

}  // namespace

Result<std::jthread> start_apply_watchdog(const StateMachine& machine, LogSink log) {
  std::jthread thread;
  TRY(start_thread(
      [&] { thread = std::jthread(watch_apply, std::cref(machine), std::move(log)); }));
  return thread;
}

}  // namespace varve
