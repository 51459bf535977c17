#include "tests/simulation/cluster/cluster_damage.h"

#include <fmt/format.h>

#include <algorithm>

#include "journal/quorum/rules/commit_rule.h"

namespace varve {

bool ClusterDamage::leaves_good_majority(const Configuration& configuration,
                                         const Member& removed) const {
  Configuration left = configuration;
  std::erase_if(left.members, [&](const Member& m) { return m.disk == removed.disk; });
  const auto good_voters = std::ranges::count_if(left.members, [&](const Member& m) {
    return m.role == MemberRole::kVoter && good(node_of(m));
  });
  return static_cast<std::size_t>(good_voters) >= majority_of(left);
}

bool ClusterDamage::is_whole(ClusterNode& node) {
  if (emptied(node.name())) return false;
  JournalCopy* copy = node.copy();
  if (copy == nullptr || copy->failure()) return false;
  if (!copy->log()->tail_certain() || !copy->log()->damaged().empty()) return false;
  // The node may not have found the rotten sector yet.
  if (const auto rotten = rotten_.find(node.name()); rotten != rotten_.end()) {
    if (rotten->second.still_there(
            fmt::format("{}/{}", ClusterNode::kDirectory, ClusterNode::kJournal)))
      return false;
    rotten_.erase(rotten);
  }
  return copy->log()->committed().txid >= record_.history().highest_committed();
}

bool ClusterDamage::may_impair(ClusterNode& node) {
  const std::set<std::string> voters = members_.voters();
  if (voters.size() < 3 || any()) return false;
  for (const auto& other : machines_.nodes())
    if (other.get() != &node && voters.contains(other->name()) && !is_whole(*other)) return false;
  return node.runs() || !voters.contains(node.name());
}

ClusterNode* ClusterDamage::node_to_impair() {
  const auto& nodes = machines_.nodes();
  const std::size_t first = random_.below(nodes.size());
  for (std::size_t i = 0; i < nodes.size(); ++i)
    if (ClusterNode& node = *nodes[(first + i) % nodes.size()]; may_impair(node)) return &node;
  return nullptr;
}

void ClusterDamage::rot(ClusterNode& node, const std::string& path, std::uint64_t offset) {
  record_.trace(fmt::format("a bit rots on {}: {} at {}", node.name(), path, offset));
  ++record_.count("bits rotten");
  impaired_.insert(node.name());
  if (random_.percent(70)) {
    node.kill();
    machines_.restart_later(node);
  }
  // The kill may have cut short the write that would have made the file long enough.
  if (node.machine().disk().size_of(path) <= offset) return;
  // Zeros are common in a file's first sector, so a zeroed one would not be found there.
  const bool zeroed =
      offset >= 4096 && path.find("/edits_") != std::string::npos && random_.percent(30);
  if (zeroed) ++record_.count("sectors zeroed");
  rotten_.emplace(node.name(), RottenSector(node.machine().disk(), path, offset,
                                            zeroed ? Rot::kZeroed : Rot::kBit));
}

void ClusterDamage::lose_copy(const ClusterNode& node) {
  impaired_.insert(node.name());
  emptied_.insert(node.name());
}

void ClusterDamage::look_for_lost_slots() {
  const auto settled = members_.settled();
  if (!settled) return;
  for (const auto& node : machines_.nodes()) {
    if (!node->has_lost_slots() || emptied(node->name())) continue;
    if (std::ranges::none_of(settled->members,
                             [&](const Member& m) { return m.address == node->address(); }))
      continue;
    record_.trace(fmt::format("{} has lost its slots", node->name()));
    ++record_.count("slots lost");
    lose_copy(*node);
  }
}

void ClusterDamage::look_whether_whole(ClusterNode& node) {
  if (!impaired(node.name()) || !is_whole(node)) return;
  record_.trace(fmt::format("{} is whole again", node.name()));
  impaired_.erase(node.name());
}

}  // namespace varve
