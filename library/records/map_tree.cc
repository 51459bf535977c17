#include "varve/detail/map_tree.h"

#include "base/check.h"

namespace varve::detail {

void map_is_broken(const char* rule) {
  CHECK(false, rule);
  __builtin_unreachable();
}

}  // namespace varve::detail
