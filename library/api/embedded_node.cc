// Runs a journal node on a thread with an event loop of its own, so that the node and the program
// around it do not wait for each other. Each call of the public interface is a question to that
// loop. The status pages have a further thread.
#include "varve/embedded_node.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <mutex>
#include <optional>
#include <utility>

#include "base/host_port.h"
#include "base/loop/loop_thread.h"
#include "base/real/descriptors.h"
#include "base/real/host_name.h"
#include "base/real/peer_user.h"
#include "base/result.h"
#include "journal/health/completed_status.h"
#include "journal/health/member_watch.h"
#include "journal/health/pages_thread.h"
#include "journal/health/process_facts.h"
#include "journal/health/status_json.h"
#include "journal/node/journal_node.h"
#include "journal/node/peer_roles.h"
#include "library/api/hosted_node.h"
#include "library/api/loop_pulse.h"
#include "library/config/option_checks.h"
#include "library/config/option_table.h"
#include "library/replica/options.h"
#include "varve/version.h"

namespace varve {
namespace {

// With one journal the node writes on its loop, so a node inside a program needs few disk threads.
constexpr unsigned kEmbeddedDiskThreads = 2;
// The node starts more threads while calls hang on one disk, so that its other disks get some.
constexpr unsigned kDiskThreadsMax = 64;

Result<void> check(const EmbeddedNodeOptions& o) {
  TRY(check_tls("tls", o.tls));
  if (!o.http.empty() && !parse_host_port(o.http))
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("option http is \"{}\"; it must be host:port", o.http));
  if (o.directory.empty() || o.directory.front() != '/')
    return fail(
        ErrorCode::kInvalidArgument,
        fmt::format("option directory is \"{}\"; it must be an absolute path", o.directory));
  const std::optional<HostPort> address = parse_host_port(o.listen);
  if (!address)
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("option listen is \"{}\"; it must be host:port", o.listen));
  if (!o.tls.any() && !o.allow_insecure && !address->is_loopback())
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("option listen is \"{}\", which other machines reach: set tls, or "
                            "permit it by allow_insecure",
                            o.listen));
  return check_ranges({.node = o});
}

NodeOptions node_options(const EmbeddedNodeOptions& o, const NodeHost& host) {
  NodeOptions options;
  options.name = o.name;
  options.directory = o.directory;
  options.listen = o.listen;
  options.version = host.version;
  options.check_user = user_check_of_port(o.tls.any(), o.allow_insecure);
  options.log.segment_bytes = round_up(o.segment_bytes_max, kPageBytes);
  options.log.prepared_segments = o.prepared_segments;
  options.log.disk_reserve_bytes = o.disk_reserve_bytes;
  options.log.mark_delay = o.mark_delay;
  options.log.direct_io = o.direct_io;
  options.connections_max = connections_that_fit(
      o.connections_max,
      host.is_daemon ? DescriptorShare::kMainListener : DescriptorShare::kEmbeddedNode, o.log);
  options.session.pending_bytes_max = o.pending_bytes_max;
  options.repair.scrub_bytes_per_second = o.scrub_bytes_per_second;
  options.repair.scrub_interval = o.scrub_interval;
  return options;
}

// The device and the inode of what the path leads to now.
using PathTarget = std::pair<dev_t, ino_t>;
std::optional<PathTarget> target_of_path(const std::string& path) {
  struct stat found {};
  if (::stat(path.c_str(), &found) != 0) return std::nullopt;
  return PathTarget(found.st_dev, found.st_ino);
}

class LoopNode final : public HostedNode {
 public:
  LoopNode(EmbeddedNodeOptions options, NodeHost host)
      : options_(std::move(options)),
        host_(std::move(host)),
        roles_{options_.tls.any(), options_.writers, options_.readers, options_.admins} {
    if (options_.name.empty()) options_.name = host_name();
    if (!options_.log) options_.log = [](LogLevel, std::string_view) {};
  }
  ~LoopNode() noexcept override {
    const auto stopped = stop();
    if (!stopped) options_.log(LogLevel::kError, stopped.error().within("stopping").text());
  }

  Result<void> start_loop() {
    LoopThread::Options loop{.name = "varve-node", .seams = {}, .tls = options_.tls};
    loop.tls_handshake_max = options_.tls_handshake_max;
    if (!host_.is_daemon) loop.seams.disk_threads = kEmbeddedDiskThreads;
    loop.seams.disk_threads_max = kDiskThreadsMax;
    loop.seams.reads_may_be_left = true;
    loop.seams.worker_threads = 1;
    // The node does not spin, because the replica on this machine needs the processors.
    loop.seams.longest_spin = std::chrono::nanoseconds(0);
    loop.seams.log = options_.log;
    ASSIGN_OR_RETURN(loop_, LoopThread::start(std::move(loop)));
    TRY(loop_->ask<void>([this] { return open_node(); }));
    pulse_.emplace(*loop_, [this] { note_signs(); });
    return ok();
  }

  LivenessFindings look() override {
    const bool is_silent = pulse_ && pulse_->is_silent();
    const std::scoped_lock lock(looking_);
    LivenessFindings signs = signs_;
    if (is_silent) signs.node_hang = "the event loop of the node does not run";
    return signs;
  }

  unsigned port() const override { return port_; }
  unsigned http_port() const override { return http_port_; }

  Result<std::size_t> count_journals() override {
    return loop_->ask<std::size_t>([this]() -> kj::Promise<Result<std::size_t>> {
      return Result<std::size_t>(node_.get() == nullptr ? 0 : node_->journals().size());
    });
  }

