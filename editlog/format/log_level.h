// The level of a log says which kinds of records, flags and sections of images may stand in it. A
// version that brings new ones raises newest_level(), and writes them only into a log of that level
// (replica-protocol.md, R46). Until then the version before can go on with the log.
#pragma once

#include <cstdint>

#include <string>

#include "editlog/format/control.h"
#include "editlog/format/frame.h"
#include "varve/error.h"

namespace varve {

// A log that has named a ballot has at least this level (docs/internals/protocol.md, R66).
inline constexpr std::uint32_t kBallotLevel = 3;
// Brings checksums, the names of submitters, and the new rules of the maps.
inline constexpr std::uint32_t kChecksumLevel = 6;
// Brings the rules by which a loop sees present values in Java, and a page keeps its answers.
inline constexpr std::uint32_t kLoopLevel = 7;
// Each release that may run beside this one reads this level. A leader raises an older log to it
// when its term begins.
inline constexpr std::uint32_t kBaseLevel = kChecksumLevel;

// The highest that this version reads.
std::uint32_t newest_level();

// Of a log with this configuration.
inline std::uint32_t level_of(const Configuration& configuration) {
  return configuration.level == 0 ? 1 : configuration.level;
}

// kNewerLayout: only a newer version can read a log with this configuration, or what follows this
// frame. Bytes that are no configuration have no level.
Result<void> check_level(const std::string& configuration);
Result<void> check_level(const FrameHeader& frame, Bytes body);

}  // namespace varve
