#include "library/config/config_file.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <sstream>

#include "base/result.h"
#include "base/text/nearest_word.h"
#include "base/text/printable.h"
#include "base/whole_file.h"

namespace varve {

namespace {

// "log", "limits", ...
std::vector<std::string> config_sections() {
  std::vector<std::string> sections;
  for (const OptionRow& option : option_table()) {
    const std::string section = option.key.substr(0, option.key.find('.'));
    if (section != option.key && std::ranges::count(sections, section) == 0)
      sections.push_back(section);
  }
  return sections;
}

// Somebody who knows an option from C++ may write the name of its field, in any section.
std::string nearest_key(const std::string& written) {
  const auto last_word = [](std::string_view name) { return name.substr(name.rfind('.') + 1); };
  std::vector<std::string> words = config_sections();
  if (std::ranges::count(words, written) > 0) return written;
  std::vector<std::string> of_that_field;
  for (const OptionRow& option : option_table()) {
    if (option.key.empty()) continue;
    words.push_back(option.key);
    if (last_word(option.fields.front().path) == last_word(written))
      of_that_field.push_back(option.key);
  }
  return nearest_word(written, of_that_field.empty() ? words : of_that_field);
}

Error unknown(const std::string& path, const TomlEntry& found) {
  const std::string near = nearest_key(found.name);
  const std::vector<std::string> sections = config_sections();
  const bool near_section = std::find(sections.begin(), sections.end(), near) != sections.end();
  if (near == found.name) {
    return {ErrorCode::kInvalidArgument,
            fmt::format("{}:{}: expected a section [{}], found a value of that name", path,
                        found.line, near)};
  }
  return {ErrorCode::kInvalidArgument,
          fmt::format("{}:{}: unknown {} {}; the nearest known is {}", path, found.line,
                      found.is_section ? "section" : "key", quoted(found.name),
                      near_section ? "the section [" + near + "]" : near)};
}

constexpr std::string_view kVariablePrefix = "VARVE_CONFIG_";

std::string variable_of(const OptionRow& option) {
  std::string name = std::string(kVariablePrefix) + option.key;
  for (char& c : name) c = c == '.' ? '_' : static_cast<char>(std::toupper(c));
  return name;
}

Result<Setting> setting_of_variable(const std::string& name, const std::string& text) {
  std::vector<std::string> known;
  for (const OptionRow& option : option_table()) {
    if (option.key.empty() || known.emplace_back(variable_of(option)) != name) continue;
    if (option.kind != OptionRow::Kind::kList) return Setting{&option, option.parse(text), name};
    std::vector<std::string> entries;
    std::istringstream list(text);
    for (std::string entry; std::getline(list >> std::ws, entry, ',');) entries.push_back(entry);
    return Setting{&option, std::move(entries), name};
  }
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("unknown variable {} in the environment; the nearest known is {}",
                          varve::quoted(name), nearest_word(name, known)));
}

}  // namespace

Result<std::vector<Setting>> parse_config(const std::string& text, const std::string& path) {
  Result<std::vector<TomlEntry>> all = parse_toml(text, config_sections());
  if (!all) return fail(all.error().code(), path + ":" + all.error().text());
  std::vector<Setting> settings;
  for (TomlEntry& found : *all) {
    const OptionRow* option = find_option(found.name);
    if (option == nullptr) return fail(unknown(path, found));
    settings.push_back(
        {option, std::move(found.value), fmt::format("{}:{}: {}", path, found.line, option->key)});
  }
  return settings;
}

Result<std::string> read_config_text(const std::string& path) {
  Result<std::string> text = read_whole_file(path, kConfigBytesMax);
  if (text) return text;
  if (text.error().code() == ErrorCode::kTooLarge) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{}: expected a configuration of at most {} bytes, found more",
                            printable(path), kConfigBytesMax));
  }
  return fail(ErrorCode::kIo, fmt::format("reading the configuration {}: {}", printable(path),
                                          text.error().text()));
}

Result<std::vector<Setting>> read_config_file(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string text, read_config_text(path));
  return parse_config(text, path);
}

std::vector<std::string> environment_of_process() {
  std::vector<std::string> entries;
  for (char** entry = environ; entry != nullptr && *entry != nullptr; ++entry)
    entries.emplace_back(*entry);
  return entries;
}

Result<std::vector<Setting>> read_settings(const std::string& path,
                                           const std::vector<std::string>& environment) {
  std::vector<Setting> settings;
  if (!path.empty()) {
    ASSIGN_OR_RETURN(settings, read_config_file(path));
  }
  for (const std::string& entry : environment) {
    if (!entry.starts_with(kVariablePrefix)) continue;
    const std::size_t equals = entry.find('=');
    ASSIGN_OR_RETURN(settings.emplace_back(),
                     setting_of_variable(entry.substr(0, equals), entry.substr(equals + 1)));
  }
  return settings;
}

}  // namespace varve
