#include "tools/setup/cluster_folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <kj/io.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <ranges>
#include <sstream>
#include <utility>

#include "base/os_error.h"
#include "base/result.h"
#include "base/text/json_writer.h"
#include "journal/journal_url.h"
#include "tools/console/profile.h"
#include "tools/journalnode/command_line.h"
#include "tools/journalnode/daemon.h"
#include "tools/setup/authority.h"

namespace varve {
namespace {

using Path = std::filesystem::path;

constexpr std::uint16_t kNodePort = 8485;
constexpr std::uint16_t kPortsOfHost = 10;  // on loopback: from one node's port to the next one's
constexpr std::uint16_t kPagesBelow = 5;    // on loopback: from a node's port down to its pages
constexpr std::size_t kNodeNameBytesMax = 64;
constexpr char kConfigFile[] = "journalnode.toml";

Result<std::string> contents_of(const Path& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return fail(os_error(errno, "reading " + path.string()));
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

Result<void> sync_folder_of(const Path& path) {
  const Path folder = path.has_parent_path() ? path.parent_path() : ".";
  const kj::AutoCloseFd opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (opened.get() >= 0 && ::fsync(opened.get()) == 0) return ok();
  return fail(os_error(errno, "syncing " + folder.string()));
}

// New files and folders, which are removed again unless they are kept.
class Drafts {
 public:
  Drafts() = default;
  KJ_DISALLOW_COPY(Drafts);
  ~Drafts() {
    for (const Path& path : std::views::reverse(made_)) std::remove(path.c_str());
  }

  Result<void> folder(const Path& path) {
    if (::mkdir(path.c_str(), 0700) != 0) return fail(os_error(errno, "creating " + path.string()));
    made_.push_back(path);
    return sync_folder_of(path);
  }

  Result<void> file(const Path& path, std::string_view text) {
    const kj::AutoCloseFd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (file.get() < 0) return fail(os_error(errno, "creating " + path.string()));
    made_.push_back(path);
    files_.push_back(path);
    while (!text.empty()) {
      const ssize_t count = ::write(file.get(), text.data(), text.size());
      if (count < 0) return fail(os_error(errno, "writing " + path.string()));
      text.remove_prefix(static_cast<std::size_t>(count));
    }
    if (::fsync(file.get()) != 0) return fail(os_error(errno, "syncing " + path.string()));
    return sync_folder_of(path);
  }

  // Returns the files.
  std::vector<std::string> keep() {
    made_.clear();
    return std::move(files_);
  }

 private:
  std::vector<Path> made_;
  std::vector<std::string> files_;
};

// TOML reads the strings of JSON.
std::string toml_text(const std::string& text) {
  StringSink sink;
  JsonWriter(sink).text(text);
  return sink.text();
}

Error wrong_host(const std::string& typed, std::string_view why) {
  return {ErrorCode::kInvalidArgument, fmt::format("host \"{}\": {}", typed, why)};
}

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

// Appends the typed hosts to `all`, each with a port.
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

std::string config_of(const HostPort& host, const std::vector<HostPort>& all, const Path& folder) {
  const bool local = host.is_loopback();
  const Path files = local ? folder : "/etc/varve";
  std::vector<std::string> peers;
  peers.reserve(all.size() + 1);
  for (const HostPort& peer : all) peers.push_back(toml_text(peer.host));
  peers.push_back(toml_text(kOperatorName));
  // On loopback only the usual ports have pages, because the port below another one may be in use.
  const bool usual = host.port >= kNodePort && host.port < kNodePort + kPortsOfHost * all.size() &&
                     (host.port - kNodePort) % kPortsOfHost == 0;
  const unsigned pages = (local ? host.port : kNodePort) - kPagesBelow;
  const bool has_pages = local ? usual && !has_port(all, pages) : host.port != pages;
  return fmt::format(R"(# The journal node of {host}. reference/configuration.md has every key.
name = "{name}"
dir = {dir}
listen = "{listen}:{port}"
http = "{http}"

[tls]
certificate = {certificate}
key = {key}
authorities = {authorities}
writers = [{peers}]
readers = [{peers}]
admins = ["{admin}"]
)",
                     fmt::arg("host", host.host),
                     fmt::arg("name", host.host.substr(0, kNodeNameBytesMax)),
                     fmt::arg("dir", toml_text(local ? folder / "data" : "/var/lib/varve")),
                     fmt::arg("listen", local ? host.host : "0.0.0.0"), fmt::arg("port", host.port),
                     fmt::arg("http", has_pages ? fmt::format("127.0.0.1:{}", pages) : ""),
                     fmt::arg("certificate", toml_text(files / "node.pem")),
                     fmt::arg("key", toml_text(files / "node.key")),
                     fmt::arg("authorities", toml_text(files / "authorities.pem")),
                     fmt::arg("peers", fmt::format("{}", fmt::join(peers, ", "))),
                     fmt::arg("admin", kOperatorName));
}

std::string profile_text(const std::string& journal) {
  return fmt::format(R"(# For `varve --profile FILE`, or VARVE_PROFILE=FILE.
journal = "{0}"

[tls]
certificate = "{1}.pem"
key = "{1}.key"
authorities = "authorities.pem"
)",
                     journal, kOperatorName);
}

// One call of the three functions.
class ClusterWork {
 public:
  explicit ClusterWork(const ClusterOrder& order)
      : order_(order), home_(Path(order.directory).lexically_normal()) {
    if (!home_.has_filename()) home_ = home_.parent_path();
  }

