// Reads operations that Operation.java has written, one behind the other.
#pragma once

#include <functional>
#include <string_view>

#include "varve/error.h"
#include "varve/types.h"

namespace varve::hadoop {

// Calls `use` with the operations as one transaction. Errors: kInvalidArgument.
Result<void> with_transaction(std::string_view bytes, const std::function<void(Bytes)>& use);

}  // namespace varve::hadoop
