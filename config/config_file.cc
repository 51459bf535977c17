#include "config/config_file.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "base/text/nearest_word.h"
#include "base/text/printable.h"
#include "base/whole_file.h"

namespace varve {

namespace {

std::vector<std::string> all_words() {
  std::vector<std::string> words = config_sections();
  for (const ConfigKey& key : config_keys()) words.emplace_back(key.name);
  return words;
}

Error unknown(const std::string& path, const TomlEntry& found) {
  const std::string near = nearest_word(found.name, all_words());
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

}  // namespace

Result<std::vector<Setting>> parse_config(const std::string& text, const std::string& path) {
  Result<std::vector<TomlEntry>> all = parse_toml(text, config_sections());
  if (!all) return fail(all.error().code(), path + ":" + all.error().text());
  std::vector<Setting> settings;
  for (TomlEntry& found : *all) {
    const ConfigKey* key = find_config_key(found.name);
    if (key == nullptr) return fail(unknown(path, found));
    settings.push_back(
        {key, std::move(found.value), fmt::format("{}:{}: {}", path, found.line, key->name)});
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

}  // namespace varve
