// Which types of Cap'n Proto lie behind a pointer.
#pragma once

#include <capnp/schema.h>

namespace varve {

inline bool is_pointer_type(capnp::Type type) {
  return type.isText() || type.isData() || type.isList() || type.isStruct() || type.isInterface() ||
         type.isAnyPointer();
}

}  // namespace varve
