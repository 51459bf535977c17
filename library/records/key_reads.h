// Notes which keys a query reads. So a watch runs again only when its records change
// (frozen_table.cc). It also refuses a read of the live state on the wrong thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

#include "varve/detail/key_parts.h"
#include "varve/detail/record_source.h"

namespace varve::detail {

// The keys from `low` to `high`, both inclusive, that pass `includes`. A null part is no bound.
// Each key is a KeySpan.
struct KeyRead {
  KeySource source;
  bool (*less)(const void*, const void*) = nullptr;
  std::shared_ptr<const void> low{};
  std::shared_ptr<const void> high{};
  std::function<bool(const void*)> includes{};
};

// For the bounds of a KeyRead.
inline std::shared_ptr<const void> shared_key(KeySpan key) {
  const auto copy = std::make_shared<KeyCopy>(key);
  return {copy, &copy->parts()};
}

// Counts the reads of a frozen map by threads that run no query, while the query of a watch runs.
// That query may have started those threads.
struct StrayReads {
  KeyRead of_all_keys;
  std::atomic<std::uint32_t> queries = 0;
  std::atomic<std::uint64_t> count = 0;
};

// Comes before each read. In the query of a watch it notes a read of all keys, and may return that
// to be narrowed. It throws std::logic_error if this thread must not read a live map.
KeyRead* begin_read(const KeySource& source);

}  // namespace varve::detail
