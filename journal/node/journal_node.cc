#include "journal/node/journal_node.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/host_port.h"
#include "base/kj_error.h"
#include "base/known_addresses.h"
#include "base/result.h"
#include "editlog/format/control.h"
#include "journal/directory_member.h"
#include "journal/wire/address_file.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kMemberNamesInterval = std::chrono::seconds(1);

void prepare_names(KnownAddresses& known, const std::string& encoded_configuration) {
  const Result<Configuration> configuration = decode_configuration(as_bytes(encoded_configuration));
  if (!configuration) return;
  for (const Member& member : configuration->members) {
    const std::optional<HostPort> address = parse_host_port(member.address);
    if (address && !address->is_ip_address() && !address->is_loopback())
      known.prepare(address->host);
  }
}

// Resolves the host names of the other members ahead of time. A node connects to another member
// only when the node lacks data, which mostly happens after a failure. By then the name server may
// have failed too.
// Bounds:  at most one look-up per second for each name that has no address yet.
//
// Runs until the task is dropped. `journals` must outlive the task.
Task<void> keep_knowing_members(Seams seams, HostedJournals& journals) {
  KnownAddresses* known = KnownAddresses::of(seams.network);
  if (known == nullptr) co_return;
  while (true) {
    for (auto& [name, journal] : journals.all())
      prepare_names(*known, journal.copy().log()->configuration().bytes);
    co_await seams.clock.after(kMemberNamesInterval);
  }
}

}  // namespace

JournalNode::JournalNode(Seams seams, NodeOptions options, kj::Own<Directory> root,
                         kj::Own<DirectoryLock> lock)
    : seams_(seams),
      options_(std::move(options)),
      boot_(seams.random.uuid()),
      started_wall_us_(seams.clock.wall_us()),
      journals_(seams, options_, boot_, kj::mv(root), kj::mv(lock)),
      service_(seams, options_, boot_, journals_,
               [this](const std::string& journal) { return status_of(journal); }) {}

JournalNode::~JournalNode() noexcept(false) {}

Task<Result<kj::Own<JournalNode>>> JournalNode::start(Seams seams, NodeOptions options) {
  CO_ASSIGN_OR_RETURN(kj::Own<Directory> root,
                      co_await seams.disk.create_directory(options.directory));
  CO_ASSIGN_OR_RETURN(kj::Own<DirectoryLock> lock, co_await root->lock());
  auto node = kj::heap<JournalNode>(seams, std::move(options), kj::mv(root), kj::mv(lock));
  co_await recall_addresses(seams, node->options_.directory);
  CO_TRY(co_await node->journals_.open_all());
  kj::Promise<kj::Own<Listener>> listening = seams.network.listen(node->options_.listen);
  kj::Own<Listener> listener;
  std::string why;
  try {
    listener = co_await kj::mv(listening);
  } catch (const kj::Exception& exception) {
    why = cause_of(exception);
  }
  if (listener.get() == nullptr)
    co_return fail(ErrorCode::kIo, fmt::format("listening on {}: {}", node->options_.listen, why));
  // The addresses are looked up and noted for as long as the node listens.
  kj::Promise<void> noting = keep_noting_addresses(seams, node->options_.directory);
  kj::Promise<void> looking_up = keep_knowing_members(seams, node->journals_);
  node->service_.begin(listener.attach(kj::mv(noting), kj::mv(looking_up)));
  node->journals_.keep_trying();
  co_return kj::mv(node);
}

JournalCopy* JournalNode::copy(const std::string& journal) {
  HostedJournal* found = journals_.find(journal);
  return found == nullptr ? nullptr : &found->copy();
}

kj::Promise<NodeStatus> JournalNode::status() {
  DiskProbe& disk = journals_.disk();
  disk.write();
  disk.measure();
  return disk.when_done(DiskProbe::kQuickAnswer).then([this] { return status_of(""); });
}

NodeStatus JournalNode::status_of(const std::string& journal) {
  NodeStatus status;
  status.version = options_.version;
  status.name = options_.name;
  status.address = options_.listen;
  status.directory = options_.directory;
  status.started_wall_us = started_wall_us_;
  status.now_wall_us = seams_.clock.wall_us();
  status.boot = boot_;
  status.disk_reserve_bytes = options_.log.disk_reserve_bytes;
  status.connections = service_.connections();
  status.refused_connections = service_.refused_connections();
  status.draining = draining_;
  for (auto& [name, hosted] : journals_.all())
    if (journal.empty() || name == journal) status.journals.push_back(hosted.status());
  for (const auto& [name, reason] : journals_.unopened())
    if (journal.empty() || name == journal)
      status.unopened.push_back(fmt::format("{}: {}", name, reason));
  status.disk_free_bytes = journals_.disk().free_bytes();
  status.segment_bytes = options_.log.segment_bytes;
  status.disk_call_us = seams_.disk.oldest_call_age() / std::chrono::microseconds(1);
  status.disk_problem = journals_.disk().problem();
  const std::uint64_t end_s = seams_.network.certificate_end_s();
  if (end_s != 0 && end_s <= status.now_wall_us / 1'000'000)
    status.certificate_problem = "the node's certificate has expired";
  if (std::string why = seams_.network.certificate_problem(); !why.empty())
    status.certificate_problem = std::move(why);
  return status;
}

std::vector<std::string> JournalNode::own_addresses() {
  std::vector<std::string> addresses;
  for (auto& [name, hosted] : journals_.all()) {
    const wire::CopyState copy = hosted.copy().state();
    const Result<Configuration> members = decode_configuration(as_bytes(copy.configuration.bytes));
    if (!members || gone_to(*members)) continue;
    for (const Member& member : members->members)
      if (member.disk == copy.disk && !is_directory(member)) addresses.push_back(member.address);
  }
  return addresses;
}

Task<Result<void>> JournalNode::stop() {
  draining_ = true;
  service_.stop();
  co_return co_await journals_.close();
}

void JournalNode::check_invariants() {
  for (const auto& [name, hosted] : journals_.all()) hosted.copy().check_invariants();
}

}  // namespace varve
