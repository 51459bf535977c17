// By itself, so that a test can link another one and be the next version.
#include "editlog/format/log_level.h"

namespace varve {

std::uint32_t newest_level() {
  return kLoopLevel;
}

}  // namespace varve
