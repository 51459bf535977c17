#include "library/config/config_edit.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/output.h"
#include "base/text/utf8.h"
#include "base/text_parts.h"
#include "library/config/toml_file.h"

namespace varve {
namespace {

using NameList = std::vector<std::string>;

std::unexpected<Error> not_editable(const std::string& key) {
  return fail(ErrorCode::kInvalidArgument,
              key + " is written in a form that this command cannot change; change it by hand");
}

Result<std::optional<TomlEntry>> entry_of(const std::string& text, const std::string& key) {
  ASSIGN_OR_RETURN(const auto entries, parse_toml(text, {key.substr(0, key.find('.'))}));
  const auto found = std::ranges::find(entries, key, &TomlEntry::name);
  return found == entries.end() ? std::nullopt : std::optional(*found);
}

std::size_t start_of_line(const std::string& text, unsigned line) {
  std::size_t at = text.size() - without_byte_order_mark(text).size();
  for (; line > 1; --line) at = text.find('\n', at) + 1;
  return at;
}

// A value begins in the line of its key.
std::size_t start_of_value(const std::string& text, const TomlEntry& entry) {
  std::size_t at = start_of_line(text, entry.line);
  for (unsigned column = 1; column < entry.value_column && at < text.size(); ++column)
    at += utf8_length(std::string_view(text).substr(at));
  return at;
}

// The first character from `at` on that is no blank and in no comment.
std::size_t next_token(const std::string& text, std::size_t at) {
  while ((at = text.find_first_not_of(" \t\r\n", at)) != text.npos && text[at] == '#')
    at = text.find('\n', at);
  return std::min(at, text.size());
}

// `at` is behind the list's "[", and `old` are its names.
void change_list(std::string& text, std::size_t at, const NameList& old, const NameList& names) {
  std::size_t end_of_kept = at;
  std::optional<std::size_t> comma_of_kept;
  bool has_names = false;
  const std::set<std::string> before(old.begin(), old.end());
  const std::set<std::string> wanted(names.begin(), names.end());
  for (const std::string& name : old) {
    const std::size_t begin = next_token(text, at);
    const std::size_t end = end_of_toml_string(text, begin);
    const std::size_t next = next_token(text, end);
    const bool has_comma = text[next] == ',';
    if (wanted.contains(name)) {
      has_names = true;
      end_of_kept = end;
      comma_of_kept = next;
      at = next + 1;
    } else if (has_comma) {
      text.erase(next, text.compare(next, 2, ", ") == 0 ? 2 : 1).erase(begin, end - begin);
      at = begin;
    } else {
      text.erase(begin, end - begin);
      if (comma_of_kept && *comma_of_kept + 2 == begin && text[begin - 1] == ' ')
        text.erase(*comma_of_kept, 2);
    }
  }
  std::string added;
  for (const std::string& name : names)
    if (!before.contains(name))
      added += (std::exchange(has_names, true) ? ", " : "") + toml_text(name);
  text.insert(end_of_kept, added);
}

Result<void> add_list(std::string& text, const std::string& key, const NameList& names) {
  const std::string section = key.substr(0, key.find('.'));
  const std::string end = text.find("\r\n") == text.npos ? "\n" : "\r\n";
  const std::string line =
      fmt::format("{} = {}{}", key.substr(section.size() + 1), toml_list(names), end);
  if (!text.empty() && !text.ends_with('\n')) text += end;
  ASSIGN_OR_RETURN(const auto top, parse_toml(text, {}));
  const auto header = std::ranges::find(top, section, &TomlEntry::name);
  if (header == top.end())
    text += fmt::format("{0}[{1}]{0}{2}", end, section, line);
  else if (text[next_token(text, start_of_line(text, header->line))] == '[')
    text.insert(start_of_line(text, header->line + 1), line);
  else
    return not_editable(key);
  return ok();
}

}  // namespace

// TOML reads the strings of JSON.
std::string toml_text(const std::string& text) {
  JsonWriter json;
  json.text(text);
  return json.whole();
}

std::string toml_list(const std::vector<std::string>& texts) {
  std::vector<std::string> words(texts.size());
  std::ranges::transform(texts, words.begin(), toml_text);
  return fmt::format("[{}]", fmt::join(words, ", "));
}

Result<std::string> with_names(std::string text, const std::string& key, const NameList& names) {
  ASSIGN_OR_RETURN(const std::optional<TomlEntry> entry, entry_of(text, key));
  if (!entry)
    TRY(add_list(text, key, names));
  else if (const auto* old = std::get_if<NameList>(&entry->value))
    change_list(text, start_of_value(text, *entry) + 1, *old, names);
  const auto after = entry_of(text, key);
  const NameList* made = after && *after ? std::get_if<NameList>(&(*after)->value) : nullptr;
  if (made == nullptr ||
      std::set(made->begin(), made->end()) != std::set(names.begin(), names.end()))
    return not_editable(key);
  return text;
}

Result<std::string> with_text(std::string text, const std::string& key, const std::string& value) {
  ASSIGN_OR_RETURN(const std::optional<TomlEntry> entry, entry_of(text, key));
  if (!entry) return text;
  if (!std::holds_alternative<std::string>(entry->value)) return not_editable(key);
  const std::size_t begin = start_of_value(text, *entry);
  text.replace(begin, end_of_toml_string(text, begin) - begin, toml_text(value));
  return text;
}

}  // namespace varve
