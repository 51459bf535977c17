// The kinds of faults in simulations, and how often each has happened.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace varve {

enum class FaultKind : std::uint8_t {
  kKill,
  kPowerLoss,
  kPowerLossInRecovery,
  kStuckDisk,
  kReadError,
  kWriteError,
  kShortWrite,
  kSyncError,
  kNameError,     // creating, renaming, removing, syncing a directory
  kNoSpaceOnce,   // one operation finds no space
  kNoDescriptor,  // opening or creating a file finds no descriptor; this must not end a reign
  kFullDisk,      // for a while; counts refused submissions
  kReadOnly,      // for a while
  kImageRot,      // counted when recovery fell back to an older image
  kJournalRot,    // counted when it was found
  kClockJump,
  kLostFiles,  // deleted or moved under the process; counted when that ended its reign
};
inline constexpr std::size_t kFaultKinds = 17;

std::string_view to_string(FaultKind kind);

class FaultCounts {
 public:
  std::uint64_t& operator[](FaultKind kind) { return counts_[static_cast<std::size_t>(kind)]; }
  std::uint64_t operator[](FaultKind kind) const { return counts_[static_cast<std::size_t>(kind)]; }
  void add(const FaultCounts& other);
  // "kill 12, power_loss 3, ..."
  std::string text() const;

 private:
  std::array<std::uint64_t, kFaultKinds> counts_{};
};

}  // namespace varve
