#include "library/api/stop_deadline.h"

#include <fmt/format.h>

#include <condition_variable>
#include <cstdlib>
#include <future>
#include <mutex>
#include <stop_token>
#include <utility>

#include "base/start_thread.h"

namespace varve {
namespace {

// The thread that hangs may be in the program's log.
constexpr std::chrono::milliseconds kLastLineMax{200};

void end_process_when_late(const std::stop_token& in_time, const LogSink& log,
                           const std::function<Result<void>()>& cut_short) {
  std::mutex mutex;
  std::condition_variable_any never;
  std::unique_lock lock(mutex);
  if (never.wait_for(lock, in_time, kCleanStopMax, [&] { return in_time.stop_requested(); }))
    return;
  const Result<void> kept = cut_short();
  ends_within(kLastLineMax, [&] {
    log(kept ? LogLevel::kWarning : LogLevel::kError,
        fmt::format("the stop has taken over {} s, so the process ends now: {}",
                    kCleanStopMax.count(),
                    kept ? "nothing acknowledged is lost" : kept.error().text()));
  });
  // Destructors and exit handlers would run beside the threads that still work.
  std::_Exit(kept ? EXIT_SUCCESS : EXIT_FAILURE);
}

}  // namespace

StopDeadline::StopDeadline(LogSink log, std::function<Result<void>()> cut_short) {
  const Result<void> started = start_thread(
      [&] { thread_ = std::jthread(end_process_when_late, log, std::move(cut_short)); });
  if (!started)
    log(LogLevel::kWarning, started.error().within("the stop has no time limit").text());
}

bool ends_within(std::chrono::milliseconds time, std::function<void()> work) {
  std::packaged_task<void()> task(std::move(work));
  const std::future<void> done = task.get_future();
  const Result<void> started = start_thread([&] { std::thread(std::move(task)).detach(); });
  return started && done.wait_for(time) == std::future_status::ready;
}

}  // namespace varve
