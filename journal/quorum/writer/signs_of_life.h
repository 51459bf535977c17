// The signs of life that a writer has sent on one connection, and when. A plain value.
//
// Times: of Clock::since_boot().
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

namespace varve {

class SignsOfLife {
 public:
  // The member answers none of the last ones, so more would only wait in its socket.
  bool too_many() const { return sent_.size() >= 64; }
  // `now`: read before the sign is sent. Returns its number.
  std::uint64_t add(std::chrono::nanoseconds now) {
    sent_.push_back({++number_, now});
    return number_;
  }
  // When the sign of that number began to be sent; nullopt: there is none without an answer.
  std::optional<std::chrono::nanoseconds> take(std::uint64_t number) {
    while (!sent_.empty() && sent_.front().number < number) sent_.pop_front();
    if (sent_.empty() || sent_.front().number != number) return std::nullopt;
    const std::chrono::nanoseconds at = sent_.front().at;
    sent_.pop_front();
    return at;
  }

 private:
  struct Sent {
    std::uint64_t number;
    std::chrono::nanoseconds at;
  };

  std::uint64_t number_ = 0;
  std::deque<Sent> sent_;  // and not answered, oldest first
};

}  // namespace varve
