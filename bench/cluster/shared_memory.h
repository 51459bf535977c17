// A struct in a file that several processes map. What a process wrote there survives it.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "varve/error.h"

namespace varve {

// `create`: the file is new, and filled with zeros.
Result<void*> map_shared_file(const std::string& path, std::size_t bytes, bool create);
void unmap_shared_file(void* memory, std::size_t bytes);

// `T` has lock-free atomics only, which all begin at zero.
template <typename T>
class SharedMemory {
 public:
  static Result<SharedMemory> create(const std::string& path) { return map(path, true); }
  static Result<SharedMemory> open(const std::string& path) { return map(path, false); }
  ~SharedMemory() {
    if (content_ != nullptr) unmap_shared_file(content_, sizeof(T));
  }
  SharedMemory(SharedMemory&& other) noexcept : content_(std::exchange(other.content_, nullptr)) {}
  SharedMemory& operator=(SharedMemory&&) = delete;

  T& operator*() { return *content_; }
  T* operator->() { return content_; }

 private:
  explicit SharedMemory(T* content) : content_(content) {}
  static Result<SharedMemory> map(const std::string& path, bool create) {
    const Result<void*> memory = map_shared_file(path, sizeof(T), create);
    if (!memory) return fail(memory.error());
    return SharedMemory(static_cast<T*>(*memory));
  }

  T* content_;
};

}  // namespace varve
