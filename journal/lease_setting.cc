#include "journal/lease_setting.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"
#include "base/result.h"
#include "journal/lease_times.h"

namespace varve {

std::chrono::milliseconds lease_of(const Configuration& configuration) {
  if (configuration.lease_ms == 0)
    return std::chrono::duration_cast<std::chrono::milliseconds>(kLease);
  return std::clamp(std::chrono::milliseconds(configuration.lease_ms), kLeaseMin, kLeaseMax);
}

std::chrono::milliseconds lease_of(const std::string& configuration) {
  return lease_of(decode_configuration(as_bytes(configuration)).value_or(Configuration()));
}

Result<void> check_lease(std::chrono::milliseconds lease) {
  if (lease >= kLeaseMin && lease <= kLeaseMax) return ok();
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("an election timeout of {}: it must be from {} to {}", lease_text(lease),
                          lease_text(kLeaseMin), lease_text(kLeaseMax)));
}

Result<Configuration> with_lease(Configuration configuration, std::chrono::milliseconds lease) {
  TRY(check_lease(lease));
  configuration.lease_ms = static_cast<std::uint32_t>(lease.count());
  configuration.level = std::max(configuration.level, kLeaseLevel);
  return configuration;
}

std::string lease_text(std::chrono::milliseconds lease) {
  if (lease.count() % 1000 == 0) return fmt::format("{} s", lease.count() / 1000);
  return fmt::format("{} ms", lease.count());
}

}  // namespace varve
