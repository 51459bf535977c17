#include "tools/journalnode/daemon.h"

#include <fmt/format.h>
#include <pthread.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <optional>
#include <utility>

#include "base/host_port.h"
#include "base/path.h"
#include "base/real/host_name.h"
#include "base/result.h"
#include "base/text/log_output.h"
#include "base/tls/tls_network.h"
#include "journal/journal_url.h"
#include "journal/node/peer_roles.h"
#include "library/api/hosted_node.h"
#include "library/api/liveness.h"
#include "library/api/service_notifier.h"
#include "library/api/stop_deadline.h"
#include "library/config/file_watch.h"
#include "tools/console/count_text.h"
#include "tools/console/exit_status.h"

namespace varve {

namespace {

std::uint64_t wall_us() {
  using namespace std::chrono;
  return static_cast<std::uint64_t>(
      duration_cast<microseconds>(system_clock::now().time_since_epoch()).count());
}

PeerRoles roles_of(const EmbeddedNodeOptions& node) {
  return {node.tls.any(), node.writers, node.readers, node.admins};
}

// Each pair is a key and its address.
Result<void> check_ports_differ(const std::vector<std::pair<std::string, std::string>>& all) {
  for (auto one = all.begin(); one != all.end(); ++one) {
    const HostPort first = parse_host_port(one->second).value_or(HostPort{});
    for (auto other = one + 1; first.port != 0 && other != all.end(); ++other) {
      const HostPort second = parse_host_port(other->second).value_or(HostPort{});
      if (first.port == second.port &&
          (is_same_address(one->second, other->second) || first.is_any() || second.is_any()))
        return fail(ErrorCode::kInvalidArgument,
                    fmt::format("{} and {} are both {}: give each its own port", one->first,
                                other->first, one->second));
    }
  }
  return ok();
}

// The daemon's main thread. The node serves on threads of its own. This thread waits for signals,
// follows the lists of names in the file, and tells systemd the daemon's state.
class Daemon {
 public:
  // Threads inherit the blocked signals, so no other thread may exist yet.
  explicit Daemon(const Invocation& invocation)
      : invocation_(invocation),
        uses_tls_(invocation.config.uses_tls()),
        roles_(roles_of(invocation.config.node)),
        file_(uses_tls_ ? invocation.file : "") {
    ::sigemptyset(&signals_);
    for (const int number : {SIGTERM, SIGINT, SIGHUP}) ::sigaddset(&signals_, number);
    ::pthread_sigmask(SIG_BLOCK, &signals_, nullptr);
    std::signal(SIGPIPE, SIG_IGN);  // a closed connection shows as an error of the write
  }

  // Returns the exit status.
  int run(const std::string& version) {
    const Result<void> served = serve(version);
    if (!served) log_(LogLevel::kError, served.error().text());
    return served ? kExitFine : kExitFailed;
  }

 private:
  Result<void> serve(const std::string& version) {
    EmbeddedNodeOptions options = invocation_.config.node;
    options.log = log_;
    NodeHost host{version, true, &dropped_lines_};
    host.why_restart = [this] { return liveness_.why_restart(); };
    ASSIGN_OR_RETURN(node_, HostedNode::start(std::move(options), host));
    TRY(liveness_.start({.hang_time = invocation_.config.service.hang_time, .log = log_},
                        [this] { return node_->look(); }));
    announce();
    const bool follows_file = file_.can_be_read_again();
    const timespec period{.tv_sec = FileWatch::kPeriod.count(), .tv_nsec = 0};
    while (true) {
      const int number = ::sigtimedwait(&signals_, nullptr, follows_file ? &period : nullptr);
      if (number == SIGTERM || number == SIGINT) break;
      if (number == SIGHUP)
        reload();
      else if (follows_file && file_.changed())
        reload_names();
    }
    deadline_.emplace(log_, []() -> Result<void> {
      return fail(ErrorCode::kIo, "the logs are not closed, so the next start recovers them");
    });
    liveness_.stop();
    log_(LogLevel::kInfo, "stopping: closing the logs");
    notifier_.stopping("stopping");
    return node_->stop();
  }

