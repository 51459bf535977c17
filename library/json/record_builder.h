// Makes the bytes of a record from its fields: the inverse of RecordPrinter.
#pragma once

#include <capnp/schema.h>

#include <cstdint>
#include <string>

#include "library/json/element.h"
#include "varve/error.h"

namespace varve {

// The same fields can stand in a Cap'n Proto message in many ways. These two are common.
enum class RecordLayout : std::uint8_t {
  kCanonical,
  kPlain,  // as a builder leaves it that sets the fields in their order
};

// What null stands for. An export also has it for the member of a union whose pointer is not set.
enum class Nulls : std::uint8_t { kVoid, kVoidOrUnsetPointer };

// One segment without a segment table. Each value must have the shape that RecordPrinter gives to
// its type, and each union needs its member. Other fields that are left out have their defaults.
// Errors: kInvalidArgument with the path of the field; kTooLarge.
Result<std::string> build_record(capnp::StructSchema type, const Element& fields,
                                 RecordLayout layout, Nulls nulls = Nulls::kVoidOrUnsetPointer);

}  // namespace varve
