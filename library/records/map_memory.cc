// All maps share one MapHeap under a lock. A thread may take a larger piece, and cut its next
// objects from that without the lock.
#include "varve/detail/map_memory.h"

#include <sys/mman.h>

#include <atomic>
#include <mutex>
#include <utility>

#include "base/bytes.h"
#include "library/records/map_heap.h"

// A program has this function if it was built with a sanitizer of addresses or leaks.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" [[gnu::weak]] void __lsan_do_leak_check();

namespace varve::detail {
namespace {

constexpr std::size_t kThreadPieceBytes = 64U << 10;

struct ProcessHeap : MapHeap {
  // It is never destroyed, because a map may be a global.
  static ProcessHeap& get() {
    static auto* const one = new ProcessHeap();
    return *one;
  }

  std::mutex mutex;                           // for the base class
  std::atomic<std::size_t> outside_bytes{0};  // of the objects that are not in a region
};

// It has no destructor, because other destructors may use it at the end of its thread.
struct ThreadPiece {
  void* allocate(std::size_t bytes) {
    if (rest.size() < bytes) return allocate_under_lock(bytes);
    return std::exchange(rest, rest.subspan(bytes)).data();
  }

  // A piece passes the holes by. So a thread gets one only while there are few holes, or when
  // threads compete for the lock, as in a load.
  void* allocate_under_lock(std::size_t bytes) {
    struct Closer {
      ~Closer() {
        piece.has_ended = true;
        const std::scoped_lock lock(ProcessHeap::get().mutex);
        piece.give_back();
      }
      ThreadPiece& piece;
    };
    if (!has_ended) thread_local const Closer closer{*this};
    MapHeap& heap = ProcessHeap::get();
    std::unique_lock lock(ProcessHeap::get().mutex, std::try_to_lock);
    const bool competes = !lock.owns_lock();
    if (competes) lock.lock();
    if (has_ended || bytes >= MapHeap::kLargeRangeBytes) return heap.take(bytes, bytes).data();
    give_back();
    const bool wants_piece = competes || heap.hole_bytes() <= heap.used_bytes() / 32;
    rest = heap.take(bytes, wants_piece ? kThreadPieceBytes : bytes);
    return std::exchange(rest, rest.subspan(bytes)).data();
  }

  // Precondition: the lock is held.
  void give_back() {
    if (!rest.empty()) ProcessHeap::get().give_back(std::exchange(rest, {}));
  }

  MutableBytes rest;
  bool has_ended = false;
};

// A sanitizer must see each object, and the pointers in it.
bool is_sanitized() {
  return __lsan_do_leak_check != nullptr;
}

void* allocate_outside(std::size_t bytes) {
  if (is_sanitized()) return ::operator new(bytes);
  void* memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) throw std::bad_alloc();
  return memory;
}

}  // namespace

void* allocate_for_map(std::size_t bytes) {
  thread_local constinit ThreadPiece piece;
  if (bytes <= MapHeap::kTakenBytesMax && !is_sanitized())
    return piece.allocate(round_up(bytes, MapHeap::kUnitBytes));
  void* const memory = allocate_outside(bytes);
  ProcessHeap::get().outside_bytes += bytes;
  return memory;
}

void free_for_map(void* memory, std::size_t bytes) {
  if (bytes <= MapHeap::kTakenBytesMax && !is_sanitized()) {
    // Each copy of this code has a heap, and libvarve_history.so is a second copy.
    auto& owner = static_cast<ProcessHeap&>(MapHeap::owner_of(memory));
    const std::scoped_lock lock(owner.mutex);
    owner.give_back({static_cast<std::byte*>(memory), round_up(bytes, MapHeap::kUnitBytes)});
    return;
  }
  ProcessHeap::get().outside_bytes -= bytes;
  if (is_sanitized()) return ::operator delete(memory);
  ::munmap(memory, bytes);
}

std::size_t mapped_bytes_of_maps() {
  ProcessHeap& process = ProcessHeap::get();
  const std::scoped_lock lock(process.mutex);
  return process.held_bytes() + process.outside_bytes;
}

}  // namespace varve::detail
