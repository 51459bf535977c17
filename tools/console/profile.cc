#include "tools/console/profile.h"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <vector>

#include "base/result.h"
#include "base/text/nearest_word.h"
#include "base/text/utf8.h"

#define TOML_EXCEPTIONS 0
#define TOML_HEADER_ONLY 1
#include <toml++/toml.h>

namespace varve {
namespace {

constexpr std::size_t kProfileBytesMax = 64u << 10;

struct ProfileKey {
  std::string name;
  const char* variable;
  std::string* value;
};

std::array<ProfileKey, 4> keys_of(Profile& profile) {
  return {{{"journal", "VARVE_JOURNAL", &profile.journal},
           {"tls.certificate", "VARVE_TLS_CERTIFICATE", &profile.tls.certificate},
           {"tls.key", "VARVE_TLS_KEY", &profile.tls.key},
           {"tls.authorities", "VARVE_TLS_AUTHORITIES", &profile.tls.authorities}}};
}

Error wrong_profile(const std::string& where, const std::string& text) {
  return {ErrorCode::kInvalidArgument, escaped(fmt::format("the profile {}: {}", where, text))};
}

Result<void> take_keys(const toml::table& table, const std::string& prefix, const std::string& path,
                       Profile& profile) {
  for (const auto& [key, node] : table) {
    const std::string name = prefix + std::string(key.str());
    if (name == "tls" && node.is_table()) {
      TRY(take_keys(*node.as_table(), "tls.", path, profile));
      continue;
    }
    const std::string where = fmt::format("{}:{}", path, key.source().begin.line);
    std::vector<std::string> names;
    std::string* value = nullptr;
    for (const ProfileKey& known : keys_of(profile)) {
      names.push_back(known.name);
      if (known.name == name) value = known.value;
    }
    if (value == nullptr)
      return fail(wrong_profile(where, fmt::format("unknown key '{}'; the nearest known is {}",
                                                   name, nearest_word(name, names))));
    *value = node.value_or(std::string());
    if (value->empty() || value->find('\0') != std::string::npos)
      return fail(wrong_profile(where, name + ": expected a text in quotes, which is not empty"));
    if (name != "journal") *value = std::filesystem::path(path).parent_path() / *value;
  }
  return ok();
}

std::string variable_or_empty(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

Result<Profile> read_profile(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string text(kProfileBytesMax + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file.is_open() || file.bad()) return fail(wrong_profile(path, std::strerror(errno)));
  text.resize(static_cast<std::size_t>(file.gcount()));
  if (text.size() > kProfileBytesMax) return fail(wrong_profile(path, "it has more than 64 KiB"));
  const toml::parse_result parsed = toml::parse(text);
  if (!parsed)
    return fail(wrong_profile(fmt::format("{}:{}", path, parsed.error().source().begin.line),
                              fmt::format("not TOML: {}", parsed.error().description())));
  Profile profile;
  TRY(take_keys(parsed.table(), "", path, profile));
  return profile;
}

Result<Profile> profile_of_environment() {
  Profile profile;
  if (const std::string path = variable_or_empty("VARVE_PROFILE"); !path.empty()) {
    ASSIGN_OR_RETURN(profile, read_profile(path));
  }
  for (const ProfileKey& key : keys_of(profile))
    if (const std::string value = variable_or_empty(key.variable); !value.empty())
      *key.value = value;
  return profile;
}

}  // namespace varve
