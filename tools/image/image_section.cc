#include "tools/image/image_section.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/result.h"

namespace varve {

namespace {

Result<const SectionEntry*> section_named(const ImageReader& image, const std::string& name) {
  std::vector<std::string> known;
  for (const SectionEntry& entry : image.toc().sections) {
    if (known.emplace_back(entry.info().name) == name) return &entry;
  }
  return fail(ErrorCode::kNotFound, fmt::format("{} has no section {:?}; it has {}", image.path(),
                                                name, fmt::join(known, ", ")));
}

}  // namespace

Result<void> check_typed_rules(const ViewOptions& options, const ImageReader& image) {
  for (const std::string& rule : options.rules) {
    const auto colon = rule.find(':');
    if (colon == rule.npos)
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("--rule {:?}: expected 'SECTION: RULE'", rule));
    TRY(section_named(image, rule.substr(0, colon)));
  }
  return ok();
}

Result<ImageSection::Pointer> ImageSection::open(Viewer& viewer, ImageReader& image,
                                                 const std::string& name) {
  ASSIGN_OR_RETURN(const SectionEntry* entry, section_named(image, name));
  return open(viewer, image, *entry);
}

Result<ImageSection::Pointer> ImageSection::open(Viewer& viewer, ImageReader& image,
                                                 const SectionEntry& entry) {
  auto section = std::make_unique<ImageSection>(viewer, image, entry);
  section->printer_.begin(entry);
  const std::string prefix = section->name() + ":";
  std::vector<std::string> typed;
  for (const std::string& rule : viewer.options().rules) {
    if (rule.starts_with(prefix)) typed.push_back(rule.substr(prefix.size()));
  }
  if (!section->schema() && (typed.empty() || entry.records == 0)) return section;
  ASSIGN_OR_RETURN(const RecordPrinter* schema, section->schema());
  auto rules = SectionRules::of(*schema, typed);
  if (!rules) return fail(rules.error().within("section " + section->name()));
  section->rules_ = std::move(*rules);
  return section;
}

Result<const RecordPrinter*> ImageSection::schema() const {
  if (printer_.records() != nullptr) return printer_.records();
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{}: the records of {} are bytes without fields", path(), name()));
}

std::string ImageSection::name_of(Bytes record) const {
  const Result<std::string> key = rules_.key.key_of(record);
  if (!rules_.has_key || !key) return "";
  return rules_.key.fields.empty() ? name() : name() + "/" + rules_.key.for_people(*key);
}

Task<Result<void>> ImageSection::each(std::function<Result<void>(Bytes, RecordPlace)> use,
                                      const RecordSet* only) {
  for (std::uint32_t i = 0; i < entry_.chunks && !viewer_.done(); ++i) {
    RecordPlace at{.chunk = entry_.first_chunk + i};
    const std::vector<bool>* const wanted = only == nullptr ? nullptr : only->in_chunk(at.chunk);
    if (only != nullptr && wanted == nullptr) continue;
    CO_TRY(co_await reader_.load(at.chunk));
    const std::size_t end = wanted == nullptr ? reader_.records().count() : wanted->size();
    for (; at.index < end; ++at.index) {
      if (wanted != nullptr && !(*wanted)[at.index]) continue;
      const Result<void> used = use(reader_.records().record(at.index), at);
      if (!used)
        co_return fail(used.error().within(
            fmt::format("{}: record {} of chunk {}", path(), at.index, at.chunk)));
    }
  }
  co_return ok();
}

}  // namespace varve
