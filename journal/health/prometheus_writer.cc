#include "journal/health/prometheus_writer.h"

#include <fmt/format.h>

#include <cmath>

#include "base/text/utf8.h"

namespace varve {

namespace {

// A label's value is UTF-8 with three escaped characters. Other bytes become question marks.
// The format has no escape for other control characters, and people print metrics on a terminal. So
// the value gets the text \u001b for such a character, which keeps two values apart.
std::string label_value(std::string_view value) {
  std::string text;
  while (!value.empty()) {
    const std::size_t length = utf8_length(value);
    const char first = value.front();
    if (length == 0 || first == '\0') {
      text += '?';
    } else if (first == '\n') {
      text += "\\n";
    } else if (control_code(value.substr(0, length))) {
      text += '\\' + escaped(value.substr(0, length));
    } else {
      if (first == '\\' || first == '"') text += '\\';
      text += value.substr(0, length);
    }
    value.remove_prefix(length == 0 ? 1 : length);
  }
  return text;
}

}  // namespace

void PrometheusWriter::family(std::string_view name, std::string_view type, std::string_view help) {
  name_ = name;
  text_ += fmt::format("# HELP {} {}\n# TYPE {} {}\n", name, help, name, type);
}

void PrometheusWriter::begin_sample(const Labels& labels, std::string_view suffix) {
  text_ += name_;
  text_ += suffix;
  if (labels.empty()) return;
  char separator = '{';
  for (const auto& [label, value] : labels) {
    text_ += fmt::format("{}{}=\"{}\"", separator, label, label_value(value));
    separator = ',';
  }
  text_ += '}';
}

void PrometheusWriter::sample(const Labels& labels, std::uint64_t value, std::string_view suffix) {
  begin_sample(labels, suffix);
  text_ += fmt::format(" {}\n", value);
}

void PrometheusWriter::sample(const Labels& labels, double value, std::string_view suffix) {
  begin_sample(labels, suffix);
  text_ += std::isnan(value) ? std::string(" NaN\n") : fmt::format(" {}\n", value);
}

void PrometheusWriter::histogram(const Labels& labels, const TimeHistogram& times) {
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < times.counts.size(); ++i) {
    const std::string bound =
        i < TimeHistogram::kBoundsUs.size()
            ? fmt::format("{}", static_cast<double>(TimeHistogram::kBoundsUs.at(i)) / 1e6)
            : "+Inf";
    Labels of_bucket = labels;
    of_bucket.emplace_back("le", bound);
    sample(of_bucket, count += times.counts.at(i), "_bucket");
  }
  sample(labels, times.sum.count(), "_sum");
  sample(labels, count, "_count");
}

}  // namespace varve
