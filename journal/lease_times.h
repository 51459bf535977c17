// The times by which writers, nodes and standbys agree on who may act (protocol R33 to R36).
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace varve {

// After this time of silence a node takes a writer for dead, and others may stand. A journal may
// have another lease (lease_setting.h).
inline constexpr std::chrono::nanoseconds kLease = std::chrono::seconds(2);
// The same when the writer's connection has ended: it may be back at once.
inline constexpr std::chrono::nanoseconds kGrace = std::chrono::milliseconds(5);
// How often a writer that wants to know whether it holds asks each node.
inline constexpr std::chrono::nanoseconds kSignInterval = std::chrono::milliseconds(50);

// For so long after it began to ask, a writer counts a near node's answer.
inline constexpr std::chrono::nanoseconds kHold = std::chrono::milliseconds(250);
// No writer of any version counts longer. A node that starts does not know what it answered before,
// so it assumes this.
inline constexpr std::chrono::nanoseconds kHoldMax = std::chrono::seconds(1);
// The hold that a sign of life asks for, or that its answer gives.
constexpr std::chrono::nanoseconds hold_of(std::uint64_t ms) {
  constexpr std::uint64_t kMillion = 1'000'000;
  return std::chrono::milliseconds(
      std::clamp<std::uint64_t>(ms, kHold.count() / kMillion, kHoldMax.count() / kMillion));
}

// How often nodes and replicas repeat their reports to each other. News goes at once.
constexpr std::chrono::nanoseconds report_interval(std::chrono::nanoseconds lease) {
  return std::chrono::milliseconds(lease < kLease ? 100 : 200);
}

// Waits are made for kLease. This is one after which a writer or a connection is given up: it lasts
// as long as a longer lease.
constexpr std::chrono::nanoseconds patience_under(std::chrono::nanoseconds lease,
                                                  std::chrono::nanoseconds patience = kLease) {
  return lease > kLease ? std::max(patience, lease) : patience;
}
// This is one between a writer's messages: it fits four times into a shorter lease.
constexpr std::chrono::nanoseconds interval_under(std::chrono::nanoseconds lease,
                                                  std::chrono::nanoseconds interval) {
  return lease < kLease ? std::min(interval, lease / 4) : interval;
}

// How long a node takes a hold of `hold` to last, from hearing on. Each clock runs at 0.99 to 1.01
// of true time, so the writer's own count ends before: hold / 0.99 < 1.05 * hold / 1.01.
constexpr std::chrono::nanoseconds longest(std::chrono::nanoseconds hold) {
  return hold + hold / 20;
}

}  // namespace varve
