// What the standbys have reported of the callers that they keep waiting (protocol R107). A standby
// that has callers reports all the time, so its silence means that they wait.
//
// Threads: any.
#pragma once

#include <chrono>
#include <map>
#include <mutex>

#include "library/submit/submit_wire.h"

namespace varve {

class StandbyLoads {
 public:
  void hear(const void* connection, const submit_wire::Heartbeat::Report& report,
            std::chrono::nanoseconds now) {
    const std::scoped_lock lock(mutex_);
    turned_away_ += report.load.turned_away;
    last_[connection] = {now, report.load.oldest_age};
    if (!report.more_follows) last_.erase(connection);
  }
  // If that standby has died, its callers have to find another replica.
  void lose(const void* connection) {
    const std::scoped_lock lock(mutex_);
    turned_away_ += last_.erase(connection);
  }

  CallLoad read(std::chrono::nanoseconds now) const {
    constexpr std::chrono::seconds kSilenceMax{10};  // by then the callers have left it
    const std::scoped_lock lock(mutex_);
    CallLoad all{.turned_away = turned_away_};
    for (const auto& [connection, last] : last_)
      if (now - last.at < kSilenceMax)
        all += {last.age + (now - std::min(now, last.at + submit_wire::kReportInterval))};
    return all;
  }

 private:
  struct Last {
    std::chrono::nanoseconds at;
    std::chrono::nanoseconds age;
  };

  mutable std::mutex mutex_;
  std::map<const void*, Last> last_;
  std::uint64_t turned_away_ = 0;
};

}  // namespace varve
