#include "checkpointer/checkpoint_policy.h"

#include <algorithm>

namespace varve {

bool checkpoint_is_due(const CheckpointPolicy& policy, const SinceCheckpoint& since,
                       std::uint64_t image_bytes) {
  if (since.transactions == 0) return false;
  // Otherwise the images of a large state would cost many times as much as its log.
  const bool has_outgrown = since.log_bytes >= image_bytes;
  const auto has_reached = [&](std::uint64_t count, std::uint64_t bound) {
    return bound != 0 && count >= bound && (has_outgrown || !policy.waits_for_growth);
  };
  return has_reached(since.transactions, policy.transactions) ||
         has_reached(since.log_bytes, policy.log_bytes) ||
         (policy.interval.count() != 0 && since.time >= policy.interval);
}

std::chrono::nanoseconds retry_delay(const CheckpointPolicy& policy, std::uint64_t failures) {
  std::chrono::nanoseconds delay = policy.retry_first;
  for (std::uint64_t i = 1; i < failures && delay < policy.retry_max; ++i) delay *= 2;
  return std::min(delay, policy.retry_max);
}

TxId purge_limit(const CheckpointPolicy& policy, TxId oldest_image,
                 const std::vector<SegmentInfo>& segments) {
  TxId limit{oldest_image.value > policy.extra_transactions
                 ? oldest_image.value - policy.extra_transactions
                 : 0};
  // The segments wholly below the image are the extra ones; the newest of them are kept within both
  // bounds.
  std::uint64_t kept = 0;
  std::uint64_t bytes = 0;
  for (auto segment = segments.rbegin(); segment != segments.rend(); ++segment) {
    const bool grows = segment == segments.rbegin() && !segment->name.last;
    if (segment->last > oldest_image || grows) continue;
    ++kept;
    bytes += segment->bytes;
    if (kept > policy.extra_segments || bytes > policy.extra_bytes) {
      limit = std::max(limit, segment->last);
      break;
    }
  }
  return limit;
}

}  // namespace varve
