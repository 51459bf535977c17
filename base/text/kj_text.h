// Texts of KJ as Varve prints them.
#pragma once

#include <kj/string.h>

#include <string_view>

namespace varve {

inline std::string_view view(kj::StringPtr text) {
  return {text.cStr(), text.size()};
}

}  // namespace varve
