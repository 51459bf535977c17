// A change of a few numbers leaves a record in canonical form. A comparison with the old record
// proves that, and is quicker than a CanonicalCopy of a record with many pointers.
#pragma once

#include <capnp/message.h>

#include "varve/types.h"

namespace varve {

// `draft` began as a copy of the canonical record `old`. Returns the canonical form of the draft,
// within the draft's memory, and nobody may use the builder afterwards. Empty: more than a few
// words of data have changed, and the draft is as it was.
Bytes changed_in_place(capnp::MessageBuilder& draft, Bytes old);

}  // namespace varve
