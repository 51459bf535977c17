// What a printer needs to know about the fields of each struct. To ask the schema for each record
// again would take most of the time of `varve log cat`.
//
// Threads: one at a time.
// Errors:  a hostile schema makes it throw kj::Exception.
#pragma once

#include <capnp/schema.h>

#include <cstdint>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "library/json/compiled_schema.h"

namespace varve {

struct FieldPlan {
  capnp::StructSchema::Field field;
  capnp::Type type;
  std::string_view name;
  bool hidden = false;
  std::optional<std::uint32_t> pointer;  // its place among the struct's pointers
  bool has_default = false;              // a pointer whose schema declares one
  // Of an unsigned integer whose default is 0: its bytes in the struct's data. Else both are 0.
  std::uint64_t unsigned_offset = 0;
  std::uint64_t unsigned_bytes = 0;
};

struct StructPlan {
  std::vector<FieldPlan> fields;          // outside of the union
  std::vector<FieldPlan> members;         // of the union, by discriminant
  std::uint64_t discriminant_offset = 0;  // in bytes
};

class StructPlans {
 public:
  // Hides the fields that this schema marks as secret; nullptr: none.
  explicit StructPlans(const CompiledSchema* secrets_of, bool of_answers = false)
      : secrets_of_(secrets_of), of_answers_(of_answers) {}

  // See RecordPrinter::of_answers().
  bool are_of_answers() const { return of_answers_; }

  // The plan lives as long as this object.
  const StructPlan& of(capnp::StructSchema type);

 private:
  struct Hash {
    std::size_t operator()(capnp::StructSchema type) const { return type.hashCode(); }
  };
  FieldPlan plan_field(capnp::StructSchema::Field field) const;

  const CompiledSchema* secrets_of_;
  bool of_answers_;
  std::unordered_map<capnp::StructSchema, StructPlan, Hash> plans_;
};

}  // namespace varve
