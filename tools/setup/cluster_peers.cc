#include "tools/setup/cluster_peers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/os_error.h"
#include "base/path.h"
#include "base/proxy_entry.h"
#include "base/result.h"
#include "journal/journal_url.h"
#include "journal/node/peer_roles.h"
#include "journal/quorum/election/arbiter.h"
#include "library/config/config_edit.h"
#include "library/config/config_file.h"
#include "library/config/profile.h"
#include "tools/journalnode/command_line.h"
#include "tools/journalnode/daemon.h"
#include "tools/setup/cluster_keys.h"

namespace varve {
namespace {

void warn_of_even_count(ClusterFolder& folder) {
  if (folder.hosts.size() == 2 && !folder.order.arbiter.empty()) return;
  if (folder.hosts.size() == 2)
    folder.done.warnings.emplace_back(
        "2 nodes survive a failure only with an arbiter (--arbiter): operating/two-machines.md");
  else if (folder.hosts.size() % 2 == 0)
    folder.done.warnings.push_back(fmt::format("{} nodes survive no more failures than {}",
                                               folder.hosts.size(), folder.hosts.size() - 1));
}

Result<void> spread_change(ClusterFolder& folder) {
  for (const HostPort& host : folder.done.others) {
    const Path path = folder.home / host.host / kConfigFile;
    TRY(folder.edit_file(path, [&](const std::string& text) {
      return changed_config_text(text, path.string(), folder.done.change);
    }));
  }
  std::map<std::string, std::string> addresses;  // by the old address; most are equal
  for (const std::string& name : folder.all_names()) {
    if (folder.is_host(name) || folder.order.domain) continue;
    const Path path = folder.folder_of(name) / kProfileFile;
    ASSIGN_OR_RETURN(const Profile profile, read_profile(path.string()));
    std::string& address = addresses[profile.journal];
    if (address.empty()) address = changed_address(profile.journal, folder.done.change);
    if (address == profile.journal) continue;
    TRY(folder.edit_file(
        path, [&](const std::string& text) { return with_text(text, "journal", address); }));
  }
  folder.done.journal = changed_address(folder.done.journal, folder.done.change);
  return ok();
}

// A name that comes back must not bring its old key back.
Result<void> refuse_removed(const ClusterFolder& folder, const std::string& name) {
  if (!folder.removed.contains(name)) return ok();
  ASSIGN_OR_RETURN(const auto certificates, certificates_of(folder, name));
  if (accepts_any(folder, certificates))
    return fail(ErrorCode::kExists,
                fmt::format("{0} was removed, but its key is not revoked; first run `varve "
                            "cluster remove {0}`, and its steps",
                            name));
  return fail(ErrorCode::kExists,
              fmt::format("{} was removed; delete or move {} before you add it again", name,
                          (folder.home / name).string()));
}

// A host may have left without the step that revokes its key, and its folder may be deleted.
// Precondition: the new hosts are not in `folder.hosts`.
Result<void> revoke_keys_of_former_hosts(ClusterFolder& folder) {
  std::vector<std::string> former;
  for (const HostPort& host : folder.done.change.hosts) {
    ASSIGN_OR_RETURN(const auto old, certificates_of(folder, host.host));
    const bool has_left =
        !path_exists(folder.home / host.host) &&
        changed_address(folder.done.journal, {.removed = {host.host}}) == folder.done.journal;
    if (has_left && accepts_any(folder, old)) former.push_back(host.host);
  }
  if (former.empty()) return ok();
  folder.done.has_new_keys = true;
  ASSIGN_OR_RETURN(folder.done.warnings, revoke_certificates(folder, former));
  return ok();
}

Result<void> write_folder(ClusterFolder& folder, const std::string& name) {
  TRY(refuse_removed(folder, name));
  if (name == folder.balancer) return fail(wrong_host(name, "the balancer has this name"));
  TRY(folder.drafts.folder(folder.home / name));
  TRY(write_first_key(folder, name));
  return folder.drafts.file(folder.home / name / kAuthoritiesFile, folder.authority.certificate);
}

Result<void> write_client(ClusterFolder& folder, const std::string& name) {
  TRY(write_folder(folder, name));
  TRY(folder.drafts.file(folder.home / name / kCaFile,
                         only_certificates(folder.authority.certificate)));
  return folder.drafts.file(folder.home / name / kProfileFile,
                            profile_text(folder.done.journal, "client"));
}

// As `journalnode --check` on that host.
Result<void> check_host(ClusterFolder& folder, const HostPort& host, const Path& place) {
  ASSIGN_OR_RETURN(Invocation node, read_command_line({"--config", (place / kConfigFile).string()},
                                                      "", /*environment=*/{}));
  if (!host.is_loopback()) {
    node.config.node.directory = place.string();
    node.config.node.listen = fmt::format("{}:{}", host.host, host.port);
    for (std::string* file : {&node.config.node.tls.certificate, &node.config.node.tls.key,
                              &node.config.node.tls.authorities})
      *file = (place / Path(*file).filename()).string();
  }
  ASSIGN_OR_RETURN(const std::vector<std::string> warnings, check_files(node.config));
  folder.done.warnings.insert(folder.done.warnings.end(), warnings.begin(), warnings.end());
  return ok();
}

Result<void> write_host(ClusterFolder& folder, const HostPort& host, const AllOptions& shared) {
  ASSIGN_OR_RETURN(const Path place, absolute_path(folder.home / host.host).transform(normal_path));
  TRY(write_folder(folder, host.host));
  TRY(folder.drafts.file(folder.home / host.host / kConfigFile,
                         host_config_text(host, folder.hosts, place, shared)));
  folder.done.hosts.push_back(host);
  return check_host(folder, host, place);
}

// The lists get the domain in place of the clients, and stay as they are if they have it.
Result<void> grant_to_domain(ClusterFolder& folder, const std::string& typed) {
  ASSIGN_OR_RETURN(const std::vector<std::string> domain, typed_names({typed}));
  const std::vector<std::string> entry{kBelow + domain.front()};
  for (const std::string& name : folder.done.clients)
    if (!name.ends_with("." + domain.front()))
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("name \"{0}\": expected one below {1}, such as {0}.{1}", name,
                              domain.front()));
  PeerChange& change = folder.done.change;
  // A new name needs no step on the hosts, unless a list has an older entry for that name.
  std::set<std::string> listed;
  for (const HostPort& host : folder.hosts) {
    ASSIGN_OR_RETURN(const AllOptions config,
                     read_host_config(folder.home / host.host / kConfigFile));
    for (const auto* list : {&config.node.writers, &config.node.readers, &config.node.admins,
                             &config.replica.writers, &config.replica.readers})
      for (const std::string& name : *list) listed.insert(plain_host_name(name));
  }
  std::erase_if(change.removed, [&](const std::string& name) {
    return !folder.is_client(name) && !listed.contains(name);
  });
  if (!change.readers.empty()) change.readers = entry;
  if (!change.writers.empty()) change.writers = entry;
  folder.done.others.clear();
  for (const HostPort& host : folder.hosts) {
    const Path path = folder.home / host.host / kConfigFile;
    ASSIGN_OR_RETURN(const AllOptions config, read_host_config(path));
    const auto has = [&](const auto& list) { return std::ranges::count(list, entry.front()) > 0; };
    if ((has(config.replica.readers) && change.readers.empty()) ||
        (has(config.replica.writers) && change.writers.empty()))
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("{} gives all names below {} a further permission; name that too, or "
                              "choose another domain",
                              path.string(), domain.front()));
    ASSIGN_OR_RETURN(const std::string text, contents_of(path));
    if (changed_config_text(text, path.string(), change) != text)
      folder.done.others.push_back(host);
  }
  return ok();
}