  Result<void> reload_certificates() override {
    if (!options_.tls.any())
      return fail(ErrorCode::kInvalidArgument, "the node was started without certificates");
    return loop_->ask<void>([this]() -> kj::Promise<Result<void>> {
      if (node_.get() == nullptr)
        return Result<void>(fail(ErrorCode::kClosed, "the node has stopped"));
      return loop_->tls()->reload();
    });
  }

  Result<void> set_names(const std::vector<std::string>& writers,
                         const std::vector<std::string>& readers,
                         const std::vector<std::string>& admins) override {
    if (!options_.tls.any())
      return fail(ErrorCode::kInvalidArgument, "the node was started without certificates");
    return loop_->ask<void>([&]() -> kj::Promise<Result<void>> {
      roles_ = {true, writers, readers, admins};
      if (node_.get() != nullptr) node_->review_rights();
      return ok();
    });
  }

  Result<void> stop() override {
    const std::lock_guard lock(stopping_);
    if (!stopped_) stopped_ = loop_ ? loop_->ask<void>([this] { return end_node(); }) : ok();
    return *stopped_;
  }

 private:
  // --- These functions run on the loop ---

  void note_signs() {
    LivenessFindings signs;
    if (node_.get() != nullptr && !host_.is_daemon) signs.node_addresses = node_->own_addresses();
    // A node with a journal may hold the only way to its files, so it must not be restarted.
    if (node_.get() != nullptr && node_->journals().size() == 0 && opened_ &&
        target_of_path(options_.directory).value_or(*opened_) != opened_)
      signs.node_hang = fmt::format(
          "the node has no journal, and {} was mounted or replaced after "
          "its start",
          options_.directory);
    const std::scoped_lock lock(looking_);
    signs_ = std::move(signs);
  }
  // Adds what the process knows and the node does not.
  NodeStatus completed(NodeStatus status) {
    if (host_.replica) status.replica = host_.replica();
    if (host_.dropped_log_lines != nullptr) status.dropped_log_lines = *host_.dropped_log_lines;
    return with_process_facts(std::move(status), loop_->tls());
  }
  Task<Result<void>> open_node() {
    const Seams seams = loop_->seams();
    NodeOptions options = node_options(options_, host_);
    options.rights = [this](const PeerIdentity* peer) { return roles_.of(peer); };
    options.render_status = [this](NodeStatus status) {
      return status_json(completed(std::move(status)), measure_process());
    };
    CO_ASSIGN_OR_RETURN(node_, co_await JournalNode::start(seams, std::move(options)));
    port_ = node_->port();
    opened_ = target_of_path(options_.directory);
    if (TlsNetwork* tls = loop_->tls())
      tls->own_addresses = [this] {
        return node_.get() == nullptr ? std::vector<std::string>() : node_->own_addresses();
      };
    co_return open_pages();
  }
  Result<void> open_pages() {
    if (options_.http.empty()) return ok();
    members_ = kj::heap<MemberWatch>(loop_->seams());
    PagesOptions pages{options_.http, options_.http_hosts, options_.more_metrics,
                       host_.why_restart};
    pages.hosts.push_back(host_name());
    const auto ask = [this] {
      return node_->status().then([this](NodeStatus status) {
        kj::Promise<NodeStatus> looked = members_->complete(std::move(status));
        return looked.then([this](NodeStatus all) { return completed(std::move(all)); });
      });
    };
    ASSIGN_OR_RETURN(pages_,
                     PagesThread::start(std::move(pages), loop_->mailbox(), ask, options_.log));
    http_port_ = pages_->port();
    return ok();
  }
  Task<Result<void>> end_node() {
    if (node_.get() == nullptr) co_return ok();
    pages_ = nullptr;
    members_ = nullptr;  // its requests must end on this thread
    auto stopped = co_await node_->stop();
    node_ = nullptr;
    co_return stopped;
  }

  EmbeddedNodeOptions options_;
  const NodeHost host_;
  unsigned port_ = 0;       // written before start() returns
  unsigned http_port_ = 0;  // the same

  std::mutex stopping_;                  // held by the caller who stops it
  std::optional<Result<void>> stopped_;  // under stopping_

  std::optional<LoopPulse> pulse_;  // set before start() returns
  std::mutex looking_;
  LivenessFindings signs_;  // under looking_

  // Only the loop uses these.
  std::optional<PathTarget> opened_;  // the node's directory at the start
  PeerRoles roles_;
  kj::Own<MemberWatch> members_;
  kj::Own<JournalNode> node_;
  std::unique_ptr<PagesThread> pages_;

  std::unique_ptr<LoopThread> loop_;  // destroyed first
};

}  // namespace

Result<std::unique_ptr<HostedNode>> HostedNode::start(EmbeddedNodeOptions options, NodeHost host) {
  auto node = std::make_unique<LoopNode>(std::move(options), std::move(host));
  TRY(node->start_loop());
  return node;
}

Result<std::unique_ptr<EmbeddedNode>> EmbeddedNode::start(EmbeddedNodeOptions options) {
  ASSIGN_OR_RETURN(auto node, start_node_beside(std::move(options), {}));
  return node;
}

Result<std::unique_ptr<HostedNode>> start_node_beside(EmbeddedNodeOptions options, NodeHost host) {
  TRY(check(options));
  host.version = VARVE_VERSION;
  return HostedNode::start(std::move(options), std::move(host));
}

}  // namespace varve
