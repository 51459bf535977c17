#include "tools/setup/host_config.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "base/path.h"
#include "base/proxy_entry.h"
#include "base/result.h"
#include "journal/journal_url.h"
#include "journal/node/peer_roles.h"
#include "library/config/config_edit.h"
#include "library/config/config_file.h"
#include "tools/setup/typed_names.h"

namespace varve {
namespace {

constexpr unsigned kPagesBelow = 5;  // on loopback: from a node's port down to its pages
constexpr std::size_t kNodeNameBytesMax = 64;

bool is_among(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::count(names, plain_host_name(name), plain_host_name) > 0;
}

std::set<std::string> plain_names(const std::vector<std::string>& names) {
  std::set<std::string> plain;
  for (const std::string& name : names) plain.insert(plain_host_name(name));
  return plain;
}

void add_names(std::vector<std::string>& list, const std::vector<std::string>& names) {
  std::set<std::string> there = plain_names(list);
  for (const std::string& name : names)
    if (there.insert(plain_host_name(name)).second) list.push_back(name);
}

struct PermissionList {
  const char* key;
  const char* allows;
  PeerList entries;
  bool takes_domains = false;  // at a node a domain gives only the status

  const std::string* entry_for(const std::string& name) const {
    const std::string* own = entries.find({name});
    return own == nullptr && takes_domains ? entries.domain_of(name) : own;
  }
};

std::array<PermissionList, 5> permission_lists(const AllOptions& config) {
  return {{{"tls.writers", "append to the log", config.node.writers},
           {"tls.readers", "read the log", config.node.readers},
           {"tls.admins", "act as an admin", config.node.admins},
           {"replica.writers", "submit", config.replica.writers, true},
           {"replica.readers", "query", config.replica.readers, true}}};
}

// The entries of all lists. A domain limits the names below it, whichever list has the domain.
PeerList all_entries(const AllOptions& config) {
  std::vector<std::string> entries;
  for (const auto* list : {&config.node.writers, &config.node.readers, &config.node.admins,
                           &config.replica.writers, &config.replica.readers})
    entries.insert(entries.end(), list->begin(), list->end());
  return entries;
}

// A client asks the nodes where the replicas are, so it needs an entry in their `readers`. Its bare
// name there opens the log too. The entry for the status tells such a name from one that an earlier
// release has written unasked.
std::vector<std::string> entries_at_nodes(const AllOptions& config, const PeerChange& change) {
  const PeerList known = all_entries(config);
  std::vector<std::string> entries;
  for (const auto* names : {&change.readers, &change.writers})
    for (const std::string& entry : *names) {
      const std::string name = ProxyEntry::of(entry).value_or({entry, ""}).name;
      const std::string* domain = name.starts_with(kBelow) ? &name : known.domain_of(name);
      entries.push_back(domain == nullptr ? kStatusOnly + name : *domain);
    }
  for (const std::string& name : change.log_readers)
    entries.insert(entries.end(), {kStatusOnly + name, name});
  return entries;
}

}  // namespace

unsigned api_port_of(const HostPort& host, const std::vector<HostPort>& all) {
  constexpr unsigned kEphemeralPortMin = 32'768;
  const unsigned port = host.port + 2U;
  if (!host.is_loopback())
    return port > UINT16_MAX || port == kNodePort - kPagesBelow ? host.port - 2U : port;
  return port < kEphemeralPortMin && std::ranges::count(all, port, &HostPort::port) == 0 ? port : 0;
}

std::string host_config_text(const HostPort& host, const std::vector<HostPort>& all,
                             const Path& folder, const AllOptions& shared) {
  const bool local = host.is_loopback();
  const Path files = local ? folder : "/etc/varve";
  // On loopback only the usual ports have pages, because the port below another one may be in use.
  const bool usual = host.port >= kNodePort && host.port < kNodePort + kPortsOfHost * all.size() &&
                     (host.port - kNodePort) % kPortsOfHost == 0;
  const unsigned pages = (local ? host.port : kNodePort) - kPagesBelow;
  const bool has_pages =
      local ? usual && std::ranges::count(all, pages, &HostPort::port) == 0 : host.port != pages;
  // A firewall needs a fixed port. On loopback any will do, for the journal tells it to the others.
  const unsigned beside =
      host.port == 65'535 || host.port + 1U == pages ? host.port - 1U : host.port + 1U;
  std::string replica =
      local ? fmt::format("listen = \"{}:0\"", host.host)
            : fmt::format("listen = \"*:{1}\"\naddress = \"{0}:{1}\"", host.host, beside);
  if (!shared.service.api.empty())
    replica += fmt::format("\napi = \"{}:{}\"", local ? host.host : "*", api_port_of(host, all));
  if (!shared.engine.arbiter.empty()) replica += "\narbiter = " + toml_text(shared.engine.arbiter);
  return fmt::format(
      R"(# {host}: for `journalnode --config`, and for varve::Service.
# reference/configuration.md has every key.
name = "{name}"
dir = {dir}
listen = "{listen}:{port}"
http = "{http}"
journal = {journal}

[tls]
certificate = {certificate}
key = {key}
authorities = {authorities}
writers = {node_writers}
readers = {node_readers}
admins = {admins}

[replica]
# True: the program runs this host's node. False: journalnode does.
node = {node}
{replica}
writers = {writers}
readers = {readers}
)",
      fmt::arg("host", host.host), fmt::arg("name", host.host.substr(0, kNodeNameBytesMax)),
      fmt::arg("dir", toml_text(local ? (folder / "data").string() : "/var/lib/varve")),
      fmt::arg("listen", local ? host.host : "*"), fmt::arg("port", host.port),
      fmt::arg("http", has_pages ? fmt::format("127.0.0.1:{}", pages) : ""),
      fmt::arg("journal", toml_text(shared.engine.journal)),
      fmt::arg("certificate", toml_text((files / "node.pem").string())),
      fmt::arg("key", toml_text((files / "node.key").string())),
      fmt::arg("authorities", toml_text((files / "authorities.pem").string())),
      fmt::arg("node_writers", toml_list(shared.node.writers)),
      fmt::arg("node_readers", toml_list(shared.node.readers)),
      fmt::arg("admins", toml_list(shared.node.admins)), fmt::arg("node", shared.runs_node),
      fmt::arg("replica", replica), fmt::arg("writers", toml_list(shared.replica.writers)),
      fmt::arg("readers", toml_list(shared.replica.readers)));
}

