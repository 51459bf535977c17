// Reads an operation that Operations.java has written.
#pragma once

#include <string_view>

#include "varve/error.h"
#include "varve/rm_types.h"

namespace varve::hadoop {

// Errors: kInvalidArgument.
Result<rm::Operation> read_operation(std::string_view bytes);

}  // namespace varve::hadoop
