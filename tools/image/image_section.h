// One section of an open image, with all that a query needs: its reader, its printer and its rules.
//
// Threads: the event loop's.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "tools/image/section_printer.h"
#include "tools/image/section_rules.h"
#include "tools/view/image_view.h"

namespace varve {

struct RecordPlace {
  std::uint32_t chunk = 0;  // in the image's table of contents
  std::uint32_t index = 0;  // in that chunk
  auto operator<=>(const RecordPlace&) const = default;
};

class ImageSection {
 public:
  using Pointer = std::unique_ptr<ImageSection>;

  // Viewer and image outlive it. Errors: kNotFound; kInvalidArgument: a rule is wrong.
  static Result<Pointer> open(Viewer& viewer, ImageReader& image, const std::string& name);
  static Result<Pointer> open(Viewer& viewer, ImageReader& image, const SectionEntry& entry);
  ImageSection(Viewer& viewer, ImageReader& image, const SectionEntry& entry)
      : viewer_(viewer),
        image_(image),
        entry_(entry),
        printer_(viewer, image),
        reader_(viewer, image) {}

  const std::string& path() const { return image_.path(); }
  std::string name() const { return entry_.info().name; }
  const SectionEntry& entry() const { return entry_; }
  const SectionRules& rules() const { return rules_; }
  SectionPrinter& printer() { return printer_; }
  SectionReader& reader() { return reader_; }
  // Errors: kInvalidArgument: no schema describes the records.
  Result<const RecordPrinter*> schema() const;
  // "applications/1700000000000/7", as `varve image get` takes it. Empty without a key.
  std::string name_of(Bytes record) const;

  // Calls `use` with each record, in order. Ends at its first error.
  Task<Result<void>> each(std::function<Result<void>(Bytes, RecordPlace)> use);

 private:
  Viewer& viewer_;
  ImageReader& image_;
  const SectionEntry& entry_;
  SectionPrinter printer_;
  SectionReader reader_;
  SectionRules rules_;
};

// Errors: a --rule names no section of this image.
Result<void> check_typed_rules(const ViewOptions& options, const ImageReader& image);

}  // namespace varve