std::string profile_text(const std::string& journal, const std::string& stem) {
  return fmt::format(
      R"(# For `varve --profile FILE`, VARVE_PROFILE=FILE, or varve::Client::from_profile().
journal = {0}

[tls]
certificate = "{1}.pem"
key = "{1}.key"
authorities = "authorities.pem"
)",
      toml_text(journal), stem);
}

std::string changed_address(const std::string& journal, const PeerChange& change) {
  const Result<JournalUrl> url = parse_journal_url(journal);
  if (!url || url->hosts.empty()) return journal;
  std::vector<std::string> nodes = url->hosts;
  std::erase_if(nodes, [&change](const std::string& node) {
    return is_among(change.removed, node.substr(0, node.rfind(':')));
  });
  for (const HostPort& host : change.hosts) {
    const std::string added = fmt::format("{}:{}", host.host, host.port);
    const auto is_it = [&added](const std::string& node) { return is_same_address(node, added); };
    if (std::ranges::none_of(nodes, is_it)) nodes.push_back(added);
  }
  if (nodes.empty() || nodes == url->hosts) return journal;
  return fmt::format("quorum://{}/{}", fmt::join(nodes, ","), url->name);
}

AllOptions changed_config(AllOptions config, const PeerChange& change) {
  config.engine.journal = changed_address(config.engine.journal, change);
  std::set<std::string> removed = plain_names(change.removed);
  for (const std::string& name : change.removed)
    removed.insert(kStatusOnly + plain_host_name(name));
  const auto is_removed = [&](const std::string& entry) {
    const std::string plain = plain_host_name(entry);
    const std::optional<ProxyEntry> proxy = ProxyEntry::of(plain);
    return removed.contains(plain) || (proxy && removed.contains(proxy->name));
  };
  std::erase_if(config.node.admins, is_removed);
  for (auto* list : {&config.node.writers, &config.node.readers, &config.replica.writers,
                     &config.replica.readers}) {
    std::erase_if(*list, is_removed);
    for (const HostPort& host : change.hosts) add_names(*list, {host.host});
  }
  add_names(config.replica.readers, change.readers);
  add_names(config.replica.writers, change.writers);
  add_names(config.node.readers, entries_at_nodes(config, change));
  return config;
}

