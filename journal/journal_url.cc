#include "journal/journal_url.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "base/host_port.h"
#include "base/result.h"
#include "base/text_parts.h"
#include "store/store_address.h"

namespace varve {
namespace {

constexpr std::string_view kFile = "file://";
constexpr std::string_view kShared = "shared://";
constexpr std::string_view kQuorum = "quorum://";

std::unexpected<Error> refuse(std::string_view url, std::string_view why) {
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("journal address \"{}\": {}; expected file:///DIRECTORY, "
                          "shared:///DIRECTORY, quorum://HOST:PORT,.../NAME, "
                          "zk://HOST:PORT,.../PATH, hdfs://HOST:PORT,.../PATH or s3://BUCKET/PATH",
                          without_keys(url), why));
}

Result<std::string> parse_path(std::string_view url, std::string_view path) {
  if (path.empty() || path.front() != '/') return refuse(url, "the path is not absolute");
  if (path.find('\0') != std::string_view::npos) return refuse(url, "the path holds a zero byte");
  while (path.size() > 1 && path.back() == '/') path.remove_suffix(1);
  if (path == "/") return refuse(url, "the root directory cannot be a journal");
  return std::string(path);
}

// `options` come behind the '?' of file:// or shared://.
Result<void> read_directory_options(std::string_view url, std::string_view options,
                                    JournalUrl& result) {
  const bool is_shared = result.kind == JournalUrl::Kind::kShared;
  for (bool is_first = true;; is_first = false) {
    const bool is_last = options.find_first_of("&?") == std::string_view::npos;
    const std::string_view option = take_until(options, "&?");
    if (!is_shared || option.substr(0, option.find('=')) != "elect")
      return refuse(url, fmt::format("{} is unknown: {}", title_of_option(option),
                                     is_shared ? "shared:// has only elect=yes and elect=no"
                                               : "file:// has no options"));
    if (!is_first) return refuse(url, "the option elect is given twice");
    result.elects = option == "elect=yes";
    if (!result.elects && option != "elect=no")
      return refuse(url, "the option elect is neither yes nor no");
    if (is_last) return ok();
  }
}

// Why `host` is not HOST:PORT, if it is not.
std::optional<std::string_view> host_defect(std::string_view host) {
  const auto is_odd = [](unsigned char c) {
    return c <= ' ' || c > '~' || c == '@' || c == '"' || c == '\'';
  };
  if (std::ranges::any_of(host, is_odd))
    return "a member holds a blank, or another character that no host name has";
  const auto colon = host.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return "a member is not HOST:PORT";
  unsigned port = 0;
  const char* end = host.data() + host.size();
  const auto [rest, error] = std::from_chars(host.data() + colon + 1, end, port);
  if (error != std::errc() || rest != end || port == 0 || port > 65535)
    return "a member's port is not in 1..65535";
  return std::nullopt;
}

Result<JournalUrl> parse_quorum(std::string_view url) {
  std::string_view rest = url.substr(kQuorum.size());
  if (rest.contains('?')) return refuse(url, "quorum:// has no options");
  const auto slash = rest.find('/');
  if (slash == std::string_view::npos) return refuse(url, "the journal's name is missing");
  JournalUrl result;
  result.kind = JournalUrl::Kind::kQuorum;
  result.name = trimmed(rest.substr(slash + 1));
  if (!is_journal_name(result.name))
    return refuse(url, "the journal's name is not 1 to 64 of letters, digits, '-', '_', '.'");
  rest = rest.substr(0, slash);
  while (true) {
    const auto comma = rest.find_first_of(",;");
    const std::string_view host = trimmed(rest.substr(0, comma));
    if (const auto defect = host_defect(host)) return refuse(url, *defect);
    const auto is_it = [&](const std::string& known) { return is_same_address(known, host); };
    if (std::ranges::any_of(result.hosts, is_it)) return refuse(url, "a member is named twice");
    result.hosts.emplace_back(host);
    if (comma == std::string_view::npos) return result;
    rest.remove_prefix(comma + 1);
  }
}

}  // namespace

bool is_journal_name(std::string_view name) {
  return !name.empty() && name.size() <= 64 && name.front() != '.' &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                  c == '-' || c == '_' || c == '.';
         });
}

Result<JournalUrl> parse_journal_url(std::string_view url) {
  if (url.starts_with(kQuorum)) return parse_quorum(url);
  JournalUrl result;
  if (has_store_scheme(url)) {
    ASSIGN_OR_RETURN(ArchivedStoreAddress address, parse_archived_store_address(url));
    result.kind = JournalUrl::Kind::kStored;
    result.store = std::move(address.store);
    result.archive = std::move(address.archive);
    return result;
  }
  std::string_view path;
  if (url.starts_with(kFile)) {
    result.kind = JournalUrl::Kind::kFile;
    path = url.substr(kFile.size());
  } else if (url.starts_with(kShared)) {
    result.kind = JournalUrl::Kind::kShared;
    path = url.substr(kShared.size());
  } else {
    return refuse(url, "unknown kind");
  }
  if (const std::size_t mark = start_of_options(path); mark != std::string_view::npos) {
    TRY(read_directory_options(url, path.substr(mark + 1), result));
    path = path.substr(0, mark);
  }
  ASSIGN_OR_RETURN(result.path, parse_path(url, path));
  return result;
}

JournalUrl quorum_url(std::vector<std::string> hosts, std::string name) {
  return {JournalUrl::Kind::kQuorum, "", std::move(hosts), std::move(name)};
}

}  // namespace varve
