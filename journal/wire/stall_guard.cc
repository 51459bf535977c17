#include "journal/wire/stall_guard.h"

#include <fmt/format.h>

#include "base/patience.h"
#include "base/tick.h"

namespace varve {

Task<Error> when_stalled(Clock& clock, const StreamChannel& channel,
                         std::chrono::nanoseconds patience) {
  std::uint64_t moved = channel.bytes_moved();
  std::uint64_t received = channel.bytes_received();
  std::chrono::nanoseconds waited{0};
  const auto is_busy = [&channel] { return channel.is_in_message() || channel.unsent_bytes() > 0; };
  while (true) {
    // run_out() wakes eight times, which thousands of idle connections cannot afford.
    const bool was_busy = is_busy();
    kj::Promise<void> period =
        was_busy ? run_out(clock, patience) : at_tick_within(clock, patience);
    co_await kj::mv(period);
    const bool busy = was_busy && is_busy();
    // Own heartbeats go out whether or not the rest of a message comes.
    const bool gets_on = channel.is_in_message() ? channel.bytes_received() != received
                                                 : channel.bytes_moved() != moved;
    moved = channel.bytes_moved();
    received = channel.bytes_received();
    if (!busy || gets_on) {
      waited = std::chrono::nanoseconds(0);
      continue;
    }
    waited += patience;
    const std::chrono::nanoseconds line = std::chrono::seconds(channel.unsent_bytes() >> 20);
    if (waited >= patience + line) break;
  }
  co_return Error(ErrorCode::kIo,
                  fmt::format("{} stopped in the middle of a message", channel.peer()));
}

Task<void> when_silent_for(Clock& clock, const StreamChannel& channel,
                           std::chrono::nanoseconds patience) {
  Patience silence(clock, patience);
  do {
    const std::uint64_t received = channel.bytes_received();
    co_await at_tick_within(clock, silence.step());
    if (channel.bytes_received() != received) silence.renew();
  } while (!silence.is_over());
}

}  // namespace varve
