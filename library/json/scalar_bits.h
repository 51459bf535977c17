// Turns a value into the bits of a number, a truth value or an enumerant.
#pragma once

#include <capnp/schema.h>

#include <cstdint>
#include <string_view>

#include "library/json/element.h"
#include "library/json/struct_plans.h"
#include "varve/error.h"

namespace varve {

// "expected a list, found the number 7"
std::unexpected<Error> not_a(std::string_view expected, const Element& value);

// Precondition: `type` is no pointer and no group. Errors: kInvalidArgument.
Result<std::uint64_t> scalar_bits(StructPlans& plans, capnp::Type type, const Element& value);

}  // namespace varve
