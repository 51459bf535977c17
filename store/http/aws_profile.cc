#include "store/http/aws_profile.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "base/whole_file.h"
#include "store/back_end.h"

namespace varve {
namespace {

constexpr std::string_view kIniBlanks = " \t";
constexpr std::size_t kAwsProblemsMax = 3;

std::string_view ini_trimmed(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kIniBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kIniBlanks) + 1);
}

bool is_ini_comment(std::string_view text) {
  return text.empty() || text.front() == '#' || text.front() == ';';
}

// Without its quotes, and without a comment behind it.
std::string_view plain_ini_value(std::string_view text) {
  if (text.starts_with('"') || text.starts_with('\'')) {
    const std::size_t end = text.find(text.front(), 1);
    if (end != text.npos && is_ini_comment(ini_trimmed(text.substr(end + 1))))
      return text.substr(1, end - 1);
  }
  for (std::size_t at = text.find_first_of(kIniBlanks); at != text.npos;
       at = text.find_first_of(kIniBlanks, at + 1))
    if (is_ini_comment(text.substr(at + 1))) return ini_trimmed(text.substr(0, at));
  return text;
}

// Takes the settings of the profile out of one file.
class AwsFile {
 public:
  // In `config` a section is [profile NAME] or [default], and in `credentials` it is [NAME].
  AwsFile(std::string path, bool is_config, AwsProfile& profile)
      : path_(std::move(path)), is_config_(is_config), profile_(profile) {}

  void read() {
    const Result<std::string> text = read_whole_file(path_, kAwsFileBytesMax);
    if (!text && text.error().code() == ErrorCode::kNotFound)
      return profile_.sources.push_back(path_ + " does not exist");
    if (!text) return add_problem(fmt::format("reading {}: {}", path_, text.error().text()));
    if (text->find('\0') != std::string::npos)
      return add_problem(path_ + " has a zero byte, as in UTF-16; save it as UTF-8");
    for (std::string_view rest = *text; !rest.empty(); ++line_) {
      const std::string_view line = rest.substr(0, rest.find_first_of("\r\n"));
      rest.remove_prefix(line.size());
      rest.remove_prefix(std::min<std::size_t>(rest.starts_with("\r\n") ? 2 : 1, rest.size()));
      take_line(line.substr(line.starts_with("\xEF\xBB\xBF") ? 3 : 0));
    }
    publish();
  }

 private:
  void take_line(std::string_view line) {
    const std::size_t indent = line.find_first_not_of(kIniBlanks);
    line = ini_trimmed(line);
    if (is_ini_comment(line)) return;
    if (line.starts_with('[')) return begin_section(line);
    if (section_ == Section::kNone) return refuse_line("stands before the first section");
    // Indented lines below `s3 =` belong to that setting. No key does.
    const bool is_nested = parent_indent_ && indent > *parent_indent_ && !line.starts_with("aws_");
    if (section_ == Section::kOurs && !is_nested) take_setting(line, indent);
  }

  void begin_section(std::string_view line) {
    parent_indent_.reset();
    const std::size_t end = line.find(']');
    if (end == line.npos || !is_ini_comment(ini_trimmed(line.substr(end + 1))))
      refuse_line("is not [SECTION]");
    std::string_view name = ini_trimmed(line.substr(1, end - 1));
    const bool has_word = name.starts_with("profile ") || name.starts_with("profile\t");
    if (is_config_ && has_word) name = ini_trimmed(name.substr(name.find_first_of(kIniBlanks)));
    const bool is_named = name == profile_.name || plain_ini_value(name) == profile_.name;
    const bool is_ours = is_named && (!is_config_ || has_word || name == "default");
    section_ = is_ours ? Section::kOurs : Section::kOther;
    has_section_ = has_section_ || is_ours;
  }

  void take_setting(std::string_view line, std::size_t indent) {
    const std::size_t sign = line.find_first_of("=:");
    std::string name(ini_trimmed(line.substr(0, sign)));
    for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != '"'; };
    if (sign == line.npos || name.empty() || !std::ranges::all_of(name, is_plain))
      return refuse_line("is not NAME = VALUE");
    std::string_view value = ini_trimmed(line.substr(sign + 1));
    parent_indent_ = value.empty() ? std::optional(indent) : std::nullopt;
    if (name != "credential_process") value = plain_ini_value(value);
    const auto [setting, is_new] = settings_.try_emplace(name, value);
    if (!is_new && setting->second != value) refuse_line("gives a second value to a setting");
    setting->second = value;
  }

  void publish() {
    // A token belongs to the keys beside it.
    if (settings_.contains("aws_access_key_id") && settings_.contains("aws_secret_access_key")) {
      profile_.settings.erase("aws_session_token");
      profile_.settings.erase("aws_security_token");
    }
    for (const auto& [name, value] : settings_) profile_.settings[name] = value;
    const bool needs_word = is_config_ && profile_.name != "default";
    profile_.sources.push_back(fmt::format("{} has {} section [{}{}]", path_,
                                           has_section_ ? "the" : "no",
                                           needs_word ? "profile " : "", profile_.name));
  }

  void refuse_line(std::string_view why) {
    add_problem(fmt::format("line {} of {} {}; correct it, or begin it with #", line_, path_, why));
  }
  void add_problem(std::string text) {
    if (profile_.problems.size() < kAwsProblemsMax) profile_.problems.push_back(std::move(text));
  }

  enum class Section : std::uint8_t { kNone, kOurs, kOther };

  const std::string path_;
  const bool is_config_;
  AwsProfile& profile_;
  std::map<std::string, std::string> settings_;
  std::size_t line_ = 1;
  Section section_ = Section::kNone;
  bool has_section_ = false;
  std::optional<std::size_t> parent_indent_;  // of the last setting, when that has no value
};

}  // namespace

AwsProfile read_aws_profile() {
  AwsProfile profile{.name = environment_or("AWS_PROFILE", "default")};
  const std::string folder = environment_or("HOME") + "/.aws/";
  AwsFile(environment_or("AWS_CONFIG_FILE", folder + "config"), true, profile).read();
  AwsFile(environment_or("AWS_SHARED_CREDENTIALS_FILE", folder + "credentials"), false, profile)
      .read();
  return profile;
}

}  // namespace varve
