#include "tools/view/load_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <list>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "fsimage/image_verifier.h"
#include "fsimage/own_sections.h"
#include "fsimage/section_loader.h"
#include "library/records/check_record.h"
#include "library/rm/image_loader.h"
#include "library/rm/image_sections.h"
#include "library/state/apply/timer_set.h"
#include "library/state/program/program_state.h"
#include "library/state/submit/client_table.h"
#include "rm/rm.capnp.h"

namespace varve {
namespace {

Result<void> check_canonical_records(std::uint32_t chunk, const RecordView& records) {
  for (std::size_t i = 0; i < records.count(); ++i)
    if (const Result<void> sound = check_record(records.record(i)); !sound)
      return fail(ErrorCode::kDamaged,
                  fmt::format("record {} in chunk {} {}", i, chunk, sound.error().text()));
  return ok();
}

// The read-back's check wants ascending keys, and the loader does not. So a load decides.
ChunkConsumer doubting_check(ChunkConsumer check, std::atomic<bool>& needs_load) {
  return [&needs_load, check = std::move(check)](std::uint32_t chunk, const RecordView& records) {
    if (check && !check(chunk, records)) needs_load = true;
    return ok();
  };
}

// Takes the place of the program. It runs each version, and has no schema to compare.
struct AnyProgram final : StateMachine {
  Versions versions() const override { return {.newest = UINT32_MAX}; }
  SchemaInfo schema() const override { return {}; }
  Reply apply(TxId /*txid*/, Bytes /*transaction*/) override { return {}; }
  std::shared_ptr<const StateView> freeze() override { return nullptr; }
  void save(std::shared_ptr<const StateView> /*view*/, ImageSink& /*sink*/) const override {}
  Result<void> load(ImageSource& /*source*/) override { return ok(); }
  Result<void> finish_load() override { return ok(); }
  void reset() override {}
};

// Gives Varve's own sections to the loaders that a start uses. It runs once.
class OwnSectionCheck final : public ImageSource {
 public:
  // Returns the check of a section of the program. An error refuses the image.
  using CheckOfOther = std::function<Result<ChunkConsumer>(const SectionInfo&)>;

  OwnSectionCheck(ImageReader& image, CheckOfOther check_of_other)
      : image_(image), source_(image), check_of_other_(std::move(check_of_other)) {}

  // Also verifies each byte of the image.
  Task<Result<void>> run(Workers& workers) {
    if (const Result<void> declared = declare(); !declared)
      co_return fail(image_.named(declared.error()));
    const GiveWay at_full_speed;
    CO_TRY(co_await verify_image(image_, workers, at_full_speed, checked_));
    for (const Section& section : sections())
      if (loads_timers_ && TimerSet::has_timers(section.info))
        timers_.emplace_back().consume(source_, section, TimerSet::key_of_stored);
    CO_TRY(co_await source_.run_in_part(workers));
    if (const Result<void> finished = finish(); !finished)
      co_return fail(image_.named(finished.error()));
    co_return ok();
  }

  TxId txid() const override { return source_.txid(); }
  const std::vector<Section>& sections() const override { return source_.sections(); }
  void consume(std::uint32_t section_id, ChunkConsumer consumer) override {
    consumed_.insert(section_id);
    source_.consume(section_id, std::move(consumer));
  }

 private:
  using TimerSet = detail::TimerSet;
  using TimerLoader = MapLoader<std::string>;

  Result<void> declare() {
    clients_.load(*this);
    TRY(program_.load(*this, {}));
    for (const Section& section : sections()) {
      SectionInfo& info = checked_.emplace_back(section.info);
      ASSIGN_OR_RETURN(info.check, check_of(section));
    }
    return ok();
  }

  Result<ChunkConsumer> check_of(const Section& section) {
    const SectionInfo& info = section.info;
    if (consumed_.contains(info.id)) return ChunkConsumer();
    if (is_own_section(info.name)) {  // ImageGate hides it from each program
      if (!info.required || section.records == 0) return ChunkConsumer();
      return fail(ErrorCode::kDamaged,
                  fmt::format("section {} \"{}\" is required, and no start takes its records",
                              info.id, info.name));
    }
    if (!TimerSet::has_timers(info)) return check_of_other_(info);
    const auto has_its_name = [&](const Section& any) { return any.info.name == info.name; };
    if (std::ranges::count_if(sections(), has_its_name) > 1)
      return fail(ErrorCode::kDamaged, "it has two sections " + info.name);
    return doubting_check(TimerLoader::check(TimerSet::key_of_stored), loads_timers_);
  }

  Result<void> finish() {
    TRY(clients_.finish_load());
    for (TimerLoader& set : timers_) TRY(set.put_in_order());
    return program_.finish_load();
  }

  ImageReader& image_;
  SectionLoader source_;
  const CheckOfOther check_of_other_;
  std::set<std::uint32_t> consumed_;
  std::vector<SectionInfo> checked_;
  ClientTable clients_;
  AnyProgram machine_;
  ProgramState program_{machine_};
  std::atomic<bool> loads_timers_ = false;
  std::list<TimerLoader> timers_;
};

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
  std::set<std::string> maps;
  OwnSectionCheck check(image, [&](const SectionInfo& info) -> Result<ChunkConsumer> {
    if (info.canonical && !maps.insert(info.name).second)
      return fail(ErrorCode::kDamaged, "it has two sections " + info.name);
    if (is_rm) return doubting_check(ImageLoader::check_of(info.id), loads_rm);
    return info.canonical ? check_canonical_records : ChunkConsumer();
  });
  CO_TRY(co_await check.run(workers));

  if (loads_rm) {
    ImageLoader rm;
    RmTables tables;
    rm.declare(source);
    CO_TRY(co_await source.run_in_part(workers));
    if (const Result<void> sound = rm.finish(tables); !sound)
      co_return fail(image.named(sound.error()));
  }
  if (is_rm) co_return std::string();
  co_return std::string(
      maps.empty() ? "that its load() takes the records of an image"
                   : "that the records of a map have distinct keys, and its own finish_load()");
}

Task<Result<void>> check_own_sections(Workers& workers, ImageReader& image) {
  OwnSectionCheck check(image, [](const SectionInfo& /*info*/) { return ChunkConsumer(); });
  co_return co_await check.run(workers);
}

}  // namespace varve
