// One section of an open image, with all that a query needs: its reader, its printer and its rules.
//
// Threads: the event loop's.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tools/image/section_printer.h"
#include "tools/image/section_rules.h"
#include "tools/view/image_view.h"

namespace varve {

struct RecordPlace {
  std::uint32_t chunk = 0;  // in the image's table of contents
  std::uint32_t index = 0;  // in that chunk
  auto operator<=>(const RecordPlace&) const = default;
};

// Some records of an image.
class RecordSet {
 public:
  void add(RecordPlace place) {
    std::vector<bool>& records = chunks_[place.chunk];
    if (records.size() <= place.index) records.resize(std::size_t{place.index} + 1);
    records[place.index] = true;
    ++size_;
  }
  std::uint64_t size() const { return size_; }
  // nullptr: the set has no record of the chunk. The result ends with the last record of the set.
  const std::vector<bool>* in_chunk(std::uint32_t chunk) const {
    const auto found = chunks_.find(chunk);
    return found == chunks_.end() ? nullptr : &found->second;
  }

 private:
  std::map<std::uint32_t, std::vector<bool>> chunks_;
  std::uint64_t size_ = 0;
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

  // Calls `use` with each record, in order. Ends at its first error. With `only`, it reads no other
  // chunks than those of that set.
  Task<Result<void>> each(std::function<Result<void>(Bytes, RecordPlace)> use,
                          const RecordSet* only = nullptr);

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