Result<void> grant_to_people(ClusterFolder& folder, const std::string& typed) {
  ASSIGN_OR_RETURN(const std::vector<std::string> domain, typed_names({typed}));
  for (auto* list : {&folder.done.change.readers, &folder.done.change.writers})
    for (std::string& name : *list) name = ProxyEntry{name, domain.front()}.text();
  return ok();
}

// Precondition: the configurations are not replaced yet.
Result<void> check_permissions(ClusterFolder& folder) {
  std::vector<AllOptions> configs;
  for (const HostPort& host : folder.hosts) {
    ASSIGN_OR_RETURN(configs.emplace_back(),
                     read_host_config(folder.home / host.host / kConfigFile));
  }
  // The replicas would refuse each person whose name a certificate may have.
  std::vector<std::string> names = folder.all_names();
  names.append_range(folder.done.clients);
  const ReplicaOptions lists = changed_config(configs.front(), folder.done.change).replica;
  for (const PeerList& list : {PeerList(lists.writers), PeerList(lists.readers)})
    for (const ProxyEntry& proxy : list.proxies())
      for (const std::string& name : names)
        if (name.ends_with("." + proxy.domain))
          return fail(ErrorCode::kInvalidArgument,
                      fmt::format("{} would be both a certificate and a person behind {}; give "
                                  "people a domain of their own",
                                  name, proxy.name));
  std::set<std::string> others = folder.clients;
  for (const std::string& name : folder.done.clients) others.erase(name);
  ASSIGN_OR_RETURN(folder.done.warnings,
                   unasked_permissions(configs, folder.done.change, folder.done.clients,
                                       {others.begin(), others.end()}));
  return ok();
}

