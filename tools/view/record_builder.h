// Makes the bytes of a record from its fields: the inverse of RecordPrinter.
#pragma once

#include <capnp/schema.h>

#include <cstdint>
#include <string>

#include "tools/view/element.h"
#include "varve/error.h"

namespace varve {

// The same fields can stand in a Cap'n Proto message in many ways. These two are common.
enum class RecordLayout : std::uint8_t {
  kCanonical,
  kPlain,  // as a builder leaves it that sets the fields in their order
};

// One segment without a segment table. Errors: kInvalidArgument with the path of the field.
Result<std::string> build_record(capnp::StructSchema type, const Element& fields,
                                 RecordLayout layout);

}  // namespace varve
