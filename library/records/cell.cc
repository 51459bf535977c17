#include "varve/detail/cell.h"

#include <cstring>
#include <limits>
#include <new>

#include "base/check.h"
#include "varve/types.h"

namespace varve::detail {

Cell<Bytes>* Cell<Bytes>::make(Bytes bytes, Generation born) {
  CHECK(bytes.size() <= std::numeric_limits<std::uint32_t>::max() - sizeof(Cell), bytes.size());
  void* memory = allocate_for_map(sizeof(Cell) + bytes.size());
  auto* cell = new (memory) Cell(static_cast<std::uint32_t>(bytes.size()), born);
  if (!bytes.empty()) std::memcpy(static_cast<void*>(cell + 1), bytes.data(), bytes.size());
  return cell;
}

void Cell<Bytes>::destroy(const void* cell) {
  free_for_map(const_cast<void*>(cell), static_cast<const Cell*>(cell)->memory_bytes());
}

bool Cell<Bytes>::overwrite(Bytes bytes) {
  if (bytes.size() != bytes_) return false;
  // The bytes may be those of this cell.
  if (!bytes.empty()) std::memmove(static_cast<void*>(this + 1), bytes.data(), bytes.size());
  return true;
}

}  // namespace varve::detail
