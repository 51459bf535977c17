// Measures how a port keeps its callers waiting: in the listen queue, in a handshake, behind its
// busy thread, or by a refusal (protocol R107).
//
// Threads: any. Each thread of the port runs watch(), and read() works while such a thread hangs.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <mutex>

#include "base/clock.h"
#include "base/network.h"
#include "base/task.h"
#include "varve/types.h"

namespace varve {

class PortLoad {
 public:
  // Runs until it is dropped.
  Task<void> watch(Clock& clock, Listener& listener) {
    constexpr std::chrono::milliseconds kInterval{100};
    const auto own = begin_watch(clock.now());
    KJ_DEFER(end_watch(own));
    for (CallLoad load;;) {
      const auto now = clock.now();
      const auto due = now - (now % kInterval) + kInterval;
      note(*own, {load, due});
      co_await clock.after(due - now);
      co_await listener.when_caught_up();
      load = listener.load() += {clock.now() - due};
    }
  }

  // A peer that may call has got no service.
  void turn_away() {
    const std::scoped_lock lock(mutex_);
    ++turned_away_;
  }

  CallLoad read(std::chrono::nanoseconds now) const {
    const std::scoped_lock lock(mutex_);
    CallLoad all{.turned_away = turned_away_};
    for (const Look& look : looks_)
      all += {look.seen.oldest_age + (now - std::min(now, look.next)), look.seen.turned_away};
    return all;
  }

 private:
  // The last one of a thread.
  struct Look {
    CallLoad seen;
    std::chrono::nanoseconds next{0};
  };
  using Looks = std::list<Look>;

  Looks::iterator begin_watch(std::chrono::nanoseconds now) {
    const std::scoped_lock lock(mutex_);
    return looks_.insert(looks_.end(), {{}, now});
  }
  void note(Look& own, const Look& newer) {
    const std::scoped_lock lock(mutex_);
    own = newer;
  }
  void end_watch(Looks::iterator own) {
    const std::scoped_lock lock(mutex_);
    looks_.erase(own);
  }

  mutable std::mutex mutex_;
  Looks looks_;
  std::uint64_t turned_away_ = 0;
};

// What a replica shares with its HTTP port.
struct SharedWithHttp {
  PortLoad load;
  DescriptorPool descriptors;
  Uuid namespace_id{};                     // of the journal; set before the port opens
  std::atomic<std::uint64_t> lineage = 0;  // rises if the replica reopens a repaired journal
  std::atomic<std::uint64_t> applied = 0;  // the replica's last txid
  std::atomic<bool> is_current = false;    // the replica leads, or follows the journal
  std::atomic<bool> stands_still = false;  // see ReplicaCore::stands_still()
  std::atomic<std::uint64_t> key_table_bytes = 0;
  // The replica sets these two before the port opens. Only its loop calls the function,
  // which is empty when the replica has ended.
  std::chrono::milliseconds query_time_max{0};
  std::function<bool()> can_answer_calls{};
};

}  // namespace varve
