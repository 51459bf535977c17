// With Cap'n Proto 0.9, as Debian 12 has it, Varve's targets put this header before KJ's own.
//
// <capnp/blob.h> expects the compiler to derive these two operators from the members of StringPtr.
// A compiler must not do that for a class that declares operator!= too (P2468), so g++ 13 and later
// refuse the header. A schema's generated source includes none of Varve's headers, so only the
// include path can add the operators.
#pragma GCC system_header

#include_next <kj/string.h>

// No #pragma once: for the linter this file is the source, and #include_next first finds it again.
#ifndef VARVE_KJ_0_9_STRING_H
#define VARVE_KJ_0_9_STRING_H

namespace kj {

inline bool operator==(const char* left, const StringPtr& right) {
  return right.operator==(StringPtr(left));
}
inline bool operator!=(const char* left, const StringPtr& right) {
  return right.operator!=(StringPtr(left));
}

}  // namespace kj

#endif
