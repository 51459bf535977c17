#include "tools/setup/typed_names.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>

#include "base/proxy_entry.h"
#include "base/result.h"
#include "tools/setup/host_config.h"

namespace varve {
namespace {

// The port is 0 when the text has none.
Result<HostPort> typed_host(const std::string& typed) {
  const bool has_port = typed.find(':') != std::string::npos;
  std::optional<HostPort> host = parse_host_port(has_port ? typed : typed + ":0");
  if (host && host->is_ip_address())
    return fail(wrong_host(typed,
                           "certificates are checked for names, so give it a DNS name, or "
                           "one in /etc/hosts"));
  if (host) host->host = plain_host_name(host->host);
  if (!host || host->host.find_first_not_of("*.-") != 0 || host->host.ends_with('.') ||
      host->host.find("..") != std::string::npos || (has_port && host->port == 0))
    return fail(wrong_host(typed, "expected a DNS name, or NAME:PORT"));
  if (host->host == kOperatorName)
    return fail(wrong_host(typed, "that is the name in the operator's certificate"));
  return *host;
}

bool has_port(const std::vector<HostPort>& hosts, unsigned port) {
  return std::ranges::any_of(hosts, [port](const HostPort& host) { return host.port == port; });
}

}  // namespace

Error wrong_host(const std::string& typed, std::string_view why) {
  return {ErrorCode::kInvalidArgument, fmt::format("host \"{}\": {}", typed, why)};
}

std::string some_names(std::vector<std::string> names) {
  constexpr std::size_t kListedMax = 20;
  if (names.size() > kListedMax) {
    names[kListedMax - 1] = fmt::format("and {} more", names.size() - (kListedMax - 1));
    names.resize(kListedMax);
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

Result<std::vector<std::string>> typed_names(const std::vector<std::string>& words,
                                             bool is_for_permissions) {
  std::vector<std::string> names;
  std::set<std::string> seen;
  for (const std::string& typed : words) {
    if (const auto proxy = is_for_permissions ? ProxyEntry::of(typed) : std::nullopt) {
      ASSIGN_OR_RETURN(const auto both, typed_names({proxy->name, proxy->domain}));
      names.push_back(ProxyEntry{both.front(), both.back()}.text());
      continue;
    }
    const std::string prefix = is_for_permissions && typed.starts_with(kBelow) ? kBelow : "";
    const Result<HostPort> host = typed_host(typed.substr(prefix.size()));
    if (!host || host->port != 0)
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("name \"{}\": expected a DNS name such as billing, without a port, "
                              "and not {}",
                              typed, kOperatorName));
    if (seen.insert(prefix + host->host).second) names.push_back(prefix + host->host);
  }
  return names;
}

Result<void> add_typed_hosts(const std::vector<std::string>& words, std::vector<HostPort>& all) {
  for (const std::string& typed : words) {
    ASSIGN_OR_RETURN(const HostPort host, typed_host(typed));
    if (std::ranges::count(all, host.host, &HostPort::host) > 0)
      return fail(wrong_host(typed,
                             "the cluster has this name already; several nodes on one "
                             "machine can be a.localhost, b.localhost and so on"));
    if (!all.empty() && host.is_loopback() != all.front().is_loopback())
      return fail(wrong_host(typed,
                             "other machines cannot reach a loopback name, so all hosts "
                             "must have such names, or none"));
    if (host.is_loopback() && host.port != 0 && has_port(all, host.port))
      return fail(wrong_host(typed, "another host on this machine has this port"));
    all.push_back(host);
  }
  for (HostPort& host : all) {
    if (host.port != 0) continue;
    std::uint16_t port = kNodePort;
    while (host.is_loopback() && has_port(all, port)) port += kPortsOfHost;
    host.port = port;
  }
  return ok();
}

}  // namespace varve
