// The free memory of the maps, as a set of ranges. Neighbouring ranges join, so freed memory serves
// any size. A request gets a range that is hardly larger than needed, from lists by size (a
// two-level segregated fit). The pages within large free ranges return to the kernel.
//
// Memory in use has no header, so the caller names the size, and may give back any part.
// docs/internals/decisions/0009-map-memory.md has the reasons.
//
// Owns:      its regions, each of several huge pages.
// Threads:   one at a time.
// Invariant: no two free ranges touch. The first and the last unit of each have their bit in the
//            region's bitmap, and hold the size of the range.
#pragma once

#include <boost/intrusive/list.hpp>

#include <array>
#include <cstddef>
#include <cstdint>

#include "base/bytes.h"

namespace varve {

class MapHeap {
 public:
  // All sizes and addresses are multiples of it.
  static constexpr std::size_t kUnitBytes = 16;
  static constexpr std::size_t kTakenBytesMax = 2U << 20;
  // A smaller free range is a hole, and has no page to return.
  static constexpr std::size_t kLargeRangeBytes = 8U << 10;

  MapHeap() = default;
  MapHeap(const MapHeap&) = delete;
  // Precondition: all is given back.
  ~MapHeap();

  // Returns at least `least` bytes, and more up to `most` if the chosen range has them. Throws
  // std::bad_alloc.
  MutableBytes take(std::size_t least, std::size_t most);
  void give_back(MutableBytes memory);
  // Any thread.
  static MapHeap& owner_of(void* taken);

  std::size_t used_bytes() const { return used_bytes_; }
  std::size_t hole_bytes() const { return hole_bytes_; }
  // The bytes in use, and the free ones that the kernel has not got back.
  std::size_t held_bytes() const { return used_bytes_ + hole_bytes_ + dirty_bytes_; }

 private:
  struct Region;
  using Hook = boost::intrusive::list_member_hook<
      boost::intrusive::link_mode<boost::intrusive::normal_link>>;
  // The part of a free range that may be resident.
  struct Dirt {
    std::byte* first = nullptr;
    std::byte* end = nullptr;
  };
  // It stands at the start of the range, as far as it fits: a range of one unit has only `bytes`.
  struct FreeRange {
    std::size_t bytes;
    Hook of_size;
    // Only a large range has these two.
    Hook of_dirty;
    Dirt dirt;
  };
  template <Hook FreeRange::* kHook>
  using List =
      boost::intrusive::list<FreeRange, boost::intrusive::member_hook<FreeRange, Hook, kHook>,
                             boost::intrusive::constant_time_size<false>>;
  static constexpr std::size_t kLists = 320;

  FreeRange* find(std::size_t bytes);
  void add_region();
  void add(MutableBytes range, Dirt dirt);
  Dirt remove(FreeRange& range);
  void return_to_kernel(FreeRange& range);

  std::array<List<&FreeRange::of_size>, kLists> by_size_;
  std::array<std::uint64_t, kLists / 64> has_ranges_{};  // one bit for each of those
  List<&FreeRange::of_dirty> dirty_;                     // oldest first
  std::size_t regions_ = 0;
  std::size_t used_bytes_ = 0;
  std::size_t hole_bytes_ = 0;
  std::size_t dirty_bytes_ = 0;
};

}  // namespace varve
