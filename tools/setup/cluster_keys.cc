#include "tools/setup/cluster_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/path.h"
#include "base/result.h"
#include "base/tls/certificates.h"
#include "tools/setup/revocation_list.h"

namespace varve {
namespace {

// A host reads 64 MiB. The rest is for the certificate of the next CA.
constexpr std::size_t kAuthoritiesBytesMax = 63U << 20;

// The texts of a file and of its kept copies, such as node.pem.1. They lie where a link leads.
Result<std::vector<std::string>> versions_of_file(const Path& path) {
  ASSIGN_OR_RETURN(const Path file, target_of(path));
  PathError missing;
  std::vector<std::string> texts;
  for (const auto& entry : boost::filesystem::directory_iterator(file.parent_path(), missing)) {
    const std::string name = entry.path().filename().string();
    if (!name.starts_with(file.filename().string())) continue;
    if (!boost::filesystem::is_regular_file(entry.path(), missing)) continue;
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
  const auto with_lists = [&lists](std::string text) -> Result<std::string> {
    for (const auto& [signer, list] : lists)
      if (!list.empty()) text = with_revocation_list(std::move(text), signer, list);
    if (text.size() <= kAuthoritiesBytesMax) return text;
    return fail(ErrorCode::kTooLarge,
                fmt::format("{} would have {} bytes, and at most {} are allowed; `varve cluster "
                            "change-ca --new-keys` locks out all old keys, and empties the list",
                            kAuthoritiesFile, text.size(), kAuthoritiesBytesMax));
  };
  TRY(folder.edit_authorities(with_lists));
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
  folder.note_issued(*issued);
  return issued;
}

// Each name once. It notes the hosts and the clients among them in the result of the command.
Result<std::vector<std::string>> choose_names(ClusterFolder& folder,
                                              const std::vector<std::string>& words) {
  std::vector<std::string> names;
  std::set<std::string> seen;
  for (const std::string& typed : words) {
    const std::string name = plain_host_name(typed);
    if (name != kOperatorName && !folder.is_host(name) && !folder.is_client(name))
      return fail(folder.unknown_name(typed));
    if (!seen.insert(name).second) continue;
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
  std::vector<IssuedCertificate> earlier;
  if (!folder.verifier.revokes_nothing()) {
    ASSIGN_OR_RETURN(earlier, certificates_of(folder, name));
  }
  for (const IssuedCertificate& old : earlier)
    if (folder.verifier.is_revoked(old) && is_key_of(key, old.text))
      return fail(ErrorCode::kRefused,
                  fmt::format("{} is revoked; `varve cluster revoke {}` issues a new key",
                              folder.file_of(name, ".key").string(), name));
  ASSIGN_OR_RETURN(const IssuedCertificate made, issue_for(folder, name, key));
  return folder.drafts.replacement(folder.file_of(name, ".pem"), made.text, Drafts::Old::kKept);
}

Result<std::vector<IssuedCertificate>> certificates_of(const ClusterFolder& folder,
                                                       const std::string& name) {
  std::vector<IssuedCertificate> all;
  const auto [first, end] = folder.issued_by_name.equal_range(name);
  for (auto one = first; one != end; ++one) all.push_back(folder.issued[one->second]);
  // file_of() takes a removed host for a client.
  const Path newest = path_exists(folder.home / name / kConfigFile)
                          ? folder.home / name / "node.pem"
                          : folder.file_of(name, ".pem");
  ASSIGN_OR_RETURN(const std::vector<std::string> files, versions_of_file(newest));
  const auto is_known = [&all](const std::string& text) {
    return std::ranges::count(all, text, &IssuedCertificate::text) > 0;
  };
  for (const std::string& text : files) {
    if (is_known(text)) continue;
    const std::vector<IssuedCertificate> chain = read_certificates(text);
    if (!chain.empty() && !is_known(chain.front().text)) all.push_back(chain.front());
  }
  return all;
}

bool accepts_any(const ClusterFolder& folder, const std::vector<IssuedCertificate>& certificates) {
  return std::ranges::any_of(certificates, [&folder](const IssuedCertificate& one) {
    return folder.verifier.acceptance_of(one) == Acceptance::kAccepted;
  });
}

Result<std::vector<std::string>> revoke_certificates(ClusterFolder& folder,
                                                     const std::vector<std::string>& names) {
  std::vector<std::string> revoked;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const std::vector<IssuedCertificate> own, certificates_of(folder, name));
    for (const IssuedCertificate& one : own) revoked.push_back(one.text);
  }
  for (const std::string& name : folder.removed) {  // 0.3.0 removed names, and revoked nothing
    ASSIGN_OR_RETURN(const std::vector<IssuedCertificate> own, certificates_of(folder, name));
    for (const IssuedCertificate& one : own)
      if (!folder.verifier.lists_serial_of(one)) revoked.push_back(one.text);
  }
  ASSIGN_OR_RETURN(folder.authority.certificate, write_lists(folder, revoked));
  folder.verifier = Verifier(folder.authority.certificate);
  std::vector<std::string> left;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const std::vector<IssuedCertificate> own, certificates_of(folder, name));
    if (own.empty())
      left.push_back(
          fmt::format("{} has no certificate of {} to revoke; `varve cluster change-ca "
                      "--new-keys` locks out all old keys",
                      folder.home.string(), name));
    if (accepts_any(folder, own))
      left.push_back(
          fmt::format("{} lacks the key of a CA that has signed a certificate of {}; "
                      "revoke it there, and append that CA's list to each {}",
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
    if (typed_names({typed}) && path_exists(folder.home / name / kProfileFile) &&
        !folder.removed.contains(name))
      folder.clients.insert(name);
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
