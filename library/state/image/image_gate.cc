#include "library/state/image/image_gate.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/confidential.h"
#include "base/result.h"
#include "fsimage/own_sections.h"
#include "fsimage/table_of_contents.h"
#include "library/records/schema_change.h"

namespace varve {
namespace {

// Returns this program's record type for a section of the image. Renaming a struct changes its type
// id, so the section is matched by name.
std::uint64_t own_type_of(const SectionInfo& written, const std::vector<SectionInfo>& own) {
  const auto same = std::ranges::find(own, written.name, &SectionInfo::name);
  return same != own.end() && same->record_type != 0 ? same->record_type : written.record_type;
}

class ClearedRecords final : public RecordView {
 public:
  ClearedRecords(const RecordView& records, const ShapeGap& gap) : records_(records) {
    cleared_.reserve(records.count());
    for (std::size_t i = 0; i < records.count(); ++i)
      cleared_.push_back(gap.without_misread_residue(records.record(i)));
  }

  std::size_t count() const override { return cleared_.size(); }
  Bytes record(std::size_t index) const override {
    return cleared_[index].size() == 0 ? records_.record(index) : bytes_of_words(cleared_[index]);
  }

 private:
  const RecordView& records_;
  std::vector<kj::Array<capnp::word>> cleared_;
};

}  // namespace

ImageGate::ImageGate(ImageSource& source) : source_(source), sections_(source.sections()) {
  std::erase_if(sections_, [](const Section& one) { return is_own_section(one.info.name); });
}

Result<void> ImageGate::compare(const SchemaInfo& written, const ProgramState& program) {
  const SchemaInfo& own = program.own().info;
  StateMachine& machine = program.machine();
  if (own.compiled.empty() || written.compiled.empty() || own.compiled == written.compiled)
    return ok();
  reset_state_of(machine);
  const std::vector<SectionInfo> declared = sections_of(machine);
  std::vector<TypeInBoth> types;
  for (const Section& section : sections_) {
    if (section.records == 0 || section.info.record_type == 0) continue;
    types.push_back({section.info.record_type, own_type_of(section.info, declared)});
    ShapeGap gap{MessageShape::of(own.compiled, types.back().own),
                 MessageShape::of(written.compiled, types.back().stored),
                 machine.keeps_unknown_fields()};
    if (gap.own != nullptr && gap.writers != nullptr && gap.own->digest() != gap.writers->digest())
      checks_.emplace(section.info.id, Check{section.info.name, std::move(gap)});
  }
  const std::optional<std::string> change = program.why_misread(written, types);
  if (!change) return ok();
  return fail(ErrorCode::kRefused,
              fmt::format("loading the image of txid {}: {}", txid().value, *change));
}

std::string ImageGate::progress() const {
  return fmt::format("it loads the image of txid {}: {} of {} records", txid_.value,
                     loaded_->load(), records_);
}

void ImageGate::consume(std::uint32_t section_id, ChunkConsumer consumer) {
  for (const Section& section : sections_)
    if (section.info.id == section_id) records_ += section.records;
  consumer = [loaded = loaded_, take = std::move(consumer)](std::uint32_t chunk,
                                                            const RecordView& records) {
    Result<void> taken = take(chunk, records).transform_error(error_of_program);
    *loaded += records.count();
    return taken;
  };
  const auto check = checks_.find(section_id);
  if (check == checks_.end()) return source_.consume(section_id, std::move(consumer));
  source_.consume(
      section_id,
      [check = check->second, image = txid(), take = std::move(consumer)](
          std::uint32_t chunk, const RecordView& stored) -> Result<void> {
        const ClearedRecords records(stored, check.gap);
        for (std::size_t i = 0; i < records.count(); ++i)
          if (check.gap.hides_part_of(records.record(i)))
            return fail(ErrorCode::kRefused,
                        fmt::format("this program is outdated for the image of txid {}: in section "
                                    "{}, {}; use the program that wrote the image, or a newer one",
                                    image.value, check.section,
                                    check.gap.own->misfit_of(records.record(i))));
        return take(chunk, records);
      });
}

void FreeSectionIds::add_section(SectionInfo info, std::vector<RecordProducer> parts) {
  if (gives_ids_ && info.id == 0) {
    info.id = kSectionIdMax - 1;
    while (taken_.contains(info.id) && info.id > 0) --info.id;
  }
  taken_.insert(info.id);
  sink_.add_section(std::move(info), std::move(parts));
}

}  // namespace varve
