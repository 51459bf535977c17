// Writes a log line for each change of the leader, as a replica sees it. A journal node writes such
// lines too, so a replica needs this class only if its host has no node.
//
// Threads: the event loop's.
#pragma once

#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/seams.h"
#include "journal/wire/wire.h"

namespace varve {

class FailoverLog {
 public:
  // Call regularly. `leader` is the active replica of the newest term, according to the replicas'
  // reports. A dead leader may stay in those reports for a while. So `nobody_writes`, which says
  // that the journal has no live writer, also counts as the loss of the leader.
  void look(Seams seams, const std::optional<wire::ReplicaInfo>& leader, bool nobody_writes) {
    const std::chrono::nanoseconds now = seams.clock.now();
    if (leader && leader->epoch > term_) {
      const bool is_same = leader->name == name_;
      std::string line = fmt::format("{} leads{}, with epoch {}", leader->name,
                                     is_same ? " again" : "", leader->epoch.value);
      if (!name_.empty() && !is_same)
        line = fmt::format("failover: {} leads no more; {}", name_, line);
      if (!name_.empty() && lost_at_)
        line += fmt::format(", {} ms after this replica noticed",
                            (now - *lost_at_) / std::chrono::milliseconds(1));
      seams.log(LogLevel::kInfo, line);
      name_ = leader->name;
      term_ = leader->epoch;
      lost_at_.reset();
    } else if (!leader || nobody_writes) {
      lost_at_ = lost_at_.value_or(now);
    } else if (lost_at_ && leader->told_us > told_us_) {
      lost_at_.reset();  // the same leader is back
    }
    if (leader) told_us_ = leader->told_us;
  }

 private:
  std::string name_;           // the name of the last leader; empty before the first
  Epoch term_;                 // that leader's term
  std::uint64_t told_us_ = 0;  // the time of that leader's last report
  // When this replica noticed that nobody leads.
  std::optional<std::chrono::nanoseconds> lost_at_;
};

}  // namespace varve
