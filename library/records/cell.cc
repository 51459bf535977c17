#include "varve/detail/cell.h"

#include <cstdlib>
#include <cstring>
#include <limits>
#include <new>

#include "base/check.h"
#include "varve/types.h"

namespace varve::detail {

Cell<Bytes>* Cell<Bytes>::make(Bytes bytes, Generation born) {
  CHECK(bytes.size() <= std::numeric_limits<std::uint32_t>::max() - sizeof(Cell), bytes.size());
  void* memory = std::malloc(sizeof(Cell) + bytes.size());
  if (memory == nullptr) throw std::bad_alloc();
  auto* cell = new (memory) Cell(static_cast<std::uint32_t>(bytes.size()), born);
  if (!bytes.empty()) std::memcpy(cell + 1, bytes.data(), bytes.size());
  return cell;
}

void Cell<Bytes>::destroy(const void* cell) {
  std::free(const_cast<void*>(cell));
}

bool Cell<Bytes>::overwrite(Bytes bytes) {
  if (bytes.size() != bytes_) return false;
  // The bytes may be those of this cell.
  if (!bytes.empty()) std::memmove(this + 1, bytes.data(), bytes.size());
  return true;
}

}  // namespace varve::detail
