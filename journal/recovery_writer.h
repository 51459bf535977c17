// The name of the writer with which a restore or a recovery begins its epoch.
#pragma once

#include <string_view>

namespace varve {

// The number of the recovery follows.
inline constexpr std::string_view kRecoveryWriterPrefix = "recovery ";

}  // namespace varve
