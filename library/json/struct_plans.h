// What a printer or a filter needs to know about the fields of each struct. To ask the schema for
// each record again would take most of a viewer's time.
//
// Threads: one at a time.
// Errors:  a hostile schema makes it throw kj::Exception.
#pragma once

#include <capnp/any.h>
#include <capnp/dynamic.h>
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
  // Of a member of a union: its number, and the first bit of the union's discriminant.
  std::optional<std::uint16_t> discriminant;
  std::uint64_t discriminant_offset = 0;
  // Its type, when the plan is enough to read it. Else ANY_POINTER, and the schema is asked.
  capnp::schema::Type::Which read_as = capnp::schema::Type::ANY_POINTER;
  // Of a field in the struct's data: its first bit, and its default. The data hold the exclusive or
  // of the value and the default.
  std::uint64_t offset = 0;
  std::uint64_t default_bits = 0;
};

struct StructPlan {
  std::vector<FieldPlan> fields;   // outside of the union
  std::vector<FieldPlan> members;  // of the union, by discriminant
  std::uint16_t data_words = 0;
  std::uint16_t pointers = 0;
  bool has_groups = false;  // outside of the union
};

// The size of a field in a struct's data. 0: the type takes no room there.
unsigned bits_of(capnp::schema::Type::Which type);

// Reads the fields of one struct by their plans. It gives the same values and errors as
// capnp::DynamicStruct::Reader.
class PlanReader {
 public:
  PlanReader() = default;
  explicit PlanReader(capnp::DynamicStruct::Reader owner)
      : owner_(owner),
        data_(owner.as<capnp::AnyStruct>().getDataSection()),
        pointers_(owner.as<capnp::AnyStruct>().getPointerSection()) {}

  // False for a pointer that is not set, and for a member of a union that is not chosen.
  bool has(const FieldPlan& field) const { return is_chosen(field) && !is_null(field); }
  bool is_null(const FieldPlan& field) const {
    return field.pointer &&
           (*field.pointer >= pointers_.size() || pointers_[*field.pointer].isNull());
  }
  capnp::DynamicValue::Reader get(const FieldPlan& field) const;
  // nullptr: the struct has no union, or the schema does not know the member.
  const FieldPlan* chosen_member(const StructPlan& plan) const;

 private:
  bool is_chosen(const FieldPlan& field) const {
    return !field.discriminant || *field.discriminant == discriminant_beside(field);
  }
  std::uint16_t discriminant_beside(const FieldPlan& member) const;

  capnp::DynamicStruct::Reader owner_;
  kj::ArrayPtr<const kj::byte> data_;
  capnp::List<capnp::AnyPointer>::Reader pointers_;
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
  // By their numbers.
  const std::vector<std::string_view>& names_of(capnp::EnumSchema type);

 private:
  struct Hash {
    std::size_t operator()(capnp::Schema type) const { return type.hashCode(); }
  };
  FieldPlan plan_field(capnp::StructSchema::Field field) const;

  const CompiledSchema* secrets_of_;
  bool of_answers_;
  std::unordered_map<capnp::StructSchema, StructPlan, Hash> plans_;
  std::unordered_map<capnp::EnumSchema, std::vector<std::string_view>, Hash> names_;
};

}  // namespace varve
