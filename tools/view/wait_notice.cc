#include "tools/view/wait_notice.h"

#include <fmt/format.h>
#include <unistd.h>

#include <condition_variable>
#include <functional>
#include <mutex>
#include <stop_token>
#include <tuple>
#include <utility>

#include "base/start_thread.h"

namespace varve {
namespace {

void watch_output(const std::stop_token& stop, const StandardOutput& out,
                  const StandardOutput& problems) {
  constexpr std::chrono::seconds kStep{1};
  std::mutex mutex;
  std::condition_variable_any never;
  std::unique_lock lock(mutex);
  std::chrono::seconds silent{0};
  std::chrono::seconds due = kFirstWaitNotice;
  std::uint64_t writes = 0;
  while (!never.wait_for(lock, stop, kStep, [&stop] { return stop.stop_requested(); })) {
    const std::uint64_t now = out.writes() + problems.writes();
    if (std::exchange(writes, now) != now) {
      silent = {};
      due = kFirstWaitNotice;
    } else if ((silent += kStep) >= due) {
      due *= 2;
      StandardOutput(STDERR_FILENO)
          .write(fmt::format("varve: note: still waiting for the journal after {} s\n",
                             silent.count()));
    }
  }
}

}  // namespace

std::jthread tell_of_long_waits(const StandardOutput& out, const StandardOutput& problems) {
  std::jthread thread;
  // At a limit of threads the command works without these notes.
  std::ignore = start_thread(
      [&] { thread = std::jthread(watch_output, std::cref(out), std::cref(problems)); });
  return thread;
}

}  // namespace varve