  // Scripts wait for this line, and read the ports from it.
  void announce() {
    std::string text = fmt::format("ready: {}, {} port {}",
                                   count_text(node_->count_journals().value_or(0), "journal"),
                                   uses_tls_ ? "TLS" : "plain", node_->port());
    if (node_->http_port() != 0) text += fmt::format(", pages at port {}", node_->http_port());
    log_(LogLevel::kInfo, text);
    notifier_.ready(text);
  }

  void reload() {
    const auto now = std::chrono::steady_clock::now().time_since_epoch();
    notifier_.reloading(static_cast<std::uint64_t>(now / std::chrono::microseconds(1)));
    if (!uses_tls_)
      log_(LogLevel::kInfo, "nothing to reload: TLS is not configured");
    else if (const Result<void> reloaded = node_->reload_certificates())
      log_(LogLevel::kInfo, "certificates are reloaded");
    else
      log_(LogLevel::kError, "the old certificates stay in use: " + reloaded.error().text());
    if (file_.can_be_read_again()) reload_names();
    announce();
  }

  void reload_names() {
    if (const Result<void> taken = take_new_names(); !taken)
      log_(LogLevel::kWarning, "the old lists of names stay in use: " + taken.error().text());
  }

  // This reads the whole command line again, so that a flag still overrides the file.
  Result<void> take_new_names() {
    ASSIGN_OR_RETURN(const Invocation read, read_command_line(invocation_.arguments, ""));
    if (!read.config.uses_tls())
      return fail(ErrorCode::kInvalidArgument, "TLS ends only at a restart");
    const PeerRoles roles = roles_of(read.config.node);
    if (roles == roles_) return ok();
    const EmbeddedNodeOptions& lists = read.config.node;
    TRY(node_->set_names(lists.writers, lists.readers, lists.admins));
    roles_ = roles;
    log_(LogLevel::kInfo, "the changed lists of names are in use");
    return ok();
  }

  const Invocation& invocation_;
  const bool uses_tls_;
  PeerRoles roles_;  // those that the node has now
  FileWatch file_;
  sigset_t signals_{};
  const ServiceNotifier notifier_ = ServiceNotifier::from_environment();
  std::atomic<std::uint64_t> dropped_lines_ = 0;
  const LogSink log_ = log_to(STDERR_FILENO, LogLevel::kInfo, wall_us, &dropped_lines_);
  std::optional<StopDeadline> deadline_;  // from the signal to the end of the node
  Liveness liveness_;                     // serve() stops it
  std::unique_ptr<HostedNode> node_;      // last, because it uses the log until it ends
};

}  // namespace

CertificateUse use_of_certificate(const AllOptions& config) {
  const JournalUrl journal = parse_journal_url(config.engine.journal).value_or(JournalUrl());
  const std::string name = config.node.name.empty() ? host_name() : config.node.name;
  return TlsNetwork::use_of_server(
      config.node.listen, {own_address_among(journal.hosts, name), config.replica.address});
}

Result<std::vector<std::string>> check_files(const AllOptions& config) {
  PathError unknown;
  const auto found = boost::filesystem::status(config.node.directory, unknown);
  if (boost::filesystem::exists(found) && !boost::filesystem::is_directory(found))
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("dir {} is not a directory", config.node.directory));
  TRY(check_ports_differ({{"http", config.node.http},
                          {"listen", config.node.listen},
                          {"replica.listen", config.replica.listen},
                          {"replica.api", config.service.api}}));
  if (config.engine.transaction_bytes_max == 0)
    return fail(ErrorCode::kInvalidArgument,
                "replica.transaction_bytes_max is 0, which refuses each write: name a size");
  if (!config.engine.journal.empty()) TRY(parse_journal_url(config.engine.journal));
  if (!config.uses_tls()) return std::vector<std::string>();
  const std::optional<HostPort> told = parse_host_port(config.replica.address);
  if (told && told->is_ip_address() && !config.replica.listen.empty())
    return fail(ErrorCode::kInvalidArgument,
                "replica.address is an IP address, and TLS needs the name in the certificate");
  return TlsNetwork::check(config.node.tls, use_of_certificate(config), wall_us());
}

int run_daemon(const Invocation& invocation, const std::string& version) {
  return Daemon(invocation).run(version);
}

}  // namespace varve
