#include "store/http/aws_keys.h"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/text_parts.h"
#include "base/whole_file.h"
#include "store/back_end.h"

namespace varve {
namespace {

// One profile of the files `config` and `credentials` of AWS.

inline constexpr std::size_t kAwsFileBytesMax = std::size_t{4} << 20;

// No text but the values of `settings` holds a key.
struct AwsProfile {
  std::string name;
  std::map<std::string, std::string> settings;  // the names in small letters
  // What cannot be read, or may mean something else than `settings` says. Each names its line.
  std::vector<std::string> problems;
  // What each file has given. It explains why a setting is missing.
  std::vector<std::string> sources;
};

constexpr std::string_view kIniBlanks = " \t";
constexpr std::size_t kAwsProblemsMax = 3;

bool is_ini_comment(std::string_view text) {
  return text.empty() || text.front() == '#' || text.front() == ';';
}

// Without its quotes, and without a comment behind it.
std::string_view plain_ini_value(std::string_view text) {
  if (text.starts_with('"') || text.starts_with('\'')) {
    const std::size_t end = text.find(text.front(), 1);
    if (end != text.npos && is_ini_comment(trimmed(text.substr(end + 1))))
      return text.substr(1, end - 1);
  }
  for (std::size_t at = text.find_first_of(kIniBlanks); at != text.npos;
       at = text.find_first_of(kIniBlanks, at + 1))
    if (is_ini_comment(text.substr(at + 1))) return trimmed(text.substr(0, at));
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
      take_line(without_byte_order_mark(line));
    }
    publish();
  }

 private:
  void take_line(std::string_view line) {
    const std::size_t indent = line.find_first_not_of(kIniBlanks);
    line = trimmed(line);
    if (is_ini_comment(line)) return;
    if (line.starts_with('[')) return begin_section(line);
    if (section_ == Section::kNone) return refuse_line("comes before the first section");
    // Indented lines below `s3 =` belong to that setting. No key does.
    const bool is_nested = parent_indent_ && indent > *parent_indent_ && !line.starts_with("aws_");
    if (section_ == Section::kOurs && !is_nested) take_setting(line, indent);
  }

  void begin_section(std::string_view line) {
    parent_indent_.reset();
    const std::size_t end = line.find(']');
    if (end == line.npos || !is_ini_comment(trimmed(line.substr(end + 1))))
      refuse_line("is not [SECTION]");
    std::string_view name = trimmed(line.substr(1, end - 1));
    const bool has_word = name.starts_with("profile ") || name.starts_with("profile\t");
    if (is_config_ && has_word) name = trimmed(name.substr(name.find_first_of(kIniBlanks)));
    const bool is_named = name == profile_.name || plain_ini_value(name) == profile_.name;
    const bool is_ours = is_named && (!is_config_ || has_word || name == "default");
    section_ = is_ours ? Section::kOurs : Section::kOther;
    has_section_ = has_section_ || is_ours;
  }

  void take_setting(std::string_view line, std::size_t indent) {
    const std::size_t sign = line.find_first_of("=:");
    std::string name(trimmed(line.substr(0, sign)));
    for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != '"'; };
    if (sign == line.npos || name.empty() || !std::ranges::all_of(name, is_plain))
      return refuse_line("is not NAME = VALUE");
    std::string_view value = trimmed(line.substr(sign + 1));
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

// The environment names the profile and the files. A missing file has no settings.
AwsProfile read_aws_profile() {
  AwsProfile profile{.name = environment_or("AWS_PROFILE", "default")};
  const std::string folder = environment_or("HOME") + "/.aws/";
  AwsFile(environment_or("AWS_CONFIG_FILE", folder + "config"), true, profile).read();
  AwsFile(environment_or("AWS_SHARED_CREDENTIALS_FILE", folder + "credentials"), false, profile)
      .read();
  return profile;
}

constexpr int kProcessSilenceMs = 30'000;
constexpr std::size_t kProcessOutputMax = std::size_t{64} << 10;

using Sha256 = std::array<unsigned char, SHA256_DIGEST_LENGTH>;

std::string hex_of(const Sha256& hash) {
  return fmt::format("{:02x}", fmt::join(hash, ""));
}

std::string sha256_hex(Bytes bytes) {
  Sha256 hash{};
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), hash.data());
  return hex_of(hash);
}

Sha256 hmac_of(Bytes key, std::string_view text) {
  Sha256 hash{};
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(), hash.data(), nullptr);
  return hash;
}

