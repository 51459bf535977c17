#include "library/http/gauge_lines.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <set>

#include "base/text/utf8.h"
#include "journal/health/prometheus_writer.h"
#include "varve/gauge_line.h"

namespace varve {
namespace {

// Reads one line of the text format of Prometheus, version 0.0.4.
class GaugeLine {
 public:
  explicit GaugeLine(std::string_view line) : rest_(line) {}

  bool is_sound() {
    if (!is_utf8(rest_)) return false;
    if (rest_.empty()) return true;
    if (take('#')) return is_sound_comment();
    if (!take_metric() || (take('{') && !take_labels()) || !is_value(take_word())) return false;
    const std::string_view time = take_word();
    return (time.empty() || is_time(time)) && rest_.empty();
  }

 private:
  static bool is_utf8(std::string_view text) {
    for (std::size_t length = 0; !text.empty(); text.remove_prefix(length))
      if (length = utf8_length(text); length == 0 || text.front() == '\0') return false;
    return true;
  }
  template <typename Number>
  static bool read_number(std::string_view word, Number& number) {
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), number);
    return error == std::errc() && end == word.data() + word.size();
  }
  // Prometheus takes NaN only without a sign and a payload.
  static bool is_value(std::string_view word) {
    const bool has_plus = word.starts_with('+') && !word.starts_with("+-");
    double value = 0;
    return read_number(word.substr(has_plus ? 1 : 0), value) &&
           (!std::isnan(value) || word.size() == 3);
  }
  static bool is_time(std::string_view word) {
    std::int64_t time = 0;
    return !word.starts_with('-') && read_number(word, time);
  }

  bool is_sound_comment() {
    constexpr std::array kTypes{"counter", "gauge", "histogram", "summary", "untyped"};
    const std::string_view keyword = take_word();
    if (keyword == "HELP") return take_metric();
    if (keyword != "TYPE") return true;
    return take_metric() && std::ranges::count(kTypes, take_word()) == 1 && rest_.empty();
  }

  bool take_metric() {
    const std::string_view name = take_name(":");
    return !name.empty() && !name.starts_with("varve_replica_") &&
           !name.starts_with("varve_journal_");
  }

  bool take_labels() {
    std::set<std::string_view> names{"", "__name__"};
    while (!take('}')) {
      if (!names.insert(take_name("")).second || !take('=') || !take_quoted()) return false;
      if (!take(',') && !rest_.starts_with('}')) return false;
    }
    return true;
  }

  bool take_quoted() {
    if (!rest_.starts_with('"')) return false;
    std::size_t end = 1;
    while (end < rest_.size() && rest_[end] != '"') end += rest_[end] == '\\' ? 2 : 1;
    if (end >= rest_.size()) return false;
    take_bytes(end + 1);
    return true;
  }

  std::string_view take_name(std::string_view further) {
    const auto fits = [further](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
             c == '_' || further.find(c) != std::string_view::npos;
    };
    if (rest_.find_first_of("0123456789") == 0) return {};
    return take_bytes(
        static_cast<std::size_t>(std::ranges::find_if_not(rest_, fits) - rest_.begin()));
  }
  std::string_view take_word() { return take_bytes(rest_.find_first_of(" \t")); }
  bool take(char wanted) { return rest_.starts_with(wanted) && !take_bytes(1).empty(); }
  // Also drops the blanks behind these bytes.
  std::string_view take_bytes(std::size_t count) {
    const std::string_view taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    skip_blanks();
    return taken;
  }
  void skip_blanks() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t"), rest_.size()));
  }

  std::string_view rest_;
};

}  // namespace

SoundGauges sound_gauges_in(std::string_view lines) {
  SoundGauges gauges;
  while (!lines.empty()) {
    std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(line.size() + 1, lines.size()));
    // Prometheus refuses the whole page for an indented sample, or a blank behind a type.
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    line = line.substr(0, line.find_last_not_of(" \t\r") + 1);
    if (GaugeLine(line).is_sound())
      gauges.text.append(line) += '\n';
    else if (gauges.wrong.empty())
      gauges.wrong = line;
  }
  return gauges;
}

std::string gauge_line(std::string_view name, const PrometheusWriter::Labels& labels,
                       double value) {
  PrometheusWriter out;
  out.sample(labels, value, name);  // without a family, the suffix is the whole name
  return out.text();
}

}  // namespace varve
