// Makes the bytes of a record from its fields: the inverse of RecordPrinter.
#pragma once

#include <cstdint>
#include <string>

#include "library/json/element.h"
#include "library/json/record_printer.h"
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
Result<std::string> build_record(const RecordPrinter& schema, const Element& fields,
                                 RecordLayout layout);

// The same in canonical form, for what a client sends: the inverse of RecordPrinter::of_answers().
// It also takes 4.0 for an integer, and null for each pointer. It computes the size of each part
// before it builds that, and stops at `bytes_max`. It refuses the text that stands for a field
// which `schema` hides.
Result<std::string> build_request(const RecordPrinter& schema, const Element& fields,
                                  std::uint64_t bytes_max = UINT64_MAX);

}  // namespace varve
