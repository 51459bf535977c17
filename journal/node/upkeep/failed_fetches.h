// Images that came from a peer and were not taken. Each travels whole again when it is fetched
// again, so the wait before that doubles with each failure.
//
// Threads: the event loop's.
// Bounds:  a failure is forgotten after two waits of the longest kind.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/clock.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

class FailedFetches {
 public:
  static constexpr std::chrono::nanoseconds kLongestWait = std::chrono::minutes(10);

  // `wait`: after the first failure. The clock outlives this.
  FailedFetches(const Clock& clock, std::chrono::nanoseconds wait) : clock_(clock), wait_(wait) {}

  // Why this image is not fetched from there now: the last failure. nullopt: it can be fetched.
  std::optional<Error> objection(const std::string& address, TxId image) const {
    const auto failed = failures_.find({address, image});
    if (failed == failures_.end() || clock_.now() >= failed->second.until) return std::nullopt;
    return failed->second.error;
  }

  void note(const std::string& address, TxId image, Error error) {
    const auto now = clock_.now();
    std::erase_if(failures_,
                  [now](const auto& failed) { return now - failed.second.until >= kLongestWait; });
    const auto before = failures_.find({address, image});
    const auto wait =
        before == failures_.end() ? wait_ : std::min(2 * before->second.wait, kLongestWait);
    failures_.insert_or_assign({address, image}, Failure{std::move(error), wait, now + wait});
  }

 private:
  struct Failure {
    Error error;
    std::chrono::nanoseconds wait;
    std::chrono::nanoseconds until;
  };

  const Clock& clock_;
  const std::chrono::nanoseconds wait_;
  std::map<std::pair<std::string, TxId>, Failure> failures_;
};

}  // namespace varve