Result<std::string> changed_config_text(std::string text, const std::string& path,
                                        const PeerChange& change) {
  const auto read = [&]() -> Result<AllOptions> {
    ASSIGN_OR_RETURN(const std::vector<Setting> settings, parse_config(text, path));
    return config_of(settings);
  };
  const auto take = [&](Result<std::string> edited) -> Result<void> {
    if (!edited) return fail(edited.error().within(path));
    text = std::move(*edited);
    return ok();
  };
  ASSIGN_OR_RETURN(AllOptions now, read());
  if (!now.uses_tls())
    return fail(ErrorCode::kInvalidArgument,
                path + " names no certificate, so it has no permissions");
  const AllOptions wanted = changed_config(now, change);
  if (wanted.engine.journal != now.engine.journal)
    TRY(take(with_text(text, "journal", wanted.engine.journal)));
  // In this order, because a list of the replica that is not set follows tls.writers.
  for (const char* key :
       {"tls.writers", "tls.readers", "tls.admins", "replica.writers", "replica.readers"}) {
    const auto names_in = [key](const AllOptions& config) {
      return std::get<std::vector<std::string>>(find_option(key)->fields.front().get(config));
    };
    if (plain_names(names_in(now)) == plain_names(names_in(wanted))) continue;
    TRY(take(with_names(text, key, names_in(wanted))));
    ASSIGN_OR_RETURN(now, read());
  }
  if (text.size() > kConfigBytesMax)
    return fail(ErrorCode::kTooLarge,
                fmt::format("{} would have {} bytes, and a host reads at most {}; give the clients "
                            "names below a domain, with `varve cluster client --below`",
                            path, text.size(), kConfigBytesMax));
  return text;
}

Result<std::vector<std::string>> unasked_permissions(const std::vector<AllOptions>& configs,
                                                     const PeerChange& change,
                                                     const std::vector<std::string>& named,
                                                     const std::vector<std::string>& others) {
  using Clients = std::map<std::string, std::set<std::string>>;  // by the end of the sentence
  Clients by_domain;
  Clients by_name;
  for (const AllOptions& config : configs) {
    const auto before = permission_lists(config);
    const AllOptions changed = changed_config(config, change);
    const auto after = permission_lists(changed);
    AllOptions wanted = changed_config({}, change);
    wanted.node.readers = entries_at_nodes(changed, change);
    const auto asked = permission_lists(wanted);
    for (std::size_t i = 0; i < after.size(); ++i) {
      const auto compare = [&](const std::string& name, const PermissionList& expected) {
        const std::string* entry = after[i].entry_for(name);
        if (entry == nullptr || expected.entry_for(name) != nullptr) return;
        Clients& clients = entry->starts_with(kBelow) ? by_domain : by_name;
        clients[fmt::format("may also {}, because {} has the entry {}", after[i].allows,
                            after[i].key, *entry)]
            .insert(name);
      };
      for (const std::string& name : named) compare(name, asked[i]);
      for (const std::string& name : others) compare(name, before[i]);
    }
  }
  const auto sentences = [](const Clients& clients) {
    std::vector<std::string> all;
    all.reserve(clients.size());
    for (const auto& [end, names] : clients)
      all.push_back(fmt::format("{} {}", some_names({names.begin(), names.end()}), end));
    return all;
  };
  if (by_domain.empty()) return sentences(by_name);
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("nothing is changed, or else {}; choose another name or domain, or name "
                          "these clients with all "
                          "permissions of the domain",
                          fmt::join(sentences(by_domain), "; ")));
}

std::vector<std::string> unasked_log_readers(const AllOptions& config) {
  const PeerList known = all_entries(config);
  const PeerList at_nodes = config.node.readers;
  const PeerList readers = config.replica.readers;
  const PeerList writers = config.replica.writers;
  std::set<std::string> names = plain_names(config.node.readers);
  // Hosts and operators are no clients, although they query and submit too.
  for (const auto* list : {&config.node.writers, &config.node.admins})
    for (const std::string& name : *list) names.erase(plain_host_name(name));
  std::erase_if(names, [&](const std::string& name) {
    const bool is_client = readers.find({name}) != nullptr || writers.find({name}) != nullptr ||
                           known.domain_of(name) != nullptr;
    return !is_client || at_nodes.find_status({name}) != nullptr;
  });
  return {names.begin(), names.end()};
}

}  // namespace varve
