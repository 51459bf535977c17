#include "fsimage/image_verifier.h"

#include <map>
#include <utility>

namespace varve {

namespace {

ChunkConsumer naming_its_section(const SectionInfo& info) {
  return [&info](std::uint32_t chunk, const RecordView& records) -> Result<void> {
    const Result<void> sound = info.check(chunk, records);
    return sound ? sound : fail(sound.error().within("section " + info.name + " would not load"));
  };
}

}  // namespace

Task<Result<void>> verify_image(ImageReader& image, Workers& workers, GiveWay give_way,
                                std::span<const SectionInfo> checked) {
  std::map<std::uint32_t, ChunkConsumer> checks;
  for (const SectionInfo& info : checked)
    if (info.check) checks[info.id] = naming_its_section(info);
  ImageScan scan(image, workers, std::move(give_way));
  for (const SectionEntry& section : image.toc().sections)
    scan.add(section, checks.contains(section.id) ? &checks[section.id] : nullptr);
  co_return co_await scan.run();
}

Task<Result<void>> verify_copy(ImageReader& image, Workers& workers, GiveWay give_way) {
  ImageScan scan(image, workers, std::move(give_way));
  scan.leave_compressed();
  for (const SectionEntry& section : image.toc().sections) scan.add(section, nullptr);
  co_return co_await scan.run();
}

}  // namespace varve
