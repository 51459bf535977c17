// One value in the memory of a map. It does not change from the moment that a frozen view may see
// it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

#include "varve/detail/map_memory.h"
#include "varve/detail/map_node.h"
#include "varve/find_result.h"

namespace varve::detail {

template <typename Value>
class Cell : public InMapMemory {
 public:
  using Reference = const Value&;
  using Found = FindPointer<Value>;

  static Cell* make(Value value, Generation born) { return new Cell(std::move(value), born); }
  static void destroy(const void* cell) { delete static_cast<const Cell*>(cell); }

  // False when this memory cannot hold the new value. Precondition: no view sees the cell.
  bool overwrite(Value& value) {
    value_ = std::move(value);
    return true;
  }

  Reference value() const { return value_; }
  Found found() const { return &value_; }
  Generation born() const { return born_; }
  std::size_t memory_bytes() const { return sizeof(Cell); }
  static bool is_lent() { return false; }

 private:
  Cell(Value value, Generation born) : value_(std::move(value)), born_(born) {}

  Value value_;
  Generation born_;
};

// Bytes are copied into the cell's own memory and are 8-byte aligned there.
template <>
class Cell<std::span<const std::byte>> {
 public:
  using Bytes = std::span<const std::byte>;
  using Reference = Bytes;
  using Found = FindResult<Bytes>;

  static Cell* make(Bytes bytes, Generation born);  // smaller than 4 GiB
  static void destroy(const void* cell);

  bool overwrite(Bytes bytes);  // only by the same number of bytes

  Bytes value() const { return {reinterpret_cast<const std::byte*>(this + 1), bytes_}; }
  Found found() const { return value(); }
  Generation born() const { return born_; }
  std::size_t memory_bytes() const { return sizeof(Cell) + bytes_; }

  // A Reader may point into a lent cell, so the cell outlives the transaction that replaces it.
  // `value` must be that of a cell. Several threads may read a map at once.
  static void lend(Bytes value) {
    std::atomic<bool>& is_lent = (reinterpret_cast<const Cell*>(value.data()) - 1)->is_lent_;
    if (!is_lent.load(std::memory_order_relaxed)) is_lent.store(true, std::memory_order_relaxed);
  }
  bool is_lent() const { return is_lent_.load(std::memory_order_relaxed); }

 private:
  Cell(std::uint32_t bytes, Generation born) : bytes_(bytes), born_(born) {}

  std::uint32_t bytes_;  // what follows this header
  mutable std::atomic<bool> is_lent_ = false;
  Generation born_;
};
static_assert(sizeof(Cell<std::span<const std::byte>>) == 16);

// For a map that is a set of keys. All of them share one cell.
struct NoValue {};

template <>
class Cell<NoValue> {
 public:
  using Reference = NoValue;
  using Found = bool;

  static Cell* make(NoValue /*value*/, Generation /*born*/) {
    static Cell only;
    return &only;
  }
  static void destroy(const void* /*cell*/) {}
  static bool overwrite(NoValue /*value*/) { return true; }
  static NoValue value() { return {}; }
  static bool found() { return true; }
  static Generation born() { return kFirstGeneration; }
  static std::size_t memory_bytes() { return 0; }
  static bool is_lent() { return false; }
};

}  // namespace varve::detail
