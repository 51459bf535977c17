#include "tools/setup/cluster_folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "base/os_error.h"
#include "base/path.h"
#include "base/result.h"
#include "base/text/output.h"
#include "base/text/utf8.h"
#include "base/tls/openssl.h"
#include "library/config/config_file.h"
#include "library/config/profile.h"

namespace varve {
namespace {

constexpr char kIssuedFile[] = "issued.pem";
constexpr char kBalancerFile[] = ".balancer";  // no host or client can have this name

}  // namespace

std::string only_certificates(const std::string& authorities) {
  std::string text;
  for (const std::string& block : pem_blocks(authorities))
    if (block.find("BEGIN CERTIFICATE") != std::string::npos) text += block;
  return text;
}

Result<AllOptions> read_host_config(const Path& path) {
  ASSIGN_OR_RETURN(const std::vector<Setting> settings, read_config_file(path.string()));
  return config_of(settings);
}

ClusterFolder::ClusterFolder(const ClusterOrder& wanted)
    : order(wanted), home(normal_path(wanted.directory)) {}

// Two commands at once would undo each other's changes. Some file systems have no such lock.
void ClusterFolder::lock() {
  locked = kj::AutoCloseFd(::open(home.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (::flock(locked.get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) return;
  StandardOutput(STDERR_FILENO)
      .write(
          fmt::format("varve: note: waiting for another command in {}\n", escaped(home.string())));
  ::flock(locked.get(), LOCK_EX);
}

Result<void> ClusterFolder::create() {
  lock();
  if (!path_exists(home) || is_unfinished_folder(home)) {
    TRY(drafts.folder(home, 1));
    if (locked.get() < 0) lock();
    return ok();
  }
  return fail(ErrorCode::kExists,
              fmt::format("{} is no empty directory, and nothing is overwritten; name another "
                          "one with --dir, or use `varve cluster add` or `varve cluster renew`",
                          home.string()));
}

Result<void> ClusterFolder::open() {
  if (path_is_missing(home / kAuthorityKeyFile))
    return fail(ErrorCode::kNotFound,
                fmt::format("{} has no authority.key; name the directory of `varve cluster "
                            "init` with --dir",
                            home.string()));
  lock();
  if (is_unfinished_folder(home))
    return fail(ErrorCode::kRefused,
                home.string() + " is unfinished: run `varve cluster init` again");
  ASSIGN_OR_RETURN(authority.key, contents_of(home / kAuthorityKeyFile));
  ASSIGN_OR_RETURN(authority.certificate, contents_of(home / kAuthoritiesFile));
  verifier = Verifier(authority.certificate);
  ASSIGN_OR_RETURN(const Profile profile, read_profile((home / kProfileFile).string()));
  done.journal = profile.journal;
  if (path_exists(home / kBalancerFile)) {
    ASSIGN_OR_RETURN(balancer, contents_of(home / kBalancerFile));
  }
  if (path_exists(home / kIssuedFile)) {  // a folder of 0.3.0 has none
    ASSIGN_OR_RETURN(const std::string text, contents_of(home / kIssuedFile));
    for (IssuedCertificate& one : read_certificates(text)) note_issued(std::move(one));
  }
  PathError failed;
  for (const auto& entry : boost::filesystem::directory_iterator(home, failed)) {
    const std::string name = entry.path().filename().string();
    if (is_unfinished_folder(entry.path())) continue;
    if (path_exists(entry.path() / kRemovedFile)) {
      removed.insert(name);
    } else if (path_exists(entry.path() / kConfigFile)) {
      ASSIGN_OR_RETURN(const HostPort host, read_host(name));
      hosts.push_back(host);
    } else if (path_exists(entry.path() / "client.key")) {
      clients.insert(name);
    }
  }
  if (failed) return fail(os_error(failed.value(), "listing " + home.string()));
  std::ranges::sort(hosts, {}, &HostPort::host);
  return ok();
}

// Like the kept copies of old certificates, issued.pem is not among the files that the operator is
// told of.
Result<ClusterFiles> ClusterFolder::finish() {
  if (done.end_s != 0) {
    std::string text;
    for (const IssuedCertificate& one : issued)
      if (one.end_s > order.now_s) text += one.text;
    TRY(drafts.replacement(home / kIssuedFile, text));
  }
  done.replaced = drafts.replaced();
  ASSIGN_OR_RETURN(done.written, drafts.keep());
  std::erase(done.written, (home / kIssuedFile).string());
  // Nobody copies these anywhere.
  for (const char* name : {kIssuedFile, kBalancerFile, kChangeFile, kAuthorityKeyFile})
    std::erase(done.replaced, home / name);
  return done;
}

Result<void> ClusterFolder::take_balancer() {
  if (order.balancer.empty()) return ok();
  ASSIGN_OR_RETURN(const std::vector<std::string> names, typed_names({order.balancer}));
  balancer = names.front();
  if (std::ranges::count(all_names(), balancer) > 0)
    return fail(wrong_host(balancer, "a balancer cannot have the name of a host or a client"));
  return drafts.replacement(home / kBalancerFile, balancer);
}

bool ClusterFolder::is_host(const std::string& name) const {
  return std::ranges::count(hosts, name, &HostPort::host) > 0;
}

bool ClusterFolder::is_client(const std::string& name) const {
  return clients.contains(name);
}

std::vector<std::string> ClusterFolder::all_names() const {
  std::vector<std::string> names{kOperatorName};
  for (const HostPort& host : hosts) names.push_back(host.host);
  names.insert(names.end(), clients.begin(), clients.end());
  return names;
}

Error ClusterFolder::unknown_name(const std::string& typed) const {
  return wrong_host(typed, fmt::format("{} has only {}", home.string(), some_names(all_names())));
}

Result<HostPort> ClusterFolder::read_host(const std::string& name) const {
  ASSIGN_OR_RETURN(const AllOptions config, read_host_config(home / name / kConfigFile));
  return HostPort{name, parse_host_port(config.node.listen).value_or(HostPort{}).port};
}

Path ClusterFolder::folder_of(const std::string& name) const {
  return name == kOperatorName ? home : home / name;
}

Path ClusterFolder::file_of(const std::string& name, const std::string& suffix) const {
  if (name == kOperatorName) return home / (name + suffix);
  return home / name / ((is_host(name) ? "node" : "client") + suffix);
}

Result<void> ClusterFolder::edit_file(
    const Path& path, const std::function<Result<std::string>(const std::string&)>& edit) {
  ASSIGN_OR_RETURN(const std::string text, contents_of(path));
  ASSIGN_OR_RETURN(const std::string edited, edit(text));
  return edited == text ? ok() : drafts.replacement(path, edited);
}

Result<void> ClusterFolder::edit_authorities(
    const std::function<Result<std::string>(const std::string&)>& edit) {
  struct Edited {
    std::string text;
    std::string certificates;
  };
  std::map<std::string, Edited> known;  // by the old text; most files are equal
  for (const std::string& name : all_names()) {
    const Path path = folder_of(name) / kAuthoritiesFile;
    ASSIGN_OR_RETURN(const std::string text, contents_of(path));
    const auto [found, is_new] = known.try_emplace(text);
    Edited& edited = found->second;
    if (is_new) {
      ASSIGN_OR_RETURN(edited.text, edit(text));
      edited.certificates = only_certificates(edited.text);
    }
    if (edited.text != text) TRY(drafts.replacement(path, edited.text));
    const Path ca_path = folder_of(name) / kCaFile;
    if (is_client(name) && contents_of(ca_path) != edited.certificates)
      TRY(drafts.replacement(ca_path, edited.certificates));
  }
  return ok();
}

void ClusterFolder::note_issued(IssuedCertificate certificate) {
  for (const std::string& name : certificate.names) issued_by_name.emplace(name, issued.size());
  issued.push_back(std::move(certificate));
}

}  // namespace varve
