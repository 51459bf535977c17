#include "library/config/option_checks.h"

#include <fmt/format.h>

#include "base/host_port.h"
#include "base/result.h"

namespace varve {

Result<void> check_tls(const char* option, const TlsFiles& files) {
  if (!files.any() || files.complete()) return ok();
  return fail(
      ErrorCode::kInvalidArgument,
      fmt::format(
          "option {} names some of certificate, key and authorities; name all three, or none",
          option));
}

Result<void> check_timeout(const char* option, std::chrono::milliseconds patience) {
  constexpr std::chrono::milliseconds kTimeoutMax = std::chrono::hours(24);
  if (patience.count() >= 1 && patience <= kTimeoutMax) return ok();
  return fail(ErrorCode::kInvalidArgument, fmt::format("{} is {} ms, it must be in 1..{}", option,
                                                       patience.count(), kTimeoutMax.count()));
}

Result<void> check_addresses(const char* option, const std::vector<std::string>& addresses) {
  for (const std::string& address : addresses)
    if (!parse_host_port(address))
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("{} has \"{}\"; each must be host:port", option, address));
  return ok();
}

}  // namespace varve
