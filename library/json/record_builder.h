// Makes the bytes of a record from its fields: the inverse of RecordPrinter.
#pragma once

#include <capnp/schema.h>

#include <cstdint>
#include <string>

#include "library/json/compiled_schema.h"
#include "library/json/element.h"
#include "varve/error.h"

namespace varve {

// The same fields can stand in a Cap'n Proto message in many ways. These two are common.
enum class RecordLayout : std::uint8_t {
  kCanonical,
  kPlain,  // as a builder leaves it that sets the fields in their order
};

// One segment without a segment table. Each value must have the shape that RecordPrinter gives to
// its type, and each union needs its member. Other fields that are left out have their defaults.
// Errors: kInvalidArgument with the path of the field; kTooLarge.
Result<std::string> build_record(capnp::StructSchema type, const Element& fields,
                                 RecordLayout layout);

// The same in canonical form, for what a client sends: the inverse of RecordPrinter::of_answers().
// It also takes 4.0 for an integer, and null for each pointer. It computes the size of each part
// before it builds that, and stops at `bytes_max`. `schema` knows the secret fields, or is null.
Result<std::string> build_request(const CompiledSchema* schema, capnp::StructSchema type,
                                  const Element& fields, std::uint64_t bytes_max = UINT64_MAX);

}  // namespace varve
