// Prints records of an image, one line each, with the names of their fields.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "fsimage/image_reader.h"
#include "library/json/compiled_schema.h"
#include "library/json/record_printer.h"
#include "tools/view/viewer.h"

namespace varve {

class SectionPrinter {
 public:
  // Both outlive it. A schema that cannot be read is a problem of the viewer, no error: the records
  // are then printed as bytes.
  SectionPrinter(Viewer& viewer, const ImageReader& image);

  // The next records are of this section.
  void begin(const SectionEntry& section);
  // Whether --where wants this record.
  bool fits(Bytes record) const;
  bool fits(Bytes record, const Filter& where, Secrets secrets) const;
  // In text `sign` stands before the record. In JSON the labels do, unless their values are empty.
  using Label = std::pair<std::string_view, std::string_view>;
  void print(Bytes record, std::string_view sign, const std::vector<Label>& labels = {});
  // Tells how many records the schema did not fit.
  void finish();

  // nullptr: no schema describes the section's records.
  const RecordPrinter* records() const { return printer_ ? &*printer_ : nullptr; }
  bool has_secrets() const { return schema_ != nullptr && schema_->has_secrets(); }

 private:
  Viewer& viewer_;
  const ImageReader& image_;
  std::unique_ptr<CompiledSchema> schema_;
  std::string section_;
  bool opaque_ = false;
  std::optional<RecordPrinter> printer_;
  std::optional<RecordPrinter> other_printer_;  // with the other choice of Secrets
  std::uint64_t undecoded_ = 0;
};

}  // namespace varve
