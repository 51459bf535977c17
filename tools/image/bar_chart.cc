#include "tools/image/bar_chart.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/json_writer.h"
#include "base/text/utf8.h"

namespace varve {

namespace {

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

}  // namespace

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
    json.field("value", bar.label);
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

}  // namespace varve
