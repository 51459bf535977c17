// Epochs are fencing tokens, so a journal that is made from a copy must not repeat the epochs that
// the original has used since the copy was made (R136 in docs/internals/backup-protocol.md).
#pragma once

#include <algorithm>
#include <cstdint>

#include "varve/types.h"

namespace varve {

// JSON has exact numbers up to 53 bits, and later elections need room.
inline constexpr Epoch kEpochFloorMax{std::uint64_t{1} << 52};

// Returns the epoch above which the new journal goes on. `known` is the highest epoch in the copy.
// `given` is the operator's --epoch-above, and 0 without that option.
//
// A journal uses far less than one epoch in a millisecond, so its epochs stay below the clock's
// milliseconds. If they are above already, the clock is wrong or an operator has raised them. A
// margin for some thousand elections must then do.
inline Epoch epoch_floor(Epoch known, Epoch given, std::uint64_t wall_us) {
  constexpr std::uint64_t kMargin = std::uint64_t{1} << 20;
  if (given != Epoch()) return std::max(known, given);
  const Epoch by_clock{std::min(wall_us / 1000, kEpochFloorMax.value)};
  return known < by_clock ? by_clock : Epoch{known.value + kMargin};
}

}  // namespace varve