// Takes the name out of the folder's hosts or clients. Its own folder may be gone.
Result<void> mark_as_removed(ClusterFolder& folder, const std::string& name) {
  const Path place = folder.home / name;
  ASSIGN_OR_RETURN(const auto certificates, certificates_of(folder, name));
  if (path_exists(place / kConfigFile)) {
    ASSIGN_OR_RETURN(const HostPort host, folder.read_host(name));
    folder.done.hosts.push_back(host);
  } else if (path_exists(place / "client.key") || !certificates.empty()) {
    folder.done.clients.push_back(name);
  } else {
    return fail(folder.unknown_name(name));
  }
  std::erase_if(folder.hosts, [&name](const HostPort& host) { return host.host == name; });
  folder.clients.erase(name);
  if (!path_exists(place) || path_exists(place / kRemovedFile)) return ok();
  return folder.drafts.file(place / kRemovedFile, "");
}

}  // namespace

Result<ClusterFiles> init_cluster(const ClusterOrder& order) {
  ClusterFolder folder(order);
  TRY(add_typed_hosts(order.hosts, folder.hosts));
  if (!is_journal_name(order.journal_name))
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("--name \"{}\": expected 1 to 64 letters, digits, '-', '_' or '.', and "
                            "no '.' at the start",
                            order.journal_name));
  std::vector<std::string> nodes;
  nodes.reserve(folder.hosts.size());
  for (const HostPort& host : folder.hosts)
    nodes.push_back(fmt::format("{}:{}", host.host, host.port));
  folder.done.journal = fmt::format("quorum://{}/{}", fmt::join(nodes, ","), order.journal_name);
  TRY(parse_journal_url(folder.done.journal));
  if (!order.arbiter.empty()) {
    if (const auto arbiter = parse_arbiter_address(order.arbiter); !arbiter)
      return fail(arbiter.error().within("--arbiter"));
    if (folder.hosts.size() != 2)
      return fail(ErrorCode::kInvalidArgument, "--arbiter: only two hosts use an arbiter");
  }
  TRY(folder.create());
  TRY(folder.take_balancer());
  ASSIGN_OR_RETURN(folder.authority, make_authority(order.now_s));
  TRY(folder.drafts.file(folder.home / kAuthorityKeyFile, folder.authority.key));
  TRY(folder.drafts.file(folder.home / kAuthoritiesFile, folder.authority.certificate));
  TRY(write_first_key(folder, kOperatorName));
  AllOptions shared = changed_config({}, {.hosts = folder.hosts});
  shared.service.api = "0.0.0.0:0";  // each host gets its own address
  shared.engine.journal = folder.done.journal;
  shared.engine.arbiter = order.arbiter;
  for (auto* list : {&shared.node.writers, &shared.node.readers, &shared.node.admins,
                     &shared.replica.writers, &shared.replica.readers})
    list->emplace_back(kOperatorName);
  for (const HostPort& host : folder.hosts) TRY(write_host(folder, host, shared));
  TRY(folder.drafts.file(folder.home / kProfileFile,
                         profile_text(folder.done.journal, kOperatorName)));
  warn_of_even_count(folder);
  return folder.finish();
}

Result<ClusterFiles> add_cluster_hosts(const ClusterOrder& order) {
  ClusterFolder folder(order);
  TRY(folder.open());
  folder.done.others = folder.hosts;
  TRY(add_typed_hosts(order.hosts, folder.hosts));
  folder.done.change.hosts.assign(folder.hosts.begin() + std::ssize(folder.done.others),
                                  folder.hosts.end());
  if (folder.done.others.empty())
    return fail(ErrorCode::kNotFound, folder.home.string() + " has the folder of no host");
  std::vector<HostPort> all = std::exchange(folder.hosts, folder.done.others);
  TRY(revoke_keys_of_former_hosts(folder));
  folder.hosts = std::move(all);
  ASSIGN_OR_RETURN(AllOptions shared,
                   read_host_config(folder.home / folder.hosts.front().host / kConfigFile));
  shared.engine.journal = folder.done.journal;
  shared = changed_config(std::move(shared), folder.done.change);
  for (const HostPort& host : folder.done.change.hosts) TRY(write_host(folder, host, shared));
  TRY(spread_change(folder));
  warn_of_even_count(folder);
  return folder.finish();
}

