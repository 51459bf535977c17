#include "library/api/loop_pulse.h"

#include <fmt/format.h>
#include <kj/exception.h>
#include <unistd.h>

#include <chrono>
#include <fstream>
#include <string>
#include <utility>

#include "base/loop/loop_thread.h"

namespace varve {
namespace {

// The loop may be waiting for a disk thread whose call is this old.
constexpr std::chrono::seconds kStalledDiskCall{2};

// The state D of proc(5). It follows the thread's name, which may itself have parentheses.
bool is_in_disk_wait(pid_t thread) {
  std::string stat;
  std::getline(std::ifstream(fmt::format("/proc/self/task/{}/stat", thread)), stat);
  const std::size_t name_end = stat.rfind(')');
  return name_end != std::string::npos && stat.compare(name_end, 3, ") D") == 0;
}

}  // namespace

LoopPulse::LoopPulse(LoopThread& loop, std::function<void()> on_beat) : loop_(loop) {
  beats_->on_beat = std::move(on_beat);
  ask_for_beat();
}

void LoopPulse::ask_for_beat() {
  beats_->is_due = true;
  KJ_ON_SCOPE_FAILURE(beats_->is_due = false);  // there was no memory for the post
  loop_.post([beats = beats_] {
    beats->thread = ::gettid();
    if (beats->on_beat) beats->on_beat();
    beats->is_due = false;
  });
}

bool LoopPulse::is_silent() {
  if (!beats_->is_due) {
    was_in_disk_wait_ = false;
    ask_for_beat();
    return false;
  }
  // An endless loop may write to a file now and then, so one look proves nothing.
  const bool waits = is_in_disk_wait(beats_->thread);
  if (std::exchange(was_in_disk_wait_, waits) && waits) return false;
  return loop_.seams().disk.oldest_call_age() < kStalledDiskCall;
}

}  // namespace varve
