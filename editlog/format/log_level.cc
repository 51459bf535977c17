#include "editlog/format/log_level.h"

#include <fmt/format.h>

#include "base/bytes.h"
#include "base/result.h"
#include "editlog/format/configuration_history.h"

namespace varve {

Result<void> check_level(const std::string& configuration) {
  const auto decoded = decode_configuration(as_bytes(configuration));
  if (!decoded || level_of(*decoded) <= newest_level()) return ok();
  return fail(ErrorCode::kNewerLayout,
              fmt::format("the log has feature version {}, and this release reads up to feature "
                          "version {}: use the release that raised it, or a newer one",
                          level_of(*decoded), newest_level()));
}

Result<void> check_level(const FrameHeader& frame, Bytes body) {
  const auto configuration = configuration_in(frame, body);
  return configuration ? check_level(configuration->bytes) : ok();
}

}  // namespace varve
