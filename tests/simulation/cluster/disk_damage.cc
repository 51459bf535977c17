#include "tests/simulation/cluster/disk_damage.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "tests/simulation/cluster/cluster_work.h"
#include "tests/simulation/cluster/machine_faults.h"
#include "tests/simulation/cluster/member_changes.h"
#include "tests/simulation/cluster/network_faults.h"

namespace varve {
namespace {

using std::chrono::milliseconds;

// The file that grows; empty: there is none.
std::string newest_file(ClusterNode& node) {
  std::string newest;
  for (const std::string& path : node.files())
    if (path.find("/edits_inprogress_") != std::string::npos && path.find('.') == std::string::npos)
      newest = std::max(newest, path);
  return newest;
}

// A damaged file of these is made anew, or not read at all.
bool matters(const std::string& path) {
  return !path.ends_with("/reserve") && !path.ends_with(".tmp") && !path.ends_with("/VERSION") &&
         path.find(".damaged") == std::string::npos;
}

// Returns false when the node has no frames in a segment in progress.
bool rot_near_the_end(ClusterLife& life, ClusterNode& node) {
  const std::uint64_t used = node.copy()->log()->segment_bytes_used();
  const std::string path = newest_file(node);
  if (path.empty() || used == 0) return false;
  const std::uint64_t back = life.random.below(std::min<std::uint64_t>(used, 4096));
  life.damage.rot(node, path, 4096 + used - 1 - back);
  return true;
}

// `damaged` returns soon; of the other nodes most are killed, all but `away`.
void kill_those_with_the_newest(ClusterLife& life, ClusterNode& damaged, const ClusterNode& away) {
  if (damaged.runs()) damaged.kill();
  damaged.down_until = life.world.clock().now() + milliseconds(life.random.below(200));
  life.world.network().heal_all();
  for (const auto& other : life.machines.nodes()) {
    if (other.get() == &damaged || other.get() == &away || !other->runs() ||
        !life.random.percent(80))
      continue;
    life.trace(fmt::format("kill {}", other->name()));
    other->kill();
    life.machines.restart_later(*other);
  }
  if (life.random.percent(50)) kill_rm(life);
  elect(life);
  life.pass(milliseconds(life.random.below(3000)));
}

}  // namespace

void rot(ClusterLife& life) {
  ClusterNode* node = life.damage.node_to_impair();
  if (node == nullptr) return;
  const std::vector<std::string> files = node->files();
  if (files.empty()) return;
  const std::string newest = newest_file(*node);
  const std::string path =
      !newest.empty() && life.random.percent(50) ? newest : files[life.random.below(files.size())];
  if (matters(path))
    life.damage.rot(*node, path, life.random.below(node->machine().disk().size_of(path)));
}

void rot_of_the_newest(ClusterLife& life) {
  SimRandom& random = life.random;
  // Without this a node is damaged or away most of the time, and then no other may be damaged.
  if (random.percent(70)) {
    mend_network(life);
    life.pass(milliseconds(random.below(1500)));
  }
  const std::set<std::string> voters = life.members.voters();
  ClusterNode* node = life.damage.node_to_impair();
  if (node == nullptr || node->copy() == nullptr || !voters.contains(node->name())) return;
  ClusterNode& away = life.machines.random_node();
  if (&away != node && random.percent(60)) {
    life.trace(fmt::format("{} alone", away.name()));
    for (const RmMachine& rm : life.machines.rms()) life.world.network().cut(away.name(), rm.name);
    submit(life);
    life.pass(milliseconds(random.below(100)));
    if (life.members.voters() != voters || node->copy() == nullptr || life.damage.any()) return;
  }
  if (!rot_near_the_end(life, *node) || random.percent(50)) return;
  kill_those_with_the_newest(life, *node, away);
}

void rot_of_the_last_append(ClusterLife& life) {
  ClusterNode* node = life.damage.node_to_impair();
  if (node != nullptr && node->copy() != nullptr) rot_near_the_end(life, *node);
}

void rot_of_an_image(ClusterLife& life) {
  ClusterNode& node = life.machines.random_node();
  if (!node.rot_image(life.random)) return;
  life.trace(fmt::format("a bit rots in an image of {}", node.name()));
  ++life.count("images rotten");
}

void wipe_disk(ClusterLife& life) {
  ClusterNode& node = life.machines.random_node();
  if (!life.damage.may_impair(node) || !node.runs() || node.copy() == nullptr) return;
  life.trace(fmt::format("{}'s disk is replaced by an empty one", node.name()));
  ++life.count("disks wiped");
  life.damage.lose_copy(node);
  node.kill();
  node.wipe();
  if (life.random.percent(50)) {
    life.machines.restart_later(node);
    return;
  }
  // An operator in a hurry adds the new disk while the old one is still a member.
  node.start();
  life.pass(milliseconds(life.random.below(200)));
  make_learner(life, node);
}

}  // namespace varve
