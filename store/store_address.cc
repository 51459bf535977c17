#include "store/store_address.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/host_port.h"
#include "base/result.h"
#include "base/text_parts.h"

namespace varve {
namespace {

constexpr std::string_view kBehindScheme = "://";
constexpr std::string_view kFileScheme = "file://";

std::unexpected<Error> bad_address(std::string why) {
  return fail(ErrorCode::kInvalidArgument, std::move(why));
}

bool is_address_word(std::string_view text, std::string_view signs = "-_.") {
  return !text.empty() && std::ranges::all_of(text, [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           signs.find(c) != std::string_view::npos;
  });
}

bool is_store_host(std::string_view text) {
  if (is_address_word(text)) return true;
  const std::optional<HostPort> parsed = parse_host_port(text);
  return parsed && parsed->port != 0 && is_address_word(parsed->host, "-_.:");
}

Result<void> read_endpoint(std::string_view value, StoreAddress& address) {
  if (address.scheme != "s3") return bad_address("endpoint= is only for s3://");
  if (value.ends_with('/')) value.remove_suffix(1);
  if (!(value.starts_with("http://") || value.starts_with("https://")) ||
      !is_store_host(value.substr(value.find(kBehindScheme) + kBehindScheme.size())))
    return bad_address("endpoint= is not http://HOST[:PORT] or https://HOST[:PORT]");
  address.endpoint = value;
  return ok();
}

Result<void> read_address_option(std::string_view title, std::string_view key,
                                 std::string_view value, StoreAddress& address) {
  if (key == "endpoint") return read_endpoint(value, address);
  if (key != "tls" && key != "open") {
    return bad_address(fmt::format(
        "{} is not archive=, endpoint=, tls= or open=; keys come from files or the environment",
        title));
  }
  if (value != "yes" && value != "no") return bad_address(fmt::format("{}= is not yes or no", key));
  if (key == "tls" && address.scheme == "s3")
    return bad_address("tls= is not for s3://, where endpoint= decides");
  (key == "tls" ? address.tls : address.open) = value == "yes";
  return ok();
}

// SCHEME://HOST,.../PATH
Result<StoreAddress> read_store_place(std::string_view text) {
  StoreAddress address;
  address.scheme = text.substr(0, text.find(kBehindScheme));
  text.remove_prefix(address.scheme.size() + kBehindScheme.size());
  std::string_view hosts = take_until(text, "/");
  if (address.scheme == "s3" && !is_address_word(hosts))
    return bad_address("expected s3://BUCKET/PATH; name the server with ?endpoint=https://HOST");
  do {
    const std::string_view host = trimmed(take_until(hosts, ",;"));
    if (!is_store_host(host)) return bad_address("a server is not HOST or HOST:PORT");
    address.hosts.emplace_back(host);
  } while (!hosts.empty());
  if (text.empty()) return bad_address("the path is missing");
  while (!text.empty()) {
    const std::string_view part = take_until(text, "/");
    if (!is_address_word(part) || part == "." || part == "..")
      return bad_address("a part of the path is not a name of letters, digits, '-', '_', '.'");
    address.path.append("/").append(part);
  }
  return address;
}

Result<StoreAddress> read_store_directory(std::string_view text) {
  if (text.starts_with(kFileScheme)) text.remove_prefix(kFileScheme.size());
  while (text.ends_with('/')) text.remove_suffix(1);
  if (!text.starts_with('/') || text.find('\0') != std::string_view::npos) {
    return bad_address(
        "expected /DIRECTORY, zk://HOST:PORT,.../PATH, hdfs://HOST:PORT,.../PATH or "
        "s3://BUCKET/PATH");
  }
  if (const std::size_t mark = start_of_options(text); mark != std::string_view::npos)
    return bad_address(fmt::format("it has {}, and a directory has no options",
                                   title_of_option(text.substr(mark + 1))));
  return directory_address(std::string(text));
}

// Leaves the value of archive= in `archive`. Null: that option is an error.
Result<StoreAddress> read_store_address(std::string_view text,
                                        std::optional<std::string_view>* archive) {
  if (!has_store_scheme(text)) return read_store_directory(text);
  if (text.find('@') != std::string_view::npos)
    return bad_address("it holds a login; keys come from files or the environment");
  text = trimmed(text);
  ASSIGN_OR_RETURN(StoreAddress address, read_store_place(take_until(text, "?")));
  std::set<std::string_view> seen;
  while (!text.empty()) {
    const std::string title = title_of_option(text);
    const std::string_view key = take_until(text, "=");
    if (!seen.insert(key).second) return bad_address(title + " is given twice");
    if (key != "archive") {
      TRY(read_address_option(title, key, take_until(text, "&"), address));
    } else if (archive == nullptr) {
      return bad_address("only a journal's own store can have archive=");
    } else {
      *archive = take_until(text, text.find('?') < text.find('&') ? "" : "&");
    }
  }
  return address;
}

bool lies_within(const StoreAddress& inner, const StoreAddress& outer) {
  return inner.scheme == outer.scheme && inner.endpoint == outer.endpoint &&
         std::ranges::find_first_of(inner.hosts, outer.hosts) != inner.hosts.end() &&
         (inner.path + "/").starts_with(outer.path + "/");
}

Result<ArchivedStoreAddress> read_archived_address(std::string_view text) {
  ArchivedStoreAddress result;
  std::optional<std::string_view> archive_text;
  ASSIGN_OR_RETURN(result.store, read_store_address(text, &archive_text));
  if (!archive_text) return result;
  const Result<StoreAddress> archive = read_store_address(*archive_text, nullptr);
  if (!archive) return fail(archive.error().within("its archive"));
  if (lies_within(*archive, result.store) || lies_within(result.store, *archive))
    return bad_address("the archive and the journal need separate paths");
  result.archive = *archive;
  return result;
}

template <typename T>
Result<T> naming_address(std::string_view text, Result<T> result) {
  if (result) return result;
  return fail(result.error().within(fmt::format("store address \"{}\"", without_keys(text))));
}

}  // namespace

bool has_store_scheme(std::string_view text) {
  return text.starts_with("zk://") || text.starts_with("s3://") || text.starts_with("hdfs://") ||
         text.starts_with("store://");
}

Result<StoreAddress> parse_store_address(std::string_view text) {
  return naming_address(text, read_store_address(text, nullptr));
}

Result<ArchivedStoreAddress> parse_archived_store_address(std::string_view text) {
  return naming_address(text, read_archived_address(text));
}

Result<StoreAddress> parse_recorded_store_address(std::string_view text) {
  if (!text.starts_with(kFileScheme)) return parse_store_address(text);
  return directory_address(std::string(text.substr(kFileScheme.size())));
}

std::size_t start_of_options(std::string_view path) {
  path = path.substr(0, path.find_last_not_of('/') + 1);
  std::size_t mark = path.find('?');
  while (mark != std::string_view::npos && path.find('/', mark) < path.find('=', mark))
    mark = path.find('?', mark + 1);
  return mark;
}

std::string title_of_option(std::string_view option) {
  constexpr std::size_t kNameBytesMax = 16;
  const std::size_t end = option.find('=');
  if (end > kNameBytesMax || !is_address_word(option.substr(0, end))) return "an option";
  return fmt::format("the option \"{}\"", option.substr(0, end));
}

StoreAddress directory_address(std::string path) {
  return {.scheme = "file", .path = std::move(path)};
}

std::string without_keys(std::string_view text) {
  // A key may hold any character, so nothing on either side of an '@' is safe to show.
  const std::size_t end =
      text.find_first_of(text.find('@') == std::string_view::npos ? "?&#=" : ":@?&#=");
  if (end == std::string_view::npos) return std::string(text);
  return fmt::format("{}...", text.substr(0, end + 1));
}

std::string to_string(const StoreAddress& address) {
  std::vector<std::string> options;
  if (!address.endpoint.empty()) options.push_back("endpoint=" + address.endpoint);
  if (address.tls) options.emplace_back("tls=yes");
  if (address.open) options.emplace_back("open=yes");
  return fmt::format("{}://{}{}{}{}", address.scheme, fmt::join(address.hosts, ","), address.path,
                     options.empty() ? "" : "?", fmt::join(options, "&"));
}

}  // namespace varve
