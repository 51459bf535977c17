// A slab allocator. A region is one huge page, and has 32 slabs. A slab has objects of one size.
// An empty slab returns to its region, and an empty region to the kernel. Each thread keeps a few
// free objects, so it seldom takes the lock.
//
// malloc() cannot do this job: a library must not replace it, and glibc gives no huge pages to the
// heaps of threads.
#include "varve/detail/map_memory.h"

#include <sys/mman.h>
#include <boost/intrusive/list.hpp>

#include <array>
#include <bit>
#include <cstdint>
#include <mutex>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/huge_page_buffer.h"

// A program has this function if it was built with a sanitizer of addresses or leaks.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" [[gnu::weak]] void __lsan_do_leak_check();

namespace varve::detail {
namespace {

constexpr std::size_t kSlabBytes = 64U << 10;
constexpr std::size_t kSlabObjectBytesMax = 4096;
// The first regions have small pages, so a small state stays small.
constexpr std::size_t kRegionsInSmallPages = 8;
// A thread takes and returns the objects of one size in batches.
constexpr std::size_t kSlabBatchBytes = 2 * kSlabObjectBytesMax;

struct SizeClass {
  std::size_t index;
  std::size_t bytes;
};

// Steps of 8 bytes up to 256, and then 16 steps for each doubling.
constexpr SizeClass size_class_of(std::size_t bytes) {
  const std::size_t shift = std::bit_width((bytes - 1) | 255) - 5;
  const std::size_t steps = (bytes - 1) >> shift;
  return {(16 * (shift - 3)) + steps, (steps + 1) << shift};
}

constexpr std::size_t kSizeClasses = size_class_of(kSlabObjectBytesMax).index + 1;

// Each free object holds the address of the next one.
struct FreeObjects {
  void push(void* object) {
    *static_cast<void**>(object) = std::exchange(first, object);
    ++count;
  }
  void* pop() {
    --count;
    return std::exchange(first, *static_cast<void**>(first));
  }

  void* first = nullptr;
  std::size_t count = 0;
};

struct Slab : boost::intrusive::list_base_hook<> {
  bool is_full() const { return used == capacity; }

  FreeObjects freed;
  std::byte* untouched = nullptr;
  std::uint32_t used = 0;
  std::uint32_t capacity = 0;
};

// It stands at the beginning of its memory, in the first slab.
struct alignas(64) SlabRegion : boost::intrusive::list_base_hook<> {
  static constexpr std::uint32_t kAllSlabs = UINT32_MAX;

  static std::size_t offset_of(const void* object) {
    return reinterpret_cast<std::uintptr_t>(object) % kHugePageBytes;
  }
  static SlabRegion& of(void* object) {
    return *reinterpret_cast<SlabRegion*>(static_cast<std::byte*>(object) - offset_of(object));
  }

  std::uint32_t empty_slabs = kAllSlabs;  // one bit each
  std::array<Slab, kHugePageBytes / kSlabBytes> slabs;
};

class SlabHeap {
 public:
  // It is never destroyed, because a map may be a global.
  static SlabHeap& of_process() {
    static auto* const heap = new SlabHeap();
    return *heap;
  }

  void fill(FreeObjects& objects, SizeClass size, std::size_t count) {
    const std::scoped_lock lock(mutex_);
    while (objects.count < count) objects.push(allocate(size));
  }
  void drain(FreeObjects& objects, std::size_t size_index) {
    const std::scoped_lock lock(mutex_);
    while (objects.count > 0) free(objects.pop(), size_index);
  }
  std::size_t mapped_bytes() {
    const std::scoped_lock lock(mutex_);
    return regions_ * kHugePageBytes;
  }

 private:
  void* allocate(SizeClass size) {
    auto& slabs = slabs_with_room_[size.index];
    if (slabs.empty()) slabs.push_front(take_slab(size.bytes));
    Slab& slab = slabs.front();
    ++slab.used;
    if (slab.is_full()) slabs.pop_front();
    if (slab.freed.count > 0) return slab.freed.pop();
    return std::exchange(slab.untouched, slab.untouched + size.bytes);
  }

