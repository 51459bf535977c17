// The trailer of a segment that was finalized before frames had a mask. It differs from
// SegmentTrailer only in its magic number, and so in its own digest. No writer makes it any more.
#pragma once

#include <array>

#include "editlog/format/segment_format.h"

namespace varve {

inline constexpr std::array<char, 8> kOlderTrailerMagic = {'V', 'A', 'R', 'V', 'E', 'E', 'N', 'D'};

// Gives a whole older trailer today's form, in memory. Returns false for all other bytes, and
// leaves them as they are. A transaction can hold such a sector: so the caller must know that the
// sector stands behind the last frame.
inline bool renew_trailer(SegmentTrailer& trailer) {
  if (trailer.magic != kOlderTrailerMagic || trailer.self != trailer.compute_self()) return false;
  trailer.magic = SegmentTrailer{}.magic;
  trailer.self = trailer.compute_self();
  return true;
}

// True when `found` is `expected`, but perhaps with the older form of its trailer. Precondition:
// `expected` is one or more sectors of a footer.
inline bool is_same_footer(Bytes found, Bytes expected) {
  if (found.size() != expected.size()) return false;
  auto last = load_as<SegmentTrailer>(found.last(kSectorBytes));
  renew_trailer(last);
  const std::size_t before = found.size() - kSectorBytes;
  return as_text(found.first(before)) == as_text(expected.first(before)) &&
         as_text(bytes_of(last)) == as_text(expected.last(kSectorBytes));
}

}  // namespace varve
