// The memory of the nodes, keys and values of all maps. A large state lies in huge pages: it loads
// with few page faults, and the kernel frees it quickly when the process dies. Freed memory serves
// any size, or returns to the kernel.
//
// Threads: any. One thread may free what another one has allocated.
#pragma once

#include <cstddef>
#include <new>

namespace varve::detail {

// The memory is aligned to 16 bytes. Throws std::bad_alloc.
// Precondition: `bytes` is not 0.
void* allocate_for_map(std::size_t bytes);
void free_for_map(void* memory, std::size_t bytes);
// The bytes in use, and the free ones that the kernel has not got back.
std::size_t mapped_bytes_of_maps();

// A base for the types whose objects lie in that memory.
struct InMapMemory {
  // NOLINTNEXTLINE(misc-new-delete-overloads,cert-dcl54-cpp): the delete needs the size
  static void* operator new(std::size_t bytes) { return allocate_for_map(bytes); }
  static void operator delete(void* memory, std::size_t bytes) { free_for_map(memory, bytes); }
  static void* operator new(std::size_t bytes, std::align_val_t to) {
    return ::operator new(bytes, to);
  }
  static void operator delete(void* memory, std::align_val_t to) { ::operator delete(memory, to); }
};

}  // namespace varve::detail
