// A place is what the user names on the command line: a path, or the address of a journal.
#pragma once

#include <string>
#include <string_view>

#include "varve/error.h"

namespace varve {

inline bool is_address(std::string_view place) {
  return place.find("://") != std::string_view::npos;
}

inline bool is_quorum(std::string_view place) {
  return place.starts_with("quorum://");
}

// The path of a place on this machine, without slashes at its end.
// Errors: kInvalidArgument for a malformed address, and for that of a quorum.
Result<std::string> path_of_place(std::string place);

}  // namespace varve
