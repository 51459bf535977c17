#include "library/api/stop_signals.h"

#include <semaphore.h>

#include <atomic>
#include <cerrno>
#include <mutex>

namespace varve {
namespace {

constexpr std::array<int, 3> kStopSignals{SIGTERM, SIGINT, SIGHUP};

// These are globals because a signal handler can reach nothing else. The semaphore is never
// destroyed, because a handler may still be running on another thread.
std::atomic<bool> signals_are_taken = false;
std::atomic<bool> stop_is_asked = false;
std::atomic<bool> reload_is_asked = false;
sem_t signal_came;
std::once_flag semaphore_is_made;

void note_signal(int number) {
  const int saved = errno;
  (number == SIGHUP ? reload_is_asked : stop_is_asked) = true;
  ::sem_post(&signal_came);
  errno = saved;
}

}  // namespace

Result<std::unique_ptr<StopSignals>> StopSignals::take() {
  if (signals_are_taken.exchange(true))
    return fail(ErrorCode::kBusy, "another Service handles the signals");
  return std::unique_ptr<StopSignals>(new StopSignals());
}

StopSignals::StopSignals() {
  std::call_once(semaphore_is_made, [] { ::sem_init(&signal_came, 0, 0); });
  stop_is_asked = reload_is_asked = false;
  struct sigaction action{};
  action.sa_handler = note_signal;
  action.sa_flags = SA_RESTART;
  for (std::size_t i = 0; i < kStopSignals.size(); ++i)
    ::sigaction(kStopSignals[i], &action, &before_[i]);
}

StopSignals::~StopSignals() {
  for (std::size_t i = 0; i < kStopSignals.size(); ++i)
    ::sigaction(kStopSignals[i], &before_[i], nullptr);
  signals_are_taken = false;
}

StopSignals::Event StopSignals::wait() {
  while (!stop_is_asked) {
    if (reload_is_asked.exchange(false)) return Event::kReload;
    ::sem_wait(&signal_came);
  }
  return Event::kStop;
}

void StopSignals::wake() {
  note_signal(SIGTERM);
}

}  // namespace varve
