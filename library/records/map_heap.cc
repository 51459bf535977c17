#include "library/records/map_heap.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "base/check.h"
#include "base/huge_page_buffer.h"

namespace varve {
namespace {

constexpr int kAdviseCold = 20;  // MADV_COLD of Linux 5.4, which the headers of glibc 2.28 lack

constexpr std::size_t kRegionBytes = 8 * kHugePageBytes;
// Free pages stay resident up to this size and a sixteenth of the used bytes. So a steady flow of
// changes causes no system call.
constexpr std::size_t kDirtyBytesKept = 2U << 20;

// One list for each size up to 1 KiB, and then 16 lists for each doubling.
constexpr std::size_t list_for(std::size_t bytes) {
  const std::size_t units = bytes / MapHeap::kUnitBytes;
  if (units < 64) return units;
  const std::size_t shift = std::bit_width(units) - 5;
  return (16 * (shift + 1)) + (units >> shift);
}

std::uintptr_t page_mask() {
  static const auto mask = static_cast<std::uintptr_t>(::sysconf(_SC_PAGESIZE)) - 1;
  return mask;
}
std::byte* page_below(std::byte* address) {
  return address - (reinterpret_cast<std::uintptr_t>(address) & page_mask());
}
std::byte* page_above(std::byte* address) {
  return page_below(address + page_mask());
}

std::size_t& size_before(std::byte* end) {
  return reinterpret_cast<std::size_t*>(end)[-1];
}

}  // namespace

// It stands at the start of its memory, which is aligned to its size.
struct alignas(MapHeap::kUnitBytes) MapHeap::Region {
  static Region& of(std::byte* address) {
    return *reinterpret_cast<Region*>(address -
                                      (reinterpret_cast<std::uintptr_t>(address) % kRegionBytes));
  }
  std::byte* start() { return reinterpret_cast<std::byte*>(this); }
  std::byte* end() { return start() + kRegionBytes; }
  MutableBytes room() { return {start() + sizeof(Region), end()}; }

  bool is_edge(std::byte* unit) { return (word_of(unit) & bit_of(unit)) != 0; }
  void set_edges(MutableBytes range, bool is_free) {
    for (std::byte* unit : {range.data(), range.data() + range.size() - kUnitBytes})
      word_of(unit) = is_free ? word_of(unit) | bit_of(unit) : word_of(unit) & ~bit_of(unit);
  }

  std::size_t index_of(std::byte* unit) {
    return static_cast<std::size_t>(unit - start()) / kUnitBytes;
  }
  std::uint64_t& word_of(std::byte* unit) { return edges[index_of(unit) / 64]; }
  std::uint64_t bit_of(std::byte* unit) { return std::uint64_t{1} << (index_of(unit) % 64); }

