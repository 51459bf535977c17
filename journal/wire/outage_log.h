// Logs why a peer does not serve. A lost connection is part of each failover and each restart, so
// it is logged only when it lasts, and then once.
//
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "base/seams.h"
#include "journal/wire/node_problems.h"

namespace varve {

inline bool is_lost_connection(const Error& error) {
  return error.code() == ErrorCode::kClosed || error.code() == ErrorCode::kIo;
}

class OutageLog {
 public:
  static constexpr std::chrono::seconds kQuietFor{10};

  // Each line begins with `work` and the peer's address, as in "sending to n3:8485".
  OutageLog(Seams seams, const std::string& work, const std::string& address)
      : seams_(seams), work_(work + " " + address), address_(address) {}

  void note_connection() {
    connected_at_ = seams_.clock.now();
    if (!std::exchange(has_told_, false)) return;
    since_.reset();
    seams_.log(LogLevel::kInfo, work_ + " works again");
  }
  void note_failure(const Error& why) {
    const std::chrono::nanoseconds now = seams_.clock.now();
    // A connection that has lasted ends the outage. The first short one starts the count again,
    // because the peer may only have restarted twice. Further short ones belong to the outage.
    const auto connected_at = std::exchange(connected_at_, std::nullopt);
    if (connected_at && now - *connected_at >= kQuietFor) {
      since_.reset();
      refusal_.clear();
      has_relapsed_ = false;
    } else if (connected_at && since_ && !std::exchange(has_relapsed_, true)) {
      since_.reset();
    }
    if (!since_) since_ = now;
    const std::string cause = without_address(address_, why.text());
    if (!is_lost_connection(why)) {
      if (std::exchange(refusal_, why.text()) != why.text())
        seams_.log(LogLevel::kWarning, work_ + " has failed: " + cause);
    } else if (now - *since_ >= kQuietFor && !std::exchange(has_told_, true)) {
      seams_.log(LogLevel::kInfo, work_ + " keeps failing: " + cause);
    }
  }

 private:
  Seams seams_;
  const std::string work_;
  const std::string address_;
  std::optional<std::chrono::nanoseconds> since_;
  std::optional<std::chrono::nanoseconds> connected_at_;
  bool has_told_ = false;
  bool has_relapsed_ = false;
  std::string refusal_;  // the last one that was logged
};

}  // namespace varve
