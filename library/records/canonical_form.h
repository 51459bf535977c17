// Cap'n Proto's canonical form: one segment, objects in preorder, and no trailing zeros. No pointer
// of such a message leaves it or leads back, so reading it needs no traversal limit.
//
// Threads: any.
// Errors:  the bytes are not trusted, and may have any alignment.
#pragma once

#include <string>

#include "varve/types.h"

namespace varve {

// A quick test. It also says no to a canonical message that is very deep, or that has over a
// million elements of size zero.
bool is_plainly_canonical(Bytes message);

// Why the bytes are no canonical struct that a MessageView can read. Empty: they are one.
std::string defect_of_form(Bytes message);
// Whether a MessageView can read all of the bytes as a struct, canonical or not.
bool is_readable(Bytes message);

}  // namespace varve