  MapHeap* heap;
  // The kernel has zeroed both.
  std::array<std::uint64_t, kRegionBytes / kUnitBytes / 64> edges;
  bool has_returned_pages;
};

MapHeap::~MapHeap() {
  CHECK(used_bytes_ == 0, used_bytes_);
  while (FreeRange* whole = find(kUnitBytes)) return_to_kernel(*whole);
  CHECK(regions_ == 0, regions_);
}

MutableBytes MapHeap::take(std::size_t least, std::size_t most) {
  CHECK(least > 0 && least <= most && most <= kTakenBytesMax && (least | most) % kUnitBytes == 0,
        least, most);
  FreeRange* found = find(least);
  if (found == nullptr) {
    add_region();
    found = find(least);
  }
  const MutableBytes range(reinterpret_cast<std::byte*>(found), found->bytes);
  const Dirt dirt = remove(*found);
  const std::size_t bytes = std::min(most, range.size());
  if (bytes < range.size()) add(range.subspan(bytes), dirt);
  used_bytes_ += bytes;
  return range.first(bytes);
}

// Each range in a later list is large enough. In the own list only the first one is tried.
MapHeap::FreeRange* MapHeap::find(std::size_t bytes) {
  static_assert(list_for(kRegionBytes) + 1 < kLists);
  const std::size_t own = list_for(bytes);
  if (!by_size_[own].empty() && by_size_[own].front().bytes >= bytes) return &by_size_[own].front();
  std::uint64_t later = UINT64_MAX << ((own + 1) % 64);
  for (std::size_t word = (own + 1) / 64; word < has_ranges_.size(); ++word, later = UINT64_MAX)
    if (const std::uint64_t lists = has_ranges_[word] & later; lists != 0)
      return &by_size_[(64 * word) + static_cast<std::size_t>(std::countr_zero(lists))].front();
  return nullptr;
}

// The first region has small pages, so a small state stays small.
void MapHeap::add_region() {
  const MutableBytes mapped = map_aligned((2 * kRegionBytes) - kHugePageBytes, regions_ > 0);
  Region& region = Region::of(mapped.data() + kRegionBytes - 1);
  for (const MutableBytes spare : {MutableBytes(mapped.data(), region.start()),
                                   MutableBytes(region.end(), mapped.data() + mapped.size())})
    if (!spare.empty()) ::munmap(spare.data(), spare.size());
  ++regions_;
  region.heap = this;
  add(region.room(), {});
}

MapHeap& MapHeap::owner_of(void* taken) {
  return *Region::of(static_cast<std::byte*>(taken)).heap;
}

void MapHeap::give_back(MutableBytes memory) {
  std::byte* first = memory.data();
  std::byte* end = first + memory.size();
  Region& region = Region::of(first);
  CHECK(!memory.empty() && memory.size() <= used_bytes_ && !region.is_edge(first), memory.size());
  used_bytes_ -= memory.size();
  // The sizes and links at the edges of the neighbours are resident too.
  Dirt dirt{page_below(first - sizeof(std::size_t)), page_above(end + sizeof(FreeRange))};
  const auto join = [&](FreeRange& neighbour) {
    if (const Dirt more = remove(neighbour); more.first < more.end)
      dirt = {std::min(dirt.first, more.first), std::max(dirt.end, more.end)};
  };
  if (region.is_edge(first - kUnitBytes)) {
    first -= size_before(first);
    join(*reinterpret_cast<FreeRange*>(first));
  }
  if (end < region.end() && region.is_edge(end)) {
    auto& next = *reinterpret_cast<FreeRange*>(end);
    end += next.bytes;
    join(next);
  }
  add({first, end}, dirt);
  while (dirty_bytes_ > kDirtyBytesKept + (used_bytes_ / 16)) return_to_kernel(dirty_.front());
}

void MapHeap::add(MutableBytes range, Dirt dirt) {
  std::byte* const end = range.data() + range.size();
  Region& region = Region::of(range.data());
  region.set_edges(range, true);
  auto& free = *reinterpret_cast<FreeRange*>(range.data());
  free.bytes = range.size();
  if (end < region.end()) size_before(end) = range.size();  // else that page may stay untouched
  if (range.size() > kUnitBytes) {
    const std::size_t list = list_for(range.size());
    by_size_[list].push_front(free);
    has_ranges_[list / 64] |= std::uint64_t{1} << (list % 64);
  }
  if (range.size() < kLargeRangeBytes) {
    hole_bytes_ += range.size();
    return;
  }
  free.dirt = {std::max(dirt.first, range.data()), std::min(dirt.end, end)};
  if (free.dirt.first >= free.dirt.end) return;
  dirty_bytes_ += static_cast<std::size_t>(free.dirt.end - free.dirt.first);
  dirty_.push_back(free);
}

MapHeap::Dirt MapHeap::remove(FreeRange& range) {
  auto* const first = reinterpret_cast<std::byte*>(&range);
  Region::of(first).set_edges({first, range.bytes}, false);
  if (range.bytes > kUnitBytes) {
    const std::size_t list = list_for(range.bytes);
    by_size_[list].erase(by_size_[list].iterator_to(range));
    if (by_size_[list].empty()) has_ranges_[list / 64] &= ~(std::uint64_t{1} << (list % 64));
  }
  if (range.bytes < kLargeRangeBytes) {
    hole_bytes_ -= range.bytes;
    return {first, first + range.bytes};
  }
  if (range.dirt.first >= range.dirt.end) return {};
  dirty_bytes_ -= static_cast<std::size_t>(range.dirt.end - range.dirt.first);
  dirty_.erase(dirty_.iterator_to(range));
  return range.dirt;
}

void MapHeap::return_to_kernel(FreeRange& range) {
  const MutableBytes whole(reinterpret_cast<std::byte*>(&range), range.bytes);
  Region& region = Region::of(whole.data());
  const Dirt dirt = remove(range);
  if (whole.size() == region.room().size()) {
    ::munmap(region.start(), kRegionBytes);
    --regions_;
    return;
  }
  add(whole, {});
  std::byte* const first =
      std::max(page_below(dirt.first), page_above(whole.data() + sizeof(FreeRange)));
  std::byte* const end =
      std::min(page_above(dirt.end), page_below(whole.data() + whole.size() - sizeof(std::size_t)));
  if (first >= end) return;
  // Otherwise the kernel would fill the gaps again, to make huge pages.
  if (!std::exchange(region.has_returned_pages, true))
    (void)::madvise(region.start(), kRegionBytes, MADV_NOHUGEPAGE);
  // The kernel keeps a whole huge page while any part is mapped, unless this advice has split it.
  for (std::byte* const edge : {first, page_below(end - 1)}) (void)::madvise(edge, 1, kAdviseCold);
  (void)::madvise(first, static_cast<std::size_t>(end - first), MADV_DONTNEED);
}

}  // namespace varve
