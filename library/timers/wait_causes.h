// Remembers where a replica has last kept callers waiting for so long that leases end later
// (protocol R107).
//
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "base/call_load.h"

namespace varve {

// A shorter interruption only stops the clock of the leases. If each one restarted it, long leases
// would never end. Likewise a shorter wait of a caller only delays the expiries.
inline constexpr std::chrono::nanoseconds kLongWait = std::chrono::seconds(1);

class WaitCauses {
 public:
  // Returns `load`. `cause` is a literal.
  CallLoad note(std::string_view cause, const CallLoad& load, std::chrono::nanoseconds now) {
    if (std::exchange(turned_away_[cause], load.turned_away) < load.turned_away ||
        load.oldest_age >= kLongWait) {
      last_ = cause;
      last_at_ = now;
    }
    return load;
  }
  // Empty: there was none in the last minute.
  std::string_view recent(std::chrono::nanoseconds now) const {
    return now - last_at_ < std::chrono::minutes(1) ? last_ : "";
  }

 private:
  std::map<std::string_view, std::uint64_t> turned_away_;
  std::string_view last_;
  std::chrono::nanoseconds last_at_{0};
};

}  // namespace varve
