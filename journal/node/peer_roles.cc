#include "journal/node/peer_roles.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/host_port.h"

namespace varve {

namespace {

// `known_by` becomes the name if it was empty.
bool is_found(const std::string* name, std::string& known_by) {
  if (name != nullptr && known_by.empty()) known_by = *name;
  return name != nullptr;
}

// A certificate with such a name must not match the entry that has the same text.
bool has_prefix(const std::string& name) {
  return name.starts_with(kBelow) || name.starts_with(kStatusOnly) ||
         name.starts_with(ProxyEntry::kPrefix);
}

}  // namespace

PeerList::PeerList(std::vector<std::string> entries) : entries_(std::move(entries)) {
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    const auto place = places_.emplace(plain_host_name(entries_[i]), i).first;
    if (auto proxy = ProxyEntry::of(place->first)) proxies_.push_back(*std::move(proxy));
  }
}

const std::string* PeerList::find(const std::vector<std::string>& names) const {
  std::size_t first = entries_.size();
  for (const std::string& name : names)
    if (const auto found = places_.find(name); found != places_.end() && !has_prefix(name))
      first = std::min(first, found->second);
  return first == entries_.size() ? nullptr : &entries_[first];
}

const std::string* PeerList::find_below(const std::vector<std::string>& names) const {
  for (const std::string& name : names)
    if (domain_of(name) != nullptr) return &name;
  return nullptr;
}

const std::string* PeerList::find_status(const std::vector<std::string>& names) const {
  for (const std::string& name : names)
    if (places_.contains(kStatusOnly + name)) return &name;
  return nullptr;
}

const std::string* PeerList::domain_of(const std::string& name) const {
  if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != name.npos)
    return nullptr;
  for (std::size_t dot = name.find('.'); dot != name.npos; dot = name.find('.', dot + 1))
    if (const auto found = places_.find(kBelow + name.substr(dot + 1)); found != places_.end())
      return &entries_[found->second];
  return nullptr;
}

PeerRights PeerRoles::of(const PeerIdentity* peer) const {
  if (peer == nullptr) return {.write = !secured, .read = !secured, .admin = !secured, .name = {}};
  const std::vector<std::string> names = peer->names();
  PeerRights rights;
  rights.write = is_found(writers.find(names), rights.name);
  rights.read = is_found(readers.find(names), rights.name);
  rights.admin = is_found(admins.find(names), rights.name);
  for (const PeerList* list : {&writers, &readers, &admins})
    rights.status = rights.status || is_found(list->find_below(names), rights.name);
  for (const PeerList* list : {&writers, &readers, &admins})
    rights.status = rights.status || is_found(list->find_status(names), rights.name);
  return rights;
}

PeerRights PeerRoles::of_client(const PeerIdentity* peer) const {
  PeerRights rights = of(peer);
  if (!rights.status) return rights;
  const std::vector<std::string> names = peer->names();
  if (const std::string* writer = writers.find_below(names); writer != nullptr && !rights.write) {
    rights.write = true;
    rights.name = *writer;  // a client acts under the name that may write
  }
  rights.read = rights.read || readers.find_below(names) != nullptr;
  return rights;
}

std::optional<PeerRoles::Proxy> PeerRoles::proxy_of(const PeerIdentity* peer) const {
  if (peer == nullptr) return std::nullopt;
  for (const PeerList* list : {&writers, &readers})
    for (const ProxyEntry& entry : list->proxies())
      if (std::ranges::contains(peer->names(), entry.name))
        return Proxy{{.write = std::ranges::contains(writers.proxies(), entry),
                      .read = std::ranges::contains(readers.proxies(), entry),
                      .admin = false,
                      .name = entry.name},
                     entry.domain};
  return std::nullopt;
}

bool PeerRoles::is_of_another(const std::string& person, const std::string& domain) const {
  const std::string name = plain_host_name(person);
  const auto is_nearer = [&](const ProxyEntry& other) {
    return other.domain.size() > domain.size() && name.ends_with("." + other.domain);
  };
  return std::ranges::any_of(std::array{&writers, &readers, &log_readers}, [&](const auto* list) {
    return list->find({name}) != nullptr || list->domain_of(name) != nullptr ||
           std::ranges::any_of(list->proxies(), is_nearer);
  });
}

void AmbiguousNames::check(const PeerRoles& roles, const PeerIdentity* peer, const LogSink& log) {
  constexpr std::size_t kWarningsMax = 10;
  if (peer == nullptr || warned_.size() == kWarningsMax) return;
  std::set<std::string> matching;
  for (const std::string& name : peer->names())
    for (const PeerList* list : {&roles.writers, &roles.readers})
      if (list->find({name}) != nullptr || list->domain_of(name) != nullptr) matching.insert(name);
  if (matching.size() < 2) return;
  const std::string chosen = roles.of_client(peer).name;
  if (!warned_.insert(chosen).second) return;
  log(LogLevel::kWarning,
      fmt::format("several names of a client's certificate match the lists: {}; the client acts as "
                  "{}, and is one caller with all others that do: operating/tls.md",
                  fmt::join(matching, ", "), chosen));
}

}  // namespace varve