// Empty: OpenSSL does not offer this digest.
std::string base64_digest(const EVP_MD* kind, Bytes bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, kind, nullptr) != 1) return "";
  std::array<unsigned char, std::size_t{2} * EVP_MAX_MD_SIZE> text{};
  const int length = EVP_EncodeBlock(text.data(), digest.data(), static_cast<int>(size));
  return {text.begin(), text.begin() + length};
}

// False: the writer is silent for too long, or prints too much.
bool read_to_the_end(int pipe, std::string& text) {
  std::array<char, 4096> piece{};
  pollfd readable{.fd = pipe, .events = POLLIN};
  while (text.size() < kProcessOutputMax &&
         TEMP_FAILURE_RETRY(::poll(&readable, 1, kProcessSilenceMs)) > 0) {
    const ssize_t size = TEMP_FAILURE_RETRY(::read(pipe, piece.data(), piece.size()));
    if (size <= 0) return size == 0;
    text.append(piece.data(), size);
  }
  return false;
}

// Empty: the command failed. Its standard error is dropped, because it may show keys.
std::string output_of_command(const std::string& command) {
  std::array<int, 2> pipe{};
  if (::pipe2(pipe.data(), O_CLOEXEC) != 0) return "";
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, pipe[1], STDOUT_FILENO);
  for (const int unused : {STDIN_FILENO, STDERR_FILENO})
    posix_spawn_file_actions_addopen(&actions, unused, "/dev/null", O_RDWR, 0);
  const std::array<const char*, 4> words = {"sh", "-c", command.c_str(), nullptr};
  pid_t child = 0;
  int status = ::posix_spawn(&child, "/bin/sh", &actions, nullptr,
                             const_cast<char* const*>(words.data()), environ);
  posix_spawn_file_actions_destroy(&actions);
  ::close(pipe[1]);
  std::string output;
  if (status == 0) {
    if (!read_to_the_end(pipe[0], output)) ::kill(child, SIGKILL);
    TEMP_FAILURE_RETRY(::waitpid(child, &status, 0));
  }
  ::close(pipe[0]);
  return status == 0 ? output : "";
}

// 2030-01-01T00:00:00.000+01:00
std::optional<std::time_t> read_expiry(const std::string& text) {
  std::tm time{};
  const char* rest = ::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%S", &time);
  if (rest == nullptr) return std::nullopt;
  std::tm zone{};
  ::strptime(rest + std::strspn(rest, ".0123456789"), "%z", &zone);
  return ::timegm(&time) - zone.tm_gmtoff;
}

Result<AwsKeys> keys_of_process(const std::string& command, const std::string& profile) {
  const auto json = nlohmann::json::parse(output_of_command(command), nullptr, false);
  const auto text = [&](const char* name) {
    return json.contains(name) && json[name].is_string() ? json[name].get<std::string>() : "";
  };
  AwsKeys keys{text("AccessKeyId"), text("SecretAccessKey"), text("SessionToken"),
               read_expiry(text("Expiration"))};
  if (!keys.id.empty() && !keys.secret.empty()) return keys;
  return fail(ErrorCode::kPermission,
              fmt::format("the credential_process of the profile \"{}\" failed, or printed no "
                          "keys; run it by hand to see why",
                          profile));
}

AwsKeys keys_of_environment() {
  return {std::string(trimmed(environment_or("AWS_ACCESS_KEY_ID"))),
          std::string(trimmed(environment_or("AWS_SECRET_ACCESS_KEY"))),
          std::string(trimmed(environment_or("AWS_SESSION_TOKEN")))};
}

// The setting that asks for keys from a server. Empty: there is none.
std::string role_setting(const AwsProfile& profile) {
  for (const char* name : {"role_arn", "sso_session", "sso_start_url"})
    if (profile.settings.contains(name)) return name;
  return "";
}

std::string role_advice(const AwsProfile& profile) {
  return fmt::format(
      "the profile \"{}\" has {}, and Varve asks no server for keys; use a profile with a "
      "credential_process",
      profile.name, role_setting(profile));
}

// `missing`: the name of a setting.
std::string why_no_keys(const AwsProfile& profile, std::string_view missing) {
  if (!profile.problems.empty()) return fmt::format("{}", fmt::join(profile.problems, "; "));
  if (!role_setting(profile).empty()) return role_advice(profile);
  return fmt::format(
      "set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the profile \"{}\" its {} or "
      "a credential_process ({})",
      profile.name, missing, fmt::join(profile.sources, "; "));
}

