// The hand-over between a replica's loop and one thread that serves connections. Each side collects
// the work of one turn, and posts it as one batch, so a batch costs at most one wake-up. Where the
// loop serves the connections itself, the work runs at once.
//
// Threads:   each function says which side calls it. Any thread may drop the last pointer after
//            both sides have closed.
// Invariant: the work of one direction runs in order, and none runs on a side that has closed.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/io_threads.h"
#include "base/tasks.h"

namespace varve {

class IoLink final : public std::enable_shared_from_this<IoLink> {
 public:
  using Work = std::function<void()>;

  // `threads` must live until both sides have closed.
  IoLink(IoThreads& threads, unsigned thread) : threads_(threads), thread_{thread} {}
  ~IoLink() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  unsigned thread() const { return thread_.number; }

  // --- The thread's side ---
  Clock& clock() { return threads_.clock(thread()); }
  template <typename Function>
  void to_loop(Function&& work) {
    send(thread_, loop_, std::forward<Function>(work));
  }
  bool is_closed_at_thread() const { return thread_.is_closed; }
  void close_at_thread() { close(thread_); }

  // --- The loop's side ---
  template <typename Function>
  void to_thread(Function&& work) {
    send(loop_, thread_, std::forward<Function>(work));
  }
  bool is_closed_at_loop() const { return loop_.is_closed; }
  void close_at_loop() { close(loop_); }

  // Any thread, before the thread's side has closed. The work runs later on that side, in no batch.
  void post_to_thread(Work work) { threads_.post(thread(), std::move(work)); }

 private:
  // Only its own thread uses a side, so the two have separate cache lines.
  struct alignas(64) Side {
    const unsigned number = IoThreads::kLoop;
    bool is_closed = false;
    std::vector<Work> batch{};
    std::optional<Tasks> flushes{};
  };

  template <typename Function>
  void send(Side& from, Side& to, Function&& work) {
    if (from.is_closed) return;
    if (from.number != to.number) return add(from, to, std::forward<Function>(work));
    if (!to.is_closed) work();
  }
  void add(Side& from, Side& to, Work work);
  void flush(Side& from, Side& to);
  static void close(Side& side);

  IoThreads& threads_;
  Side loop_;
  Side thread_;
};

}  // namespace varve
