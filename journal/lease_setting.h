// The lease as a setting of a journal (protocol R67). Pure functions.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "editlog/format/control.h"
#include "varve/error.h"

namespace varve {

inline constexpr std::chrono::milliseconds kLeaseMin{300};
inline constexpr std::chrono::milliseconds kLeaseMax = std::chrono::minutes(5);
// A log in which the lease was set has at least this level.
inline constexpr std::uint32_t kLeaseLevel = 2;

// kLease when it was never set, and for bytes that are no configuration.
std::chrono::milliseconds lease_of(const Configuration& configuration);
std::chrono::milliseconds lease_of(const std::string& configuration);

// kInvalidArgument: it is outside kLeaseMin..kLeaseMax.
Result<void> check_lease(std::chrono::milliseconds lease);
// The configuration with this lease, and with the level that it needs. Errors: as check_lease().
Result<Configuration> with_lease(Configuration configuration, std::chrono::milliseconds lease);

// "300 ms", "10 s".
std::string lease_text(std::chrono::milliseconds lease);

}  // namespace varve
