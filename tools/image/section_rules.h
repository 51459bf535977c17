// The key, the references and the impossible states of one section's records. varve/rules.capnp
// explains the three forms of a rule.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/image/field_path.h"
#include "tools/view/filter.h"

namespace varve {

// Fields whose values make a key.
struct KeyFields {
  std::vector<FieldPath> fields;

  // The keys in a record: none when no field is set, and several when the fields are in a list. A
  // zero byte stands between the parts of a key.
  Result<std::vector<std::string>> keys_in(Bytes record) const;
  // The first of them, or an empty text.
  Result<std::string> key_of(Bytes record) const;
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
