// Where a test finds the source tree and the programs of this build. Only test_paths.cc holds these
// paths, so the compiler's cache serves all other sources in every clone.
#pragma once

#include <string>
#include <string_view>

namespace varve {

// source_path("docs/internals/formats.md")
std::string source_path(std::string_view below_the_top);
// built_path("bin/varve")
std::string built_path(std::string_view below_the_top);

}  // namespace varve
