// Tells from another thread whether an event loop still runs.
//
// Threads: one thread at a time calls is_silent(), about once a second.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <functional>
#include <memory>

namespace varve {

class LoopThread;

class LoopPulse {
 public:
  // `loop` must outlive each call of is_silent(). `on_beat` runs on the loop now and after each
  // look, also when this object has gone meanwhile.
  explicit LoopPulse(LoopThread& loop, std::function<void()> on_beat = nullptr);

  // True if the loop has not run since the last call, and does not wait for a disk. A restart would
  // not mend a disk.
  bool is_silent();

 private:
  struct Beats {
    std::function<void()> on_beat;
    std::atomic<bool> is_due = false;
    std::atomic<pid_t> thread = 0;
  };

  void ask_for_beat();

  LoopThread& loop_;
  std::shared_ptr<Beats> beats_ = std::make_shared<Beats>();
  bool was_in_disk_wait_ = false;
};

}  // namespace varve
