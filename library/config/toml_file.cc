#include "library/config/toml_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "base/result.h"
#include "base/text/printable.h"

#define TOML_EXCEPTIONS 0
#define TOML_HEADER_ONLY 1
#define TOML_MAX_NESTED_VALUES 16
// Some wrong texts break an assertion of the parser just before it refuses them.
#define TOML_ASSERT(condition) static_cast<void>(0)
#include <toml++/toml.h>

namespace varve {
namespace {

constexpr std::size_t kKeyDotsMax = 256;

// Each dot of a key makes a further table, and the parser frees those by recursion.
Result<void> check_key_dots(std::string_view text) {
  std::size_t dots = 0;
  for (std::size_t at = 0; at < text.size();) {
    if (text[at] == '#') {
      at = text.find('\n', at);
    } else if (text[at] == '"' || text[at] == '\'') {
      at = end_of_toml_string(text, at);
    } else if (text[at++] == '.' && ++dots > kKeyDotsMax) {
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("{}: expected at most {} dots in all keys, found more",
                              std::ranges::count(text.substr(0, at), '\n') + 1, kKeyDotsMax));
    }
  }
  return ok();
}

ConfigValue list_of(const toml::array& array) {
  std::vector<std::string> list;
  for (const toml::node& node : array) {
    const auto* text = node.as_string();
    if (text == nullptr) return UnusableValue{"a list that holds other values than texts"};
    list.push_back(text->get());
  }
  return list;
}

ConfigValue value_of(const toml::node& node) {
  if (const auto* number = node.as_integer()) return number->get();
  if (const auto* flag = node.as_boolean()) return flag->get();
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* array = node.as_array()) return list_of(*array);
  if (const auto* number = node.as_floating_point())
    return UnusableValue{fmt::format("the number {}", number->get())};
  return UnusableValue{node.is_table() ? "a section" : "a date or time"};
}

void collect(const toml::table& table, const std::string& prefix,
             const std::vector<std::string>& sections, std::vector<TomlEntry>& entries) {
  for (const auto& [key, node] : table) {
    const std::string name(key.str());
    if (node.is_table() && std::ranges::count(sections, name) > 0) {
      collect(*node.as_table(), name + ".", {}, entries);
    } else {
      entries.push_back({prefix + name, value_of(node), key.source().begin.line, node.is_table(),
                         node.source().begin.column});
    }
  }
}

}  // namespace

std::size_t end_of_toml_string(std::string_view text, std::size_t at) {
  const char quote = text[at];
  const std::string three(3, quote);
  const std::string_view mark =
      std::string_view(three).substr(0, text.substr(at, 3) == three ? 3 : 1);
  for (at += mark.size(); at < text.size() && text.substr(at, mark.size()) != mark; ++at)
    if (quote == '"' && text[at] == '\\') ++at;
  // A string of several lines may have quotes just before its last three.
  return std::min(mark.size() == 1 ? at + 1 : text.find_first_not_of(quote, at), text.size());
}

Result<std::vector<TomlEntry>> parse_toml(const std::string& text,
                                          const std::vector<std::string>& sections) {
  TRY(check_key_dots(text));
  const toml::parse_result parsed = toml::parse(text);
  if (!parsed) {
    const toml::source_position at = parsed.error().source().begin;
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{}: not TOML at column {}: {}", at.line, at.column,
                            printable(parsed.error().description())));
  }
  std::vector<TomlEntry> entries;
  collect(parsed.table(), "", sections, entries);
  std::ranges::stable_sort(entries, {}, &TomlEntry::line);
  return entries;
}

}  // namespace varve
