// A client that numbers its transactions and sends one after the other, again and again until it is
// told that it is committed. At the end each one must stand in the state once, and in order.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/ha/sim_replica.h"
#include "tests/simulation/violation.h"

namespace varve {

class NumberedCaller {
 public:
  explicit NumberedCaller(std::uint64_t number) : id_{Uuid{number, number}, TxId{0}} {}

  // Sends the next transaction to the active replica, unless one is under way.
  void call(SimReplica& active) {
    if (called_ != nullptr) return;
    called_ = &active;
    const std::uint64_t attempt = ++attempts_;
    active.submit_numbered({id_, next_}, text_of(next_), [this, attempt](Result<Committed> done) {
      if (attempt == attempts_) hear(done);
    });
  }
  // That process is gone, and nobody answers any more.
  void note_death(const SimReplica& replica) {
    if (called_ == &replica) called_ = nullptr;
  }

  // The log has lost transactions, and this is its state now.
  void go_back_to(const std::vector<std::string>& entries) {
    const auto is_own = [this](const std::string& entry) { return entry.starts_with(prefix()); };
    next_ = 1 + static_cast<std::uint64_t>(std::ranges::count_if(entries, is_own));
    ++attempts_;
    called_ = nullptr;
  }

  std::uint64_t committed() const { return next_ - 1; }
  // What is wrong with a state; empty: nothing.
  std::string check(const std::vector<std::string>& entries) const {
    std::uint64_t expected = 1;
    for (const std::string& entry : entries) {
      if (!entry.starts_with(prefix())) continue;
      if (entry != text_of(expected))
        return fmt::format("\"{}\" stands where \"{}\" must be", entry, text_of(expected));
      ++expected;
    }
    // The last one may be committed, and its answer lost.
    if (expected != next_ && expected != next_ + 1)
      return fmt::format("{} of a client's {} transactions are there", expected - 1, next_ - 1);
    return "";
  }

 private:
  std::string prefix() const { return fmt::format("client {} ", id_.id.low); }
  std::string text_of(std::uint64_t number) const { return fmt::format("{}{}", prefix(), number); }

  void hear(const Result<Committed>& done) {
    called_ = nullptr;
    if (done) {
      ++next_;
      return;
    }
    const ErrorCode code = done.error().code();
    if (code == ErrorCode::kExpired || code == ErrorCode::kOutOfOrder)
      throw Violation{fmt::format("{}: {}", text_of(next_), done.error().text())};
  }

  const ClientId id_;
  std::uint64_t next_ = 1;
  std::uint64_t attempts_ = 0;
  const SimReplica* called_ = nullptr;
};

}  // namespace varve
