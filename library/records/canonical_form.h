// Cap'n Proto's canonical form: one segment, objects in preorder, and no trailing zeros. No pointer
// of such a message leaves it or leads back, so reading it needs no traversal limit.
//
// Threads: any.
// Errors:  the bytes are not trusted, and may have any alignment.
#pragma once

#include <capnp/any.h>
#include <boost/container/small_vector.hpp>

#include <cstdint>
#include <optional>
#include <string>

#include "varve/types.h"

namespace varve {

struct CanonicalForm {
  std::uint64_t levels = 0;          // as varve/detail/message_limits.h counts them
  std::uint64_t empty_elements = 0;  // of size zero
};
// nullopt: the bytes are no canonical struct. The message's size alone bounds time and memory.
std::optional<CanonicalForm> canonical_form_of(Bytes message);

// Makes a canonical message of a struct that lies within the aligned `message`, in one walk. False:
// the struct lies elsewhere, or its objects are not canonical there.
using PartWords = boost::container::small_vector<std::uint64_t, 128>;
bool copy_canonical_part(Bytes message, capnp::AnyStruct::Reader part, PartWords& copy);

// A quick test of a request. It also says no to a canonical message that is near a limit.
bool is_plainly_canonical(Bytes message);

// Why the bytes are no canonical struct within the limits of a request. Empty: they are one.
std::string defect_of_form(Bytes message);
// Whether a MessageView can read all of the bytes as a struct, canonical or not.
bool is_readable(Bytes message);

}  // namespace varve
