#include "fsimage/section_loader.h"

#include <fmt/format.h>

#include "base/out_of_memory.h"
#include "base/result.h"
#include "fsimage/image_scan.h"

namespace varve {

SectionLoader::SectionLoader(ImageReader& image) : image_(image) {
  for (const SectionEntry& section : image.toc().sections)
    sections_.push_back(
        {.info = section.info(), .records = section.records, .chunks = section.chunks});
}

Task<Result<LoadedImage>> SectionLoader::run(Workers& workers) {
  CO_TRY(check_required());
  co_return co_await run_in_part(workers);
}

Task<Result<LoadedImage>> SectionLoader::run_in_part(Workers& workers) {
  ImageScan scan(image_, workers);
  for (const SectionEntry& section : image_.toc().sections) {
    const auto consumer = consumers_.find(section.id);
    if (consumer != consumers_.end()) scan.add(section, &consumer->second);
  }
  CO_TRY(co_await scan.run());
  co_return LoadedImage{
      .point = image_.point(), .bytes = image_.file_bytes(), .digest = image_.trailer().whole};
}

Result<void> SectionLoader::check_required() const {
  for (const Section& section : sections_) {
    if (!section.info.required || section.records == 0 || consumers_.contains(section.info.id))
      continue;
    const Error unknown(ErrorCode::kRefused,
                        fmt::format("section {} \"{}\" ({} record{}) is required, but this program "
                                    "does not know it; use the program that "
                                    "wrote the image, or a newer one",
                                    section.info.id, section.info.name, section.records,
                                    section.records == 1 ? "" : "s"));
    return fail(image_.named(unknown));
  }
  return ok();
}

Task<Result<LoadedImage>> load_sections(ImageReader& image, Workers& workers,
                                        std::function<Result<void>(ImageSource&)> declare) {
  SectionLoader loader(image);
  if (const Result<void> declared = step_of_load([&] { return declare(loader); }); !declared)
    co_return fail(image.named(declared.error()));
  co_return co_await loader.run(workers);
}

}  // namespace varve
