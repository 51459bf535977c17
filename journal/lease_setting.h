// The election timeout ("lease" in the code) is a setting in a journal's configuration, from 300 ms
// to 5 minutes (R67). Pure functions.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "editlog/format/control.h"
#include "varve/error.h"

namespace varve {

inline constexpr std::chrono::milliseconds kLeaseMin{300};
inline constexpr std::chrono::milliseconds kLeaseMax = std::chrono::minutes(5);
// Setting the election timeout raises the log's feature version to at least this value.
inline constexpr std::uint32_t kLeaseLevel = 2;

// Returns the default, kLease, if the timeout was never set or the bytes do not decode.
std::chrono::milliseconds lease_of(const Configuration& configuration);
std::chrono::milliseconds lease_of(const std::string& configuration);

// Errors: kInvalidArgument: `lease` is outside kLeaseMin..kLeaseMax.
Result<void> check_lease(std::chrono::milliseconds lease);
// Returns the configuration with this election timeout, and with the feature version that the
// setting needs. Errors: as check_lease().
Result<Configuration> with_lease(Configuration configuration, std::chrono::milliseconds lease);

// "300 ms", "10 s".
std::string lease_text(std::chrono::milliseconds lease);

}  // namespace varve
