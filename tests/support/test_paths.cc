#include "tests/support/test_paths.h"

namespace varve {

std::string source_path(std::string_view below_the_top) {
  return std::string(VARVE_SOURCE_DIR "/").append(below_the_top);
}

std::string built_path(std::string_view below_the_top) {
  return std::string(VARVE_BINARY_DIR "/").append(below_the_top);
}

}  // namespace varve
