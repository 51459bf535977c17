// The entry "proxy:NAME:DOMAIN" in a replica's list of names. The certificate NAME has the list's
// permission at the HTTP interface, but only for people below DOMAIN: docs/operating/proxy.md.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace varve {

struct ProxyEntry {
  static constexpr std::string_view kPrefix = "proxy:";

  // nullopt: the entry is of another kind. It does not check the two names.
  static std::optional<ProxyEntry> of(std::string_view entry) {
    if (!entry.starts_with(kPrefix)) return std::nullopt;
    entry.remove_prefix(kPrefix.size());
    const std::size_t colon = entry.find(':');
    if (colon == std::string_view::npos) return std::nullopt;
    return ProxyEntry{std::string(entry.substr(0, colon)), std::string(entry.substr(colon + 1))};
  }
  std::string text() const { return std::string(kPrefix) + name + ":" + domain; }
  bool operator==(const ProxyEntry&) const = default;

  std::string name;
  std::string domain;
};

}  // namespace varve
