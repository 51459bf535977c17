#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/output.h"
#include "base/text/utf8.h"
#include "library/json/any_bytes.h"
#include "library/json/element.h"
#include "tools/console/count_text.h"
#include "tools/image/commands.h"
#include "tools/image/histogram.h"
#include "tools/image/image_section.h"
#include "tools/view/filter_check.h"

namespace varve {
namespace {

// Prints the bars of a histogram: for a terminal, as JSON Lines, or as a picture.

// Control characters and bytes that are not UTF-8 become escapes.
std::string shown_label(const std::string& label) {
  const std::string quoted = fmt::format("{:?}", label);
  return label.empty() ? quoted : quoted.substr(1, quoted.size() - 2);
}

std::string svg_text(const std::string& label) {
  std::string text;
  for (const char c : shown_label(label))
    text += c == '<' || c == '>' || c == '&' ? fmt::format("&#{};", int{c}) : std::string(1, c);
  return text;
}

struct ChartScale {
  explicit ChartScale(const std::vector<Bar>& bars) {
    for (const Bar& bar : bars) {
      total += bar.count;
      highest = std::max(highest, bar.count);
      label_width = std::max(label_width, shown_label(bar.label).size());
    }
  }
  // Only an empty bar has no length.
  std::uint64_t length(const Bar& bar, std::uint64_t longest) const {
    return (bar.count * longest + highest - 1) / highest;
  }
  double percent(const Bar& bar) const {
    return 100.0 * static_cast<double>(bar.count) / static_cast<double>(total);
  }

  std::uint64_t total = 0;
  std::uint64_t highest = 1;
  std::size_t label_width = 1;
};

void print_bars(const std::string& title, const std::vector<Bar>& bars, TextSink& out) {
  const ChartScale scale(bars);
  out.write(escaped(title) + "\n");
  for (const Bar& bar : bars)
    out.write(fmt::format("  {:<{}} {:>10} {:>5.1f} % |{}\n", shown_label(bar.label),
                          scale.label_width, bar.count, scale.percent(bar),
                          std::string(scale.length(bar, 40), '#')));
}

void print_bars_as_json(const std::vector<Bar>& bars, TextSink& out) {
  JsonWriter json(out);
  for (const Bar& bar : bars) {
    json.begin_object();
    json.key("value");
    write_any_text(bar.label, json);
    if (bar.from) json.key("from"), json.number(*bar.from);
    if (bar.below) json.key("below"), json.number(*bar.below);
    json.field("count", bar.count);
    json.end_object();
    json.end_line();
  }
}

void print_bars_as_svg(const std::string& title, const std::vector<Bar>& bars, TextSink& out) {
  constexpr std::size_t kRow = 22;  // pixels
  constexpr std::size_t kCharacter = 8;
  constexpr std::size_t kLongest = 480;
  const ChartScale scale(bars);
  const std::size_t left = (scale.label_width + 3) * kCharacter;
  const std::size_t width =
      std::max(left + kLongest + 22 * kCharacter, (title.size() + 4) * kCharacter);
  out.write(fmt::format(R"(<svg xmlns="http://www.w3.org/2000/svg" width="{}" height="{}"
     font-family="sans-serif" font-size="13" fill="#24292f">
<rect width="100%" height="100%" fill="white"/>
<text x="16" y="26" font-weight="bold">{}</text>
)",
                        width, (bars.size() + 3) * kRow, svg_text(title)));
  std::size_t top = kRow;
  for (const Bar& bar : bars) {
    top += kRow;
    const std::uint64_t length = scale.length(bar, kLongest);
    out.write(fmt::format(R"svg(<g transform="translate({} {})">
  <text x="-8" y="13" text-anchor="end">{}</text><rect width="{}" height="17" fill="#3b7ea1"/>
  <text x="{}" y="13">{} ({:.1f} %)</text>
</g>
)svg",
                          left, top, svg_text(bar.label), length, length + kCharacter, bar.count,
                          scale.percent(bar)));
  }
  out.write("</svg>\n");
}

}  // namespace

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
