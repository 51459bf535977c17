// The schema that an export brings with it.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "library/json/record_printer.h"

namespace varve {

class ImportSchema {
 public:
  // A schema that cannot be read is no error: the export has the records as bytes then.
  void load(const std::string& compiled);
  // The next records are of this type.
  void choose(std::uint64_t type_id);
  // nullptr: no schema describes them.
  const RecordPrinter* records() const { return records_ ? &*records_ : nullptr; }

 private:
  std::unique_ptr<CompiledSchema> schema_;
  std::optional<RecordPrinter> records_;
};

}  // namespace varve
