// Prints records (transactions, records of an image) as JSON, by their schema.
//
// A record is one Cap'n Proto segment without a segment table, as the state machine made it. Each
// field is printed with its name. A pointer field that is not set is left out. A field that the
// schema marks as secret is printed as "<hidden, N bytes>", unless the user asked for secrets.
#pragma once

#include <capnp/dynamic.h>

#include <cstdint>
#include <functional>

#include "base/text/json_writer.h"
#include "library/json/compiled_schema.h"
#include "library/json/struct_plans.h"
#include "varve/error.h"

namespace varve {

enum class Secrets : std::uint8_t { kHide, kShow };

// Threads: one at a time.
// Errors: record and schema are not trusted. A record that cannot be printed gives an error, within
//         the bounds of varve/detail/message_limits.h. Then print() has written nothing.
class RecordPrinter {
 public:
  // `schema` must outlive the printer; nullptr: no field is secret.
  RecordPrinter(const CompiledSchema* schema, capnp::StructSchema type, Secrets secrets)
      : schema_(schema),
        type_(type),
        secrets_(secrets),
        plans_(secrets == Secrets::kHide ? schema : nullptr) {}

  // Prints what a program would read, so that build_request() gives the same values again: with
  // secrets, with the declared defaults of pointers, and with the forms of any_bytes.h.
  static RecordPrinter of_answers(capnp::StructSchema type) {
    RecordPrinter printer(nullptr, type, Secrets::kShow);
    printer.plans_ = StructPlans(nullptr, true);
    return printer;
  }

  capnp::StructSchema type() const { return type_; }
  // The plan lives as long as the printer. Throws kj::Exception.
  const StructPlan& plan_of(capnp::StructSchema type) const { return plans_.of(type); }
  StructPlans& plans() const { return plans_; }
  bool hides(capnp::StructSchema::Field field) const {
    return secrets_ == Secrets::kHide && schema_ != nullptr && schema_->is_secret(field);
  }

  // Precondition: `record` is 8-byte aligned.
  Result<void> print(Bytes record, JsonWriter& json) const;

  // Calls `use` with the name and the size of each operation in a transaction. An operation is the
  // chosen member of a union: of the root, or else of the structs in the root's fields and lists.
  using OperationUse = std::function<void(std::string_view name, std::uint64_t bytes)>;
  Result<void> each_operation(Bytes record, const OperationUse& use) const;
  // Calls `use` with the record's root. A kj::Exception of `use` becomes an error.
  Result<void> read(Bytes record,
                    const std::function<void(capnp::DynamicStruct::Reader)>& use) const;
  // Prints one value of a record, within read().
  void print_part(Bytes record, capnp::DynamicValue::Reader value, capnp::Type type,
                  JsonWriter& json) const;

 private:
  const CompiledSchema* schema_;
  capnp::StructSchema type_;
  Secrets secrets_;
  mutable StructPlans plans_;
};

// Whether the list has elements of size zero. Those are all equal.
bool has_empty_elements(capnp::DynamicList::Reader list);

// Prints one value of a type of Varve's own, including secrets. Throws kj::Exception.
void print_struct(capnp::DynamicStruct::Reader value, JsonWriter& json);

}  // namespace varve