  Result<ClusterFiles> init() {
    TRY(add_typed_hosts(order_.hosts, all_));
    std::vector<std::string> nodes;
    nodes.reserve(all_.size());
    for (const HostPort& host : all_) nodes.push_back(fmt::format("{}:{}", host.host, host.port));
    done_.journal = fmt::format("quorum://{}/{}", fmt::join(nodes, ","), order_.journal_name);
    TRY(parse_journal_url(done_.journal));
    TRY(take_empty_home());
    ASSIGN_OR_RETURN(authority_, make_authority(order_.now_s));
    TRY(drafts_.file(home_ / "authority.key", authority_.key));
    TRY(drafts_.file(home_ / "authorities.pem", authority_.certificate));
    TRY(write_key_and_certificate(kOperatorName));
    for (const HostPort& host : all_) TRY(write_host(host));
    TRY(drafts_.file(home_ / "profile.toml", profile_text(done_.journal)));
    if (all_.size() == 2)
      done_.warnings.emplace_back(
          "2 nodes survive a failure only with an arbiter: operating/two-machines.md");
    else if (all_.size() % 2 == 0)
      done_.warnings.push_back(
          fmt::format("{} nodes survive no more failures than {}", all_.size(), all_.size() - 1));
    done_.written = drafts_.keep();
    return done_;
  }

  Result<ClusterFiles> add() {
    TRY(read_cluster());
    const std::size_t before = all_.size();
    TRY(add_typed_hosts(order_.hosts, all_));
    for (std::size_t i = before; i < all_.size(); ++i) TRY(write_host(all_[i]));
    done_.written = drafts_.keep();
    return done_;
  }

  Result<ClusterFiles> renew() {
    TRY(read_cluster());
    std::vector<std::string> names{kOperatorName};
    for (const HostPort& host : all_) names.push_back(host.host);
    std::vector<std::pair<std::string, std::string>> renewed;  // name and certificate
    for (const std::string& typed : order_.hosts.empty() ? names : order_.hosts) {
      const std::string name = plain_host_name(typed);
      if (std::ranges::count(names, name) == 0)
        return fail(wrong_host(
            typed, fmt::format("{} has only {}", home_.string(), fmt::join(names, ", "))));
      ASSIGN_OR_RETURN(const std::string key, contents_of(file_of(name, ".key")));
      ASSIGN_OR_RETURN(std::string certificate, issue(name, key));
      renewed.emplace_back(name, std::move(certificate));
    }
    for (const auto& [name, certificate] : renewed) {
      TRY(replace_and_keep_old(file_of(name, ".pem"), certificate));
      const auto host = std::ranges::find(all_, name, &HostPort::host);
      if (host != all_.end()) done_.hosts.push_back(*host);
    }
    return done_;
  }

 private:
  Path file_of(const std::string& name, const std::string& suffix) const {
    return name == kOperatorName ? home_ / (name + suffix) : home_ / name / ("node" + suffix);
  }

  Result<void> take_empty_home() {
    std::error_code failed;
    if (!std::filesystem::exists(home_, failed)) return drafts_.folder(home_);
    if (std::filesystem::is_directory(home_, failed) && std::filesystem::is_empty(home_, failed))
      return ok();
    return fail(ErrorCode::kExists,
                fmt::format("{} is no empty directory, and nothing is overwritten; name another "
                            "one with --dir, or use `varve cluster add` or `varve cluster renew`",
                            home_.string()));
  }

