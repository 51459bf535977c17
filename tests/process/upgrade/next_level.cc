// Makes the program that links it the next version: one that reads logs of a level more.
#include "editlog/format/log_level.h"

namespace varve {

std::uint32_t newest_level() {
  return kLoopLevel + 1;
}

}  // namespace varve
