#include "tools/setup/cluster_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <system_error>

#include "base/real/certificates.h"
#include "base/result.h"
#include "tools/setup/revocation_list.h"

namespace varve {
namespace {

// The texts of a file and of its kept copies, such as node.pem.1. They lie where a link leads.
Result<std::vector<std::string>> versions_of_file(const std::filesystem::path& path) {
  std::error_code missing;
  const std::filesystem::path file = std::filesystem::weakly_canonical(path, missing);
  std::vector<std::string> texts;
  for (const auto& entry : std::filesystem::directory_iterator(file.parent_path(), missing)) {
    const std::string name = entry.path().filename();
    if (!name.starts_with(file.filename().string()) || !entry.is_regular_file(missing)) continue;
    ASSIGN_OR_RETURN(const std::string text, contents_of(entry.path()));
    texts.push_back(text);
  }
  return texts;
}

// The private key of each authority that counts, by its certificate. There are two while the
// authority changes.
Result<std::map<std::string, std::string>> signing_keys(const ClusterFolder& folder) {
  std::map<std::string, std::string> keys;
  ASSIGN_OR_RETURN(const std::vector<std::string> texts,
                   versions_of_file(folder.home / kAuthorityKeyFile));
  for (const std::string& key : texts)
    if (const auto certificate = signing_certificate({folder.authority.certificate, key}))
      keys[*certificate] = key;
  return keys;
}

// Returns the new text of the operator's authorities.pem.
Result<std::string> write_lists(ClusterFolder& folder, const std::vector<std::string>& revoked) {
  std::string older;  // a killed command may have changed only some of the files
  std::set<std::string> seen;
  for (const std::string& name : folder.all_names()) {
    ASSIGN_OR_RETURN(const std::string text,
                     contents_of(folder.folder_of(name) / kAuthoritiesFile));
    if (seen.insert(text).second) older += text;
  }
  ASSIGN_OR_RETURN(const auto keys, signing_keys(folder));
  std::map<std::string, std::string> lists;  // by the signer's certificate
  for (const auto& [signer, key] : keys) {
    ASSIGN_OR_RETURN(lists[signer],
                     make_revocation_list({signer, key}, older, revoked, folder.order.now_s));
  }
  std::map<std::string, std::string> edited;  // most files are equal
  const auto with_lists = [&](const std::string& text) {
    const auto [known, is_new] = edited.try_emplace(text, text);
    for (const auto& [signer, list] : lists)
      if (is_new && !list.empty())
        known->second = with_revocation_list(known->second, signer, list);
    return known->second;
  };
  for (const std::string& name : folder.all_names()) TRY(folder.edit_authorities(name, with_lists));
  return with_lists(folder.authority.certificate);
}

Result<IssuedCertificate> issue_for(ClusterFolder& folder, const std::string& name,
                                    const std::optional<std::string>& key) {
  const CertificateOrder wanted{name, key, folder.is_host(name), folder.order.valid_for,
                                folder.is_host(name) ? folder.balancer : ""};
  if (!folder.issuers.contains(folder.authority.key))
    folder.issuers.emplace(folder.authority.key, issuer_of(folder.authority));
  auto issued = folder.issuers.at(folder.authority.key).and_then([&](const Issuer& issue) {
    return issue(wanted, folder.order.now_s);
  });
  if (!issued) return fail(issued.error().within(folder.home.string()));
  folder.done.end_s = issued->end_s;
  folder.issued.push_back(*issued);
  return issued;
}

// Each name once. It notes the hosts and the clients among them in the result of the command.
Result<std::vector<std::string>> choose_names(ClusterFolder& folder,
                                              const std::vector<std::string>& words) {
  std::vector<std::string> names;
  const std::vector<std::string> all = folder.all_names();
  for (const std::string& typed : words) {
    const std::string name = plain_host_name(typed);
    if (std::ranges::count(all, name) == 0) return fail(folder.unknown_name(typed));
    if (std::ranges::count(names, name) > 0) continue;
    names.push_back(name);
    const auto host = std::ranges::find(folder.hosts, name, &HostPort::host);
    if (host != folder.hosts.end()) folder.done.hosts.push_back(*host);
    if (folder.is_client(name)) folder.done.clients.push_back(name);
  }
  return names;
}

}  // namespace

Result<void> write_first_key(ClusterFolder& folder, const std::string& name) {
  ASSIGN_OR_RETURN(const IssuedCertificate made, issue_for(folder, name, std::nullopt));
  TRY(folder.drafts.file(folder.file_of(name, ".key"), made.new_key));
  return folder.drafts.file(folder.file_of(name, ".pem"), made.text);
}

Result<void> replace_key(ClusterFolder& folder, const std::string& name) {
  ASSIGN_OR_RETURN(const IssuedCertificate made, issue_for(folder, name, std::nullopt));
  TRY(folder.drafts.replacement(folder.file_of(name, ".key"), made.new_key));
  return folder.drafts.replacement(folder.file_of(name, ".pem"), made.text, Drafts::Old::kKept);
}

// A revoked key may have come back with a backup. A new certificate would let it in again.
Result<void> renew_certificate(ClusterFolder& folder, const std::string& name) {
  ASSIGN_OR_RETURN(const std::string key, contents_of(folder.file_of(name, ".key")));
  ASSIGN_OR_RETURN(const std::vector<std::string> earlier, certificates_of(folder, name));
  for (const std::string& old : earlier)
    if (acceptance_of(old, folder.authority.certificate) == Acceptance::kRevoked &&
        is_key_of(key, old))
      return fail(ErrorCode::kRefused,
                  fmt::format("{} is revoked; `varve cluster revoke {}` issues a new key",
                              folder.file_of(name, ".key").string(), name));
  ASSIGN_OR_RETURN(const IssuedCertificate made, issue_for(folder, name, key));
  return folder.drafts.replacement(folder.file_of(name, ".pem"), made.text, Drafts::Old::kKept);
}

Result<std::vector<std::string>> certificates_of(const ClusterFolder& folder,
                                                 const std::string& name) {
  std::vector<std::string> all;
  for (const IssuedCertificate& one : folder.issued)
    if (std::ranges::count(one.names, name) > 0) all.push_back(one.text);
  // file_of() takes a removed host for a client.
  const std::filesystem::path newest = is_there(folder.home / name / kConfigFile)
                                           ? folder.home / name / "node.pem"
                                           : folder.file_of(name, ".pem");
  ASSIGN_OR_RETURN(const std::vector<std::string> files, versions_of_file(newest));
  for (const std::string& text : files) {
    const std::vector<IssuedCertificate> chain = read_certificates(text);
    if (!chain.empty() && std::ranges::count(all, chain.front().text) == 0)
      all.push_back(chain.front().text);
  }
  return all;
}

Result<std::vector<std::string>> revoke_certificates(ClusterFolder& folder,
                                                     const std::vector<std::string>& names) {
  std::vector<std::string> revoked;
  for (const auto& group : {names, folder.removed}) {  // 0.3.0 removed names, and revoked nothing
    for (const std::string& name : group) {
      ASSIGN_OR_RETURN(const std::vector<std::string> own, certificates_of(folder, name));
      revoked.insert(revoked.end(), own.begin(), own.end());
    }
  }
  ASSIGN_OR_RETURN(const std::string authorities, write_lists(folder, revoked));
  folder.authority.certificate = authorities;
  const auto is_accepted = [&authorities](const std::string& certificate) {
    return acceptance_of(certificate, authorities) == Acceptance::kAccepted;
  };
  std::vector<std::string> left;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const std::vector<std::string> own, certificates_of(folder, name));
    if (own.empty())
      left.push_back(
          fmt::format("{} has no certificate of {} to revoke; `varve cluster change-ca "
                      "--new-keys` locks out all old keys",
                      folder.home.string(), name));
    if (std::ranges::any_of(own, is_accepted))
      left.push_back(
          fmt::format("{} lacks the key of an authority that has signed a certificate of {}; "
                      "revoke it there, and append that authority's list to each {}",
                      folder.home.string(), name, kAuthoritiesFile));
  }
  return left;
}

