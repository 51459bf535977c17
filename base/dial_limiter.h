// Limits the handshakes that the clients of one process have under way with one address. If all
// began together, they would share the processors, time out together, and begin again.
//
// Threads: any event loop. A caller that waits tries again after a random pause, so no queue can be
//          held up by a loop that is blocked. For the same reason a turn expires.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"

namespace varve {

class DialLimiter {
 public:
  // It ends when it is dropped, or after kTimeMax.
  using Turn = std::shared_ptr<const std::string>;
  static constexpr std::size_t kAtOnce = 16;
  static constexpr std::chrono::seconds kTimeMax{3};

  Task<Turn> take(Seams seams, std::string address);

 private:
  struct Taken {
    std::weak_ptr<const std::string> address;
    std::chrono::nanoseconds until{0};
  };

  // Null: all turns are taken.
  Turn try_take(const std::string& address, std::chrono::nanoseconds now);

  std::mutex mutex_;
  std::vector<Taken> taken_;  // under mutex_
};

}  // namespace varve
