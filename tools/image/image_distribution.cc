#include "tools/image/image_distribution.h"

#include <fmt/format.h>

#include "base/result.h"
#include "tools/console/count_text.h"
#include "tools/image/bar_chart.h"
#include "tools/image/image_section.h"
#include "tools/view/element.h"
#include "tools/view/filter_check.h"

namespace varve {

namespace {

Result<void> count_values(const FieldPath& field, Bytes record, Histogram& histogram) {
  ASSIGN_OR_RETURN(const auto values, field.values(record));
  if (values.empty()) histogram.add("(not set)");
  for (const std::string& value : values) {
    const auto number = field.is_number() ? number_from_text<double>(value) : std::nullopt;
    number ? histogram.add(*number) : histogram.add(value);
  }
  return ok();
}

}  // namespace

Task<Result<void>> image_distribution(Viewer& viewer, DistributionOptions options) {
  CO_ASSIGN_OR_RETURN(auto image,
                      co_await open_newest_image(viewer, viewer.options().paths.front()));
  CO_ASSIGN_OR_RETURN(const auto section, ImageSection::open(viewer, *image, options.section));
  CO_TRY(check_image_filter(viewer.options().where, *image, viewer.options().secrets,
                            options.section));
  std::optional<FieldPath> field;
  if (!options.field.empty()) {
    CO_ASSIGN_OR_RETURN(const RecordPrinter* schema, section->schema());
    CO_ASSIGN_OR_RETURN(field, FieldPath::find(*schema, options.field));
  }
  Histogram histogram(options.histogram);
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
  const auto count = [&](Bytes record, RecordPlace) {
    if (!section->printer().fits(record)) return ok();
    ++records;
    bytes += record.size();
    if (field) return count_values(*field, record, histogram);
    histogram.add(static_cast<double>(record.size()));
    return ok();
  };
  CO_TRY(co_await section->each(count));
  if (histogram.overflowed())
    viewer.note(fmt::format("only the first {} values or ranges were counted one by one",
                            Histogram::kKeptMax));
  const std::string title =
      fmt::format("{} by {}: {}, {}", options.section, field ? field->name() : "size",
                  count_text(records, "record"), count_text(bytes, "byte"));
  if (viewer.options().json) {
    print_bars_as_json(histogram.bars(), viewer.out());
  } else if (options.svg) {
    print_bars_as_svg(title, histogram.bars(), viewer.out());
  } else {
    print_bars(title, histogram.bars(), viewer.out());
  }
  co_return ok();
}

}  // namespace varve