  void free(void* object, std::size_t size_index) {
    SlabRegion& region = SlabRegion::of(object);
    const std::size_t index = SlabRegion::offset_of(object) / kSlabBytes;
    Slab& slab = region.slabs[index];
    auto& slabs = slabs_with_room_[size_index];
    CHECK(slab.used > 0);
    if (slab.is_full()) slabs.push_front(slab);
    slab.freed.push(object);
    if (--slab.used > 0) return;
    slabs.erase(slabs.iterator_to(slab));
    return_slab(region, index);
  }

  Slab& take_slab(std::size_t object_bytes) {
    if (regions_with_room_.empty()) add_region();
    SlabRegion& region = regions_with_room_.front();
    const auto index = static_cast<std::size_t>(std::countr_zero(region.empty_slabs));
    region.empty_slabs &= ~(1U << index);
    if (region.empty_slabs == 0) regions_with_room_.pop_front();
    const std::size_t header = index == 0 ? sizeof(SlabRegion) : 0;
    Slab& slab = region.slabs[index];
    slab.freed = {};
    slab.untouched = reinterpret_cast<std::byte*>(&region) + (index * kSlabBytes) + header;
    slab.capacity = static_cast<std::uint32_t>((kSlabBytes - header) / object_bytes);
    return slab;
  }

  // The last region with room stays, so that one object cannot cost two system calls.
  void return_slab(SlabRegion& region, std::size_t index) {
    if (region.empty_slabs == 0) regions_with_room_.push_front(region);
    region.empty_slabs |= 1U << index;
    if (region.empty_slabs != SlabRegion::kAllSlabs || regions_with_room_.size() == 1) return;
    regions_with_room_.erase(regions_with_room_.iterator_to(region));
    ::munmap(&region, kHugePageBytes);
    --regions_;
  }

  void add_region() {
    void* memory = map_aligned(kHugePageBytes, regions_ >= kRegionsInSmallPages).data();
    regions_with_room_.push_front(*new (memory) SlabRegion());
    ++regions_;
  }

  std::mutex mutex_;  // for all below, and for the regions
  std::array<boost::intrusive::list<Slab>, kSizeClasses> slabs_with_room_;
  boost::intrusive::list<SlabRegion> regions_with_room_;
  std::size_t regions_ = 0;
};

// It has no destructor, because other destructors may use it at the end of its thread.
struct SlabCache {
  std::array<FreeObjects, kSizeClasses> objects;
  std::size_t batch_bytes = 0;  // 0: the thread has not used it yet, or it ends
  bool was_used = false;

  static SlabCache& of_thread() {
    thread_local SlabCache cache;
    if (!cache.was_used) cache.open();
    return cache;
  }

  void open() {
    struct Closer {
      ~Closer() {
        cache.batch_bytes = 0;
        for (std::size_t i = 0; i < kSizeClasses; ++i)
          SlabHeap::of_process().drain(cache.objects[i], i);
      }
      SlabCache& cache;
    };
    thread_local const Closer closer{*this};
    was_used = true;
    batch_bytes = kSlabBatchBytes;
  }
};

// A sanitizer must see each object, and the pointers in it.
bool is_for_slabs(std::size_t bytes) {
  return bytes <= kSlabObjectBytesMax && __lsan_do_leak_check == nullptr;
}

}  // namespace

void* allocate_for_map(std::size_t bytes) {
  if (!is_for_slabs(bytes)) return ::operator new(bytes);
  const SizeClass size = size_class_of(bytes);
  SlabCache& cache = SlabCache::of_thread();
  FreeObjects& objects = cache.objects[size.index];
  if (objects.count == 0)
    SlabHeap::of_process().fill(objects, size, (cache.batch_bytes / size.bytes) + 1);
  return objects.pop();
}

void free_for_map(void* memory, std::size_t bytes) {
  if (!is_for_slabs(bytes)) return ::operator delete(memory);
  const SizeClass size = size_class_of(bytes);
  SlabCache& cache = SlabCache::of_thread();
  FreeObjects& objects = cache.objects[size.index];
  objects.push(memory);
  // The cache returns all objects. If it kept the oldest ones, their regions would never empty.
  if (objects.count * size.bytes > 2 * cache.batch_bytes)
    SlabHeap::of_process().drain(objects, size.index);
}

std::size_t mapped_bytes_of_maps() {
  return SlabHeap::of_process().mapped_bytes();
}

}  // namespace varve::detail
