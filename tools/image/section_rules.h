// The key, the references and the impossible states of one section's records. varve/rules.capnp
// explains the three forms of a rule.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "library/json/record_printer.h"
#include "tools/view/filter.h"

namespace varve {

// One field of a record, at any depth, as the user names it: "queue" or "context.queue".
class FieldPath {
 public:
  // Of several fields with this name, the one nearest to the root counts. `records` outlives the
  // path. Errors: kInvalidArgument: there is no such field, or it is hidden.
  static Result<FieldPath> find(const RecordPrinter& records, const std::string& name);
  // The same, but the field may be hidden. Then nobody may see its values.
  static Result<FieldPath> find_even_hidden(const RecordPrinter& records, const std::string& name);
  // The root's fields that are not hidden.
  static Result<std::vector<FieldPath>> of_root(const RecordPrinter& records);

  const std::string& name() const { return name_; }  // from the root on
  bool is_number() const;
  bool is_hidden() const { return hidden_; }
  // No value when the field is not set, and several when the path leads through a list. Texts come
  // as they are, and all else as in JSON. Errors: kDamaged.
  Result<std::vector<std::string>> values(Bytes record) const;
  // Calls `use` with the same values.
  using ValueUse = std::function<void(std::string_view)>;
  Result<void> each_value(Bytes record, const ValueUse& use) const;
  // The same within RecordPrinter::read(). Throws kj::Exception.
  void each_value(Bytes record, const PlanReader& root, const ValueUse& use) const;

 private:
  explicit FieldPath(const RecordPrinter& records) : records_(&records), type_(records.type()) {}
  Result<std::vector<FieldPath>> children() const;
  void collect(Bytes record, const capnp::DynamicValue::Reader& value, std::size_t step,
               const ValueUse& use) const;

  const RecordPrinter* records_;
  capnp::Type type_;  // of its values: never a list
  std::string name_;
  std::vector<const FieldPlan*> steps_;
  bool hidden_ = false;
};

// Fields whose values make a key.
struct KeyFields {
  std::vector<FieldPath> fields;

  // The keys in a record: none when no field is set, and several when the fields are in a list. A
  // zero byte stands between the parts of a key.
  Result<std::vector<std::string>> keys_in(Bytes record) const;
  // The first of them, or an empty text.
  Result<std::string> key_of(Bytes record) const;
  // Two results of key_of(), as a map with the same key orders them unless a number is negative or
  // has a fraction. It is a strict order in each case.
  bool is_below(std::string_view one, std::string_view other) const;
  std::string names() const;
  bool is_hidden() const;
  // A key of these fields as people write it, with "/" between its parts; or "<hidden>".
  std::string for_people(std::string_view key) const;
};

struct SectionRules {
  struct Reference {
    KeyFields from;
    std::string section;
  };
  struct Never {
    std::string text;
    Filter filter;
    bool is_typed = false;  // else it is of the schema, and may ask for secret fields
  };

  // Takes the rules that Varve knows for the type, then those in the schema, then `typed`. The last
  // key counts. `records` outlives the rules. Errors: kInvalidArgument.
  static Result<SectionRules> of(const RecordPrinter& records,
                                 const std::vector<std::string>& typed);

  bool has_key = false;  // a key of no fields says that the section has one record
  KeyFields key;
  std::vector<Reference> references;
  std::vector<Never> nevers;
};

}  // namespace varve
