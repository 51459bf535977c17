#include "tests/simulation/cluster/cluster_machines.h"

#include <fmt/format.h>

#include <algorithm>

#include "journal/admin/quorum_format.h"
#include "tests/simulation/cluster/random_cluster_options.h"

namespace varve {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

// The seed's numbers are drawn in this order.
ClusterMachines::ClusterMachines(SimWorld& world, SimRandom& random, const ClusterOptions& options,
                                 ClusterRecord& record)
    : world_(world),
      random_(random),
      record_(record),
      first_voters_(random.percent(60) ? 3 : 4 + static_cast<unsigned>(random.below(2))),
      quorum_options_(random_quorum_options(random)) {
  FaultCounts& disk_faults = record_.report().disk_faults;
  for (unsigned i = 1; i <= kNodes; ++i)
    nodes_.push_back(std::make_unique<ClusterNode>(
        world_, fmt::format("n{}", i), random_node_options(random_, quorum_options_), disk_faults,
        [this, i](std::string_view line) { record_.trace(fmt::format("n{}{}", i, line)); }));
  for (const auto& node : nodes_) {
    node->machine().disk().set_latency(random_node_latency(random_));
    node->machine().disk().set_sync_is_noop(options.sync_is_noop);
  }
  stranger_ =
      std::make_unique<ClusterNode>(world_, "x1", random_node_options(random_, quorum_options_),
                                    disk_faults, [](std::string_view) {});
  for (unsigned i = 1; i <= kRms; ++i) {
    RmMachine rm;
    rm.name = fmt::format("rm{}", i);
    world_.add_machine(rm.name);
    rms_.push_back(kj::mv(rm));
  }
  SimLink link;
  link.delay = {microseconds(20), microseconds(100 + random_.below(3000))};
  link.split_percent = static_cast<unsigned>(random_.below(3) * 20);
  world_.network().set_link(link);
}

ClusterMachines::~ClusterMachines() noexcept {
  for (RmMachine& rm : rms_) rm.process = nullptr;
  for (const auto& node : nodes_) node->clear_away();
  stranger_->clear_away();
}

std::vector<std::string> ClusterMachines::first_voters() const {
  std::vector<std::string> names;
  for (unsigned i = 0; i < first_voters_; ++i) names.push_back(nodes_[i]->name());
  return names;
}

std::vector<std::string> ClusterMachines::first_addresses() const {
  std::vector<std::string> addresses;
  for (unsigned i = 0; i < first_voters_; ++i) addresses.push_back(nodes_[i]->address());
  return addresses;
}

void ClusterMachines::format_journal(std::vector<std::string> addresses) {
  JournalUrl url;
  url.kind = JournalUrl::Kind::kQuorum;
  url.name = ClusterNode::kJournal;
  url.hosts = std::move(addresses);
  auto formatted =
      world_.wait(format_quorum(world_.machine(rms_[0].name).seams(), url, {}, seconds(5)));
  record_.history().demand(8, formatted.has_value(), [&] { return formatted.error().text(); });
}

void ClusterMachines::found() {
  for (const auto& node : nodes_) node->start();
  stranger_->start();
  world_.run_for(milliseconds(200));
  format_journal(first_addresses());
  format_journal({stranger_->address()});
  for (RmMachine& rm : rms_) {
    SimDisk& disk = world_.machine(rm.name).disk();
    auto made = world_.wait(disk.create_directory(ClusterRm::kDirectory));
    record_.history().demand(8, made.has_value(), [&] { return made.error().text(); });
    start(rm);
  }
  rms_[0].process->stand();
}

// A resource manager that has noted the members finds them from any old address.
void ClusterMachines::start(RmMachine& rm) {
  const SimDisk& disk = world_.machine(rm.name).disk();
  std::vector<std::string> addresses = first_addresses();
  const bool noted = std::ranges::count(disk.list(ClusterRm::kDirectory), "members") > 0;
  if (noted && random_.percent(50)) {
    addresses = {random_node().address()};
    ++record_.count("resource managers started with one address of old");
  }
  if (noted && random_.percent(30)) {
    addresses.insert(addresses.begin(), stranger_->address());
    ++record_.count("resource managers started with an address of another journal");
  }
  rm.process = kj::heap<ClusterRm>(world_, world_.machine(rm.name), rm.name, std::move(addresses),
                                   quorum_options_, record_.history(), rm_counts_);
  rm.process->follow();
}

ClusterRm* ClusterMachines::reigning() {
  ClusterRm* found = nullptr;
  for (RmMachine& rm : rms_) {
    if (!rm.reigns()) continue;
    if (found == nullptr || rm.process->quorum()->epoch() > found->quorum()->epoch())
      found = rm.process.get();
  }
  return found;
}

void ClusterMachines::restart_later(ClusterNode& node) {
  const std::uint64_t longest = faults_over_ ? 100 : random_.percent(80) ? 3000 : 20000;
  node.down_until = world_.clock().now() + milliseconds(random_.below(longest));
}

void ClusterMachines::revive_nodes() {
  const auto now = world_.clock().now();
  for (const auto& node : nodes_) {
    if (node->went_off()) {
      record_.trace(fmt::format("{} lost its power by itself", node->name()));
      ++record_.count("power losses");
      node->clear_away();
      restart_later(*node);
    }
    if (node->start_error()) {
      record_.trace(
          fmt::format("{} does not start: {}", node->name(), node->start_error()->text()));
      ++record_.count("starts that failed");
      node->clear_away();
      node->down_until = now + milliseconds(faults_over_ ? 100 : 1000 + random_.below(9000));
      node->kill();
    }
    if (node->runs() || node->starting() || now < node->down_until) continue;
    if (node->machine().is_off()) node->power_on(random_);
    record_.trace(fmt::format("{} starts", node->name()));
    node->start();
  }
}

void ClusterMachines::revive() {
  revive_nodes();
  for (RmMachine& rm : rms_) {
    if (rm.runs() || world_.clock().now() < rm.down_until) continue;
    start(rm);
    rm.process->stand();
  }
  const bool anybody = std::ranges::any_of(rms_, [](const RmMachine& rm) {
    return rm.runs() && (rm.process->reigns() || rm.process->standing());
  });
  if (!anybody && rms_[0].runs()) rms_[0].process->stand();
}

void ClusterMachines::mend_everything() {
  faults_over_ = true;
  world_.network().heal_all();
  SimLink link;
  link.delay = {microseconds(20), microseconds(200)};
  world_.network().set_link(link);
  for (const auto& node : nodes_) {
    node->mend_machine();
    for (const auto& other : nodes_)
      if (node != other) world_.network().set_link(node->name(), other->name(), link);
    for (const RmMachine& rm : rms_) {
      world_.network().set_link(node->name(), rm.name, link);
      world_.network().set_link(rm.name, node->name(), link);
    }
  }
  for (RmMachine& rm : rms_) rm.down_until = std::chrono::nanoseconds(0);
}

void ClusterMachines::collect_counts() {
  record_.count("changes of writer") += rm_counts_.reigns;
  record_.count("changes of writer under load") += rm_counts_.reigns_under_load;
  record_.count("failed candidacies") += rm_counts_.failed_candidacies;
  record_.count("candidacies refused for a living writer") +=
      rm_counts_.refused_for_a_living_writer;
  record_.count("looks at holds") += record_.history().holds().looks();
  record_.count("members changed") += rm_counts_.members_changed;
  record_.count("changes of members refused") += rm_counts_.changes_refused;
  record_.count("frames followed") += rm_counts_.frames_followed;
  record_.count("readers that went to another node") += rm_counts_.followers_moved;
  record_.count("outcomes asked") += rm_counts_.outcomes;
  record_.count("readers overtaken by a purge") += rm_counts_.overtaken_by_purge;
  record_.count("images saved") += rm_counts_.images_saved;
  record_.count("states read from images") += rm_counts_.states_from_images;
  for (RmMachine& rm : rms_) rm.process = nullptr;
  for (const auto& node : nodes_) node->collect(record_.report().counts);
}

}  // namespace varve