  Result<void> read_cluster() {
    std::error_code failed;
    if (!std::filesystem::exists(home_ / "authority.key", failed) && !failed)
      return fail(ErrorCode::kNotFound,
                  fmt::format("{} has no authority.key; name the directory of `varve cluster "
                              "init` with --dir",
                              home_.string()));
    ASSIGN_OR_RETURN(authority_.key, contents_of(home_ / "authority.key"));
    ASSIGN_OR_RETURN(authority_.certificate, contents_of(home_ / "authorities.pem"));
    ASSIGN_OR_RETURN(const Profile profile, read_profile(home_ / "profile.toml"));
    done_.journal = profile.journal;
    for (const auto& entry : std::filesystem::directory_iterator(home_, failed)) {
      std::error_code not_there;
      if (!std::filesystem::exists(entry.path() / kConfigFile, not_there)) continue;
      ASSIGN_OR_RETURN(const Invocation node,
                       read_command_line({"--config", entry.path() / kConfigFile}, ""));
      const HostPort listen = parse_host_port(node.config.listen).value_or(HostPort{});
      all_.push_back({entry.path().filename(), listen.port});
    }
    if (failed) return fail(os_error(failed.value(), "listing " + home_.string()));
    std::ranges::sort(all_, {}, &HostPort::host);
    return ok();
  }

  Result<std::string> issue(const std::string& name, const std::string& key) {
    const CertificateOrder wanted{name, key, name != kOperatorName, order_.valid_for};
    auto issued = issue_certificate(authority_, wanted, order_.now_s);
    if (!issued) return fail(issued.error().within(home_.string()));
    done_.end_s = issued->end_s;
    return issued->text;
  }

  Result<void> write_key_and_certificate(const std::string& name) {
    ASSIGN_OR_RETURN(const std::string key, make_private_key());
    ASSIGN_OR_RETURN(const std::string certificate, issue(name, key));
    TRY(drafts_.file(file_of(name, ".key"), key));
    return drafts_.file(file_of(name, ".pem"), certificate);
  }

  Result<void> write_host(const HostPort& host) {
    std::error_code failed;
    const Path folder = std::filesystem::absolute(home_ / host.host, failed).lexically_normal();
    if (failed) return fail(os_error(failed.value(), "finding the path of " + home_.string()));
    TRY(drafts_.folder(home_ / host.host));
    TRY(write_key_and_certificate(host.host));
    TRY(drafts_.file(home_ / host.host / "authorities.pem", authority_.certificate));
    TRY(drafts_.file(home_ / host.host / kConfigFile, config_of(host, all_, folder)));
    done_.hosts.push_back(host);
    return check_host(host, folder);
  }

  // As `journalnode --check` on that host.
  Result<void> check_host(const HostPort& host, const Path& folder) {
    ASSIGN_OR_RETURN(Invocation node, read_command_line({"--config", folder / kConfigFile}, ""));
    if (!host.is_loopback()) {
      node.config.directory = folder;
      node.config.listen = fmt::format("{}:{}", host.host, host.port);
      for (std::string* file :
           {&node.config.tls_certificate, &node.config.tls_key, &node.config.tls_authorities})
        *file = folder / Path(*file).filename();
    }
    ASSIGN_OR_RETURN(const std::vector<std::string> warnings, check_files(node.config));
    done_.warnings.insert(done_.warnings.end(), warnings.begin(), warnings.end());
    return ok();
  }

  // A process that looks at the file finds a whole certificate at each moment.
  Result<void> replace_and_keep_old(const Path& path, const std::string& text) {
    Drafts drafts;
    const Path next = fmt::format("{}.new-{}", path.string(), ::getpid());
    TRY(drafts.file(next, text));
    for (int number = 1;; ++number) {
      const std::string old = fmt::format("{}.{}", path.string(), number);
      if (::link(path.c_str(), old.c_str()) == 0 || errno == ENOENT) break;
      if (errno != EEXIST) return fail(os_error(errno, "keeping the old certificate as " + old));
    }
    if (std::rename(next.c_str(), path.c_str()) != 0)
      return fail(os_error(errno, "replacing " + path.string()));
    drafts.keep();
    done_.written.push_back(path);
    return sync_folder_of(path);
  }

  const ClusterOrder& order_;
  Path home_;
  Authority authority_;
  std::vector<HostPort> all_;
  Drafts drafts_;
  ClusterFiles done_;
};

}  // namespace

Result<ClusterFiles> init_cluster(const ClusterOrder& order) {
  return ClusterWork(order).init();
}

Result<ClusterFiles> add_cluster_hosts(const ClusterOrder& order) {
  return ClusterWork(order).add();
}

Result<ClusterFiles> renew_certificates(const ClusterOrder& order) {
  return ClusterWork(order).renew();
}

}  // namespace varve
