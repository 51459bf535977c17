#include "library/config/profile.h"

#include <fmt/format.h>

#include <map>
#include <vector>

#include "base/path.h"
#include "base/result.h"
#include "base/text/nearest_word.h"
#include "base/text/printable.h"
#include "base/text/utf8.h"
#include "base/whole_file.h"
#include "library/config/toml_file.h"

namespace varve {
namespace {

constexpr std::size_t kProfileBytesMax = 64U << 10;

// The text of an error begins with the line's number.
Result<Profile> parse_profile(const std::string& text, const Path& folder) {
  ASSIGN_OR_RETURN(const std::vector<TomlEntry> entries, parse_toml(text, {"tls"}));
  Profile profile;
  const std::map<std::string, std::string*> fields{{"journal", &profile.journal},
                                                   {"tls.certificate", &profile.tls.certificate},
                                                   {"tls.key", &profile.tls.key},
                                                   {"tls.authorities", &profile.tls.authorities}};
  std::vector<std::string> names;
  names.reserve(fields.size());
  for (const auto& field : fields) names.push_back(field.first);
  for (const TomlEntry& entry : entries) {
    const auto field = fields.find(entry.name);
    if (field == fields.end())
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("{}: unknown key {}; the nearest known is {}", entry.line,
                              quoted(entry.name), nearest_word(entry.name, names)));
    const auto* value = std::get_if<std::string>(&entry.value);
    if (value == nullptr || value->empty() || value->find('\0') != std::string::npos)
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("{}: {}: expected a text in quotes, which is not empty", entry.line,
                              entry.name));
    *field->second = entry.name == "journal" ? *value : resolved(folder, *value).string();
  }
  return profile;
}

}  // namespace

Result<Profile> read_profile(const std::string& path) {
  const std::string subject = "the profile " + escaped(path);
  const Result<std::string> text = read_whole_file(path, kProfileBytesMax);
  if (!text && text.error().code() == ErrorCode::kTooLarge)
    return fail(ErrorCode::kInvalidArgument, subject + ": it has more than 64 KiB");
  if (!text) return fail(ErrorCode::kIo, subject + ": " + text.error().text());
  Result<Profile> profile = parse_profile(*text, Path(path).parent_path());
  if (!profile) return fail(profile.error().code(), subject + ":" + profile.error().text());
  return profile;
}

}  // namespace varve