Result<AwsKeys> first_keys() {
  const auto none = [](const std::string& why) {
    return fail(ErrorCode::kPermission, "there are no keys: " + why);
  };
  AwsKeys keys = keys_of_environment();
  if (keys.id.empty() != keys.secret.empty())
    return none("only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set");
  if (!keys.id.empty()) return keys;
  const AwsProfile profile = read_aws_profile();
  auto settings = profile.settings;
  keys = {settings["aws_access_key_id"], settings["aws_secret_access_key"],
          settings["aws_session_token"]};
  if (keys.token.empty()) keys.token = settings["aws_security_token"];  // its older name
  const std::string command = settings["credential_process"];
  if (keys.id.empty() && !command.empty()) return keys_of_process(command, profile.name);
  if (keys.id.empty()) return none(why_no_keys(profile, "aws_access_key_id"));
  if (keys.secret.empty()) return none(why_no_keys(profile, "aws_secret_access_key"));
  return keys;
}

}  // namespace

std::vector<std::string> find_aws_problems() {
  if (!keys_of_environment().id.empty()) return {};
  AwsProfile profile = read_aws_profile();
  if (!role_setting(profile).empty() && profile.settings.contains("aws_access_key_id"))
    profile.problems.push_back(role_advice(profile));
  return profile.problems;
}

Result<AwsKeys> find_aws_keys() {
  ASSIGN_OR_RETURN(AwsKeys keys, first_keys());
  // These two become headers.
  if (std::ranges::any_of(keys.id + keys.token, [](char c) { return c <= ' ' || c > '~'; })) {
    return fail(ErrorCode::kPermission,
                "the key's id or token holds a blank, or a character that is not plain ASCII");
  }
  return keys;
}

Result<std::string> find_aws_region() {
  std::string region = environment_or("AWS_REGION", environment_or("AWS_DEFAULT_REGION"));
  if (region.empty()) region = read_aws_profile().settings["region"];
  if (region != url_escaped(region))
    return fail(ErrorCode::kInvalidArgument, "the region is not a name like us-east-1");
  return region.empty() ? "us-east-1" : region;
}

std::string amazon_s3_host(const std::string& region) {
  const char* domain = "amazonaws.com";
  if (region.starts_with("cn-")) domain = "amazonaws.com.cn";
  if (region.starts_with("eusc-")) domain = "amazonaws.eu";
  return fmt::format("s3.{}.{}", region, domain);
}

std::string find_aws_authorities() {
  return environment_or("AWS_CA_BUNDLE", read_aws_profile().settings["ca_bundle"]);
}

// Each server knows Content-MD5. In FIPS mode OpenSSL has no MD5.
void add_checksum(S3Request& request) {
  const std::string md5 = base64_digest(EVP_md5(), request.body);
  if (md5.empty())
    request.headers["x-amz-checksum-sha256"] = base64_digest(EVP_sha256(), request.body);
  else
    request.headers["content-md5"] = md5;
}

void sign_s3_request(S3Request& request, const AwsKeys& keys, const std::string& region,
                     std::time_t now) {
  const std::string time = fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(now));
  const std::string day = time.substr(0, 8);
  const std::string body_hash = sha256_hex(request.body);
  request.headers["x-amz-date"] = time;
  request.headers["x-amz-content-sha256"] = body_hash;
  if (!keys.token.empty()) request.headers["x-amz-security-token"] = keys.token;
  std::string lines;
  std::string names;
  for (const auto& [name, value] : request.headers) {
    lines += fmt::format("{}:{}\n", name, value);
    names += (names.empty() ? "" : ";") + name;
  }
  const std::string canonical =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, url_escaped(request.path, "/"),
                  url_query(request.query), lines, names, body_hash);
  const std::string scope = fmt::format("{}/{}/s3/aws4_request", day, region);
  const std::string signed_text =
      fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, sha256_hex(as_bytes(canonical)));
  Sha256 hash = hmac_of(as_bytes("AWS4" + keys.secret), day);
  for (const char* step : {region.c_str(), "s3", "aws4_request", signed_text.c_str()})
    hash = hmac_of(bytes_of(hash), step);
  request.headers["authorization"] =
      fmt::format("AWS4-HMAC-SHA256 Credential={}/{},SignedHeaders={},Signature={}", keys.id, scope,
                  names, hex_of(hash));
}

}  // namespace varve
