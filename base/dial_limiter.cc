#include "base/dial_limiter.h"

#include <algorithm>
#include <utility>

#include "base/backoff.h"

namespace varve {

Task<DialLimiter::Turn> DialLimiter::take(Seams seams, std::string address) {
  Backoff pauses(seams.random, std::chrono::milliseconds(20), std::chrono::seconds(1));
  while (true) {
    if (Turn turn = try_take(address, seams.clock.now())) co_return turn;
    co_await seams.clock.after(pauses.next());
  }
}

DialLimiter::Turn DialLimiter::try_take(const std::string& address, std::chrono::nanoseconds now) {
  const std::scoped_lock lock(mutex_);
  std::erase_if(taken_,
                [now](const Taken& one) { return one.address.expired() || one.until <= now; });
  const auto is_same = [&address](const Taken& one) {
    const Turn turn = one.address.lock();
    return turn != nullptr && *turn == address;
  };
  if (std::cmp_greater_equal(std::ranges::count_if(taken_, is_same), kAtOnce)) return nullptr;
  Turn turn = std::make_shared<const std::string>(address);
  taken_.push_back({turn, now + kTimeMax});
  return turn;
}

}  // namespace varve
