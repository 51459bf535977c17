#include "library/state/apply/apply_cost.h"

#include <fmt/format.h>

#include <algorithm>

namespace varve {

// A stopped process or one long transaction must not count for long, so each time has a cap.
void ApplyCost::note(const Seams& seams, std::size_t count, Time took) {
  using namespace std::chrono_literals;
  const double seconds = std::chrono::duration<double>(std::min<Time>(took, 100ms)).count();
  const double fading = 1 + (seconds / 0.02) + (static_cast<double>(count) / 256);
  count_ = (count_ / fading) + static_cast<double>(count);
  seconds_ = (seconds_ / fading) + seconds;
  if (took < 5ms || soon_applied() > 50) return;
  const Time now = seams.clock.now();
  if (now > spell_began_ + 10s) {
    spell_began_ = now;
    spell_took_ = {};
  }
  spell_took_ += std::min<Time>(took, 500ms);
  if (spell_took_ < 2s) return;
  const bool is_new = !complaint(now);
  complains_until_ = now + 1min;
  slow_cost_ = took;
  if (is_new) seams.log(LogLevel::kWarning, complaint(now).value_or(""));
}

std::size_t ApplyCost::soon_applied() const {
  constexpr double kUnlimited = 1e9;
  return static_cast<std::size_t>(
      seconds_ > 0 ? std::clamp(0.25 * count_ / seconds_, 2.0, kUnlimited) : kUnlimited);
}

std::optional<std::string> ApplyCost::complaint(Time now) const {
  if (now >= complains_until_) return std::nullopt;
  return fmt::format("apply() is slow: a transaction and its completion take {} ms, so writes wait",
                     slow_cost_ / std::chrono::milliseconds(1));
}

}  // namespace varve