Result<ClusterFiles> add_cluster_clients(const ClusterOrder& order) {
  ClusterFolder folder(order);
  if (!order.may_read && !order.may_write && (!order.may_read_log || order.domain))
    return fail(ErrorCode::kInvalidArgument, "name the permissions: --read, --write, or both");
  TRY(folder.open());
  ASSIGN_OR_RETURN(folder.done.clients, typed_names(order.hosts));
  folder.done.others = folder.hosts;
  folder.done.change.removed = folder.done.clients;
  if (order.may_read) folder.done.change.readers = folder.done.clients;
  if (order.may_write) folder.done.change.writers = folder.done.clients;
  if (order.may_read_log) folder.done.change.log_readers = folder.done.clients;
  for (const std::string& name : folder.done.clients)
    if (folder.is_host(name))
      return fail(wrong_host(name, "a client cannot have the name of a host"));
  if (order.domain) TRY(grant_to_domain(folder, *order.domain));
  if (order.proxy_for) TRY(grant_to_people(folder, *order.proxy_for));
  TRY(check_permissions(folder));
  TRY(spread_change(folder));
  for (const std::string& name : folder.done.clients)
    if (!folder.is_client(name)) TRY(write_client(folder, name));
  return folder.finish();
}

Result<ClusterFiles> remove_from_cluster(const ClusterOrder& order) {
  ClusterFolder folder(order);
  TRY(folder.open());
  ClusterFiles& done = folder.done;
  const std::size_t hosts_before = folder.hosts.size();
  ASSIGN_OR_RETURN(done.change.removed, typed_names(order.hosts));
  for (const std::string& name : done.change.removed) TRY(mark_as_removed(folder, name));
  if (folder.hosts.empty()) return fail(ErrorCode::kInvalidArgument, "no host would be left");
  done.others = folder.hosts;
  TRY(spread_change(folder));
  // Hosts on loopback take the list at once. If the others alone are no majority, they could not
  // commit the removal then.
  done.revokes_later =
      folder.hosts.front().is_loopback() && 2 * folder.hosts.size() <= hosts_before;
  ASSIGN_OR_RETURN(
      done.warnings,
      revoke_certificates(folder, done.revokes_later ? done.clients : done.change.removed));
  if (!done.hosts.empty()) warn_of_even_count(folder);
  return folder.finish();
}

Result<EditedConfig> edit_config(const ConfigOrder& order) {
  PeerChange change;
  ASSIGN_OR_RETURN(change.removed, typed_names(order.removed, true));
  ASSIGN_OR_RETURN(change.readers, typed_names(order.readers, true));
  ASSIGN_OR_RETURN(change.writers, typed_names(order.writers, true));
  ASSIGN_OR_RETURN(change.log_readers, typed_names(order.log_readers));
  TRY(add_typed_hosts(order.hosts, change.hosts));
  ASSIGN_OR_RETURN(const std::string text, read_config_text(order.file));
  ASSIGN_OR_RETURN(const std::string edited, changed_config_text(text, order.file, change));
  ASSIGN_OR_RETURN(const std::vector<Setting> settings, parse_config(text, order.file));
  ASSIGN_OR_RETURN(const AllOptions config, config_of(settings));
  std::vector<std::string> named = change.readers;
  named.insert(named.end(), change.writers.begin(), change.writers.end());
  named.insert(named.end(), change.log_readers.begin(), change.log_readers.end());
  std::set<std::string> others;
  for (const auto* list : {&config.replica.readers, &config.replica.writers})
    for (const std::string& name : *list) others.insert(plain_host_name(name));
  for (const auto* list : {&named, &change.removed})
    for (const std::string& name : *list) others.erase(name);
  EditedConfig result{edited != text, {}};
  ASSIGN_OR_RETURN(result.warnings,
                   unasked_permissions({config}, change, named, {others.begin(), others.end()}));
  if (!result.is_changed) return result;
  Drafts drafts;
  TRY(drafts.replacement(order.file, edited));
  TRY(drafts.keep());
  return result;
}

}  // namespace varve