Result<ClusterFiles> renew_certificates(const ClusterOrder& order) {
  ClusterFolder folder(order);
  TRY(folder.open());
  ASSIGN_OR_RETURN(const std::vector<std::string> names,
                   choose_names(folder, order.hosts.empty() ? folder.all_names() : order.hosts));
  TRY(folder.take_balancer());
  for (const std::string& name : names) TRY(renew_certificate(folder, name));
  return folder.finish();
}

Result<ClusterFiles> revoke_keys(const ClusterOrder& order) {
  ClusterFolder folder(order);
  TRY(folder.open());
  // The other commands pass over the folder of a client that has lost its key.
  for (const std::string& typed : order.hosts) {
    const std::string name = plain_host_name(typed);
    if (typed_names({typed}) && is_there(folder.home / name / kProfileFile) &&
        !folder.is_client(name) && std::ranges::count(folder.removed, name) == 0)
      folder.clients.push_back(name);
  }
  ASSIGN_OR_RETURN(const std::vector<std::string> names, choose_names(folder, order.hosts));
  ASSIGN_OR_RETURN(const std::vector<std::string> left, revoke_certificates(folder, names));
  if (!left.empty()) return fail(ErrorCode::kRefused, left.front());
  for (const std::string& name : names) TRY(replace_key(folder, name));
  folder.done.others = folder.hosts;
  folder.done.has_new_keys = true;
  return folder.finish();
}

}  // namespace varve
