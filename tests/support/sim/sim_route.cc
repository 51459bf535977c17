#include "tests/support/sim/sim_route.h"

#include <algorithm>

namespace varve {

SimRoute::SimRoute(SimNetworkGround& ground, const std::string& from, const std::string& to)
    : context_(ground), from_(from), to_(to) {}

std::chrono::nanoseconds SimRoute::draw_delay() {
  if (from_ == to_) return std::chrono::nanoseconds(0);
  const SimDelay& delay = link().delay;
  auto span = static_cast<std::uint64_t>((delay.longest - delay.shortest).count());
  return delay.shortest + std::chrono::nanoseconds(context_.random.below(span + 1));
}

std::chrono::nanoseconds SimRoute::draw_arrival(std::uint64_t bytes) {
  std::chrono::nanoseconds leaves = context_.clock.now();
  if (std::uint64_t rate = link().bytes_per_second; rate != 0) {
    leaves = std::max(leaves, free_at_) + std::chrono::nanoseconds(bytes * 1'000'000'000 / rate);
    free_at_ = leaves;
  }
  leaves += draw_repeats(bytes);
  return leaves + draw_delay();
}

// The time until the unluckiest packet of these bytes has come through.
std::chrono::nanoseconds SimRoute::draw_repeats(std::uint64_t bytes) {
  constexpr std::uint64_t kPacketBytes = 1400;
  constexpr int kRepeatsMax = 6;
  int most = 0;
  for (std::uint64_t sent = 0; link().loss_percent > 0 && sent < bytes; sent += kPacketBytes) {
    int repeats = 0;
    while (repeats < kRepeatsMax && context_.random.percent(link().loss_percent)) ++repeats;
    most = std::max(most, repeats);
  }
  return std::chrono::milliseconds(200) * ((1 << most) - 1);
}

std::size_t SimRoute::draw_piece(std::size_t bytes) {
  if (bytes < 2 || link().split_percent == 0 || !context_.random.percent(link().split_percent))
    return bytes;
  ++context_.counts.sends_split;
  return 1 + context_.random.below(bytes - 1);
}

void SimRoute::set_blocked(bool blocked) {
  if (blocked && !blocked_) block_met_ = false;
  blocked_ = blocked;
}

void SimRoute::meet_block() {
  if (!blocked_ || block_met_) return;
  block_met_ = true;
  ++context_.counts.blocks_met;
  if (!reverse_->blocked_) ++context_.counts.one_way_blocks_met;
}

void SimRoute::held(std::uint64_t connection) {
  ++context_.counts.sends_held;
  meet_block();
  trace("held", connection);
}

void SimRoute::delivered(std::uint64_t connection, std::uint64_t bytes, bool late) {
  if (late) ++context_.counts.late_deliveries;
  if (connection < youngest_delivered_) ++context_.counts.overtaken;
  youngest_delivered_ = std::max(youngest_delivered_, connection);
  trace("arrive", connection, bytes);
}

void SimRoute::trace(std::string_view what, std::uint64_t a, std::uint64_t b) {
  context_.trace.add(from_);
  context_.trace.add(to_);
  context_.trace.add(what, a, b);
}

}  // namespace varve
