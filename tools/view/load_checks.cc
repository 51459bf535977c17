#include "tools/view/load_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "editlog/format/control.h"
#include "fsimage/image_verifier.h"
#include "fsimage/own_sections.h"
#include "fsimage/section_loader.h"
#include "library/rm/image_loader.h"
#include "library/rm/image_sections.h"
#include "library/state/client_table.h"
#include "rm/rm.capnp.h"
#include "varve/record_section.h"

namespace varve {
namespace {

Result<void> check_canonical_records(std::uint32_t chunk, const RecordView& records) {
  for (std::size_t i = 0; i < records.count(); ++i)
    if (const Result<void> sound = check_record(records.record(i)); !sound)
      return fail(ErrorCode::kDamaged,
                  fmt::format("record {} in chunk {} {}", i, chunk, sound.error().text()));
  return ok();
}

Result<void> check_program_record(std::uint32_t /*chunk*/, const RecordView& records) {
  for (std::size_t i = 0; i < records.count(); ++i) TRY(decode_segment_start(records.record(i)));
  return ok();
}

Result<void> check_section_list(const ImageSource& image) {
  std::set<std::string> maps;
  for (const ImageSource::Section& section : image.sections()) {
    if (section.info.canonical && !maps.insert(section.info.name).second)
      return fail(ErrorCode::kDamaged, "it has two sections " + section.info.name);
    if (program_version_in(section.info.name) != 0 && section.records != 1)
      return fail(ErrorCode::kDamaged, "it has not exactly one record about the program");
  }
  return ok();
}

// The read-back's check wants ascending keys, and the loader does not. So a load decides.
ChunkConsumer doubting_check(std::uint32_t rm_section, std::atomic<bool>& needs_load) {
  return [&needs_load, check = ImageLoader::check_of(rm_section)](std::uint32_t chunk,
                                                                  const RecordView& records) {
    if (check && !check(chunk, records)) needs_load = true;
    return ok();
  };
}

bool has_one_rm_meta(const ImageSource& image) {
  return std::ranges::any_of(image.sections(), [](const ImageSource::Section& section) {
    return section.info.id == kMetaSection && section.records == 1;
  });
}

}  // namespace

Task<Result<void>> check_loadable(Viewer& viewer, ImageReader& image) {
  CO_ASSIGN_OR_RETURN(const std::string rest,
                      co_await check_loadable(viewer.seams().workers, image));
  if (!rest.empty()) viewer.note_once("not checked, because only the program can: " + rest);
  co_return ok();
}

Task<Result<std::string>> check_loadable(Workers& workers, ImageReader& image) {
  SectionLoader source(image);
  const bool is_rm =
      image.toc().schema.transaction_type == capnp::typeId<schema::rm::Transaction>();
  std::atomic<bool> loads_rm = is_rm && !has_one_rm_meta(source);
  std::vector<SectionInfo> sections;
  for (const ImageSource::Section& section : source.sections()) {
    SectionInfo& info = sections.emplace_back(section.info);
    if (program_version_in(info.name) != 0)
      info.check = check_program_record;
    else if (is_rm)
      info.check = doubting_check(info.id, loads_rm);
    else if (info.canonical)
      info.check = check_canonical_records;
  }
  const GiveWay at_full_speed;
  CO_TRY(co_await verify_image(image, workers, at_full_speed, sections));

  ClientTable clients;
  ImageLoader rm;
  RmTables tables;
  clients.load(source);
  if (loads_rm) rm.declare(source);
  CO_TRY(co_await source.run_in_part(workers));
  Result<void> sound = check_section_list(source);
  if (sound) sound = clients.finish_load();
  if (sound && loads_rm) sound = rm.finish(tables);
  if (!sound) co_return fail(image.named(sound.error()));
  if (is_rm) co_return std::string();
  co_return std::string(
      std::ranges::any_of(sections, &SectionInfo::canonical)
          ? "that the records of a map have distinct keys, and its own finish_load()"
          : "that its load() takes the records of an image");
}

}  // namespace varve
