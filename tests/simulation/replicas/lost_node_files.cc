#include "tests/simulation/replicas/lost_node_files.h"

#include <fmt/format.h>

#include <chrono>
#include <map>

#include "tests/simulation/lost_files.h"
#include "tests/simulation/violation.h"

namespace varve {
namespace {

SimDiskState take_files_of(const ReplicaStage& stage, unsigned node) {
  const bool deleted = stage.random().percent(50);
  stage.say(fmt::format("the files of n{} are {}", node, deleted ? "deleted" : "moved"));
  SimDisk& disk = stage.cluster.machine(node).disk();
  disk.settle();
  SimDiskState before = disk.snapshot();
  LostFiles(disk).take(fmt::format("/journal/{}", SimCluster::kJournal), "",
                       deleted ? LostFiles::How::kDeleted : LostFiles::How::kMoved);
  return before;
}

void bring_files_back(const ReplicaStage& stage, unsigned node, const SimDiskState& before) {
  SimCluster& cluster = stage.cluster;
  const TxId stored = cluster.copy(node).log()->end().txid;
  if (!reasons_not_ready(stage.world().wait(cluster.node(node).status())).empty())
    stage.count("nodes that miss their files");
  stage.say(fmt::format("n{} has its files again", node));
  cluster.lose_power(node);
  cluster.machine(node).disk().restore(before);
  cluster.power_on(node);
  const TxId found = cluster.copy(node).log()->end().txid;
  if (found < stored)
    throw Violation{fmt::format("n{} has stored txid {} in a lost file, and a restart finds {}",
                                node, stored.value, found.value)};
}

}  // namespace

void lose_files_of_nodes(const ReplicaStage& stage) {
  std::map<unsigned, SimDiskState> before;
  for (unsigned node = 1; node <= 3; ++node)
    if (stage.cluster.runs(node) && stage.random().percent(60))
      before.emplace(node, take_files_of(stage, node));
  for (int round = 0; round < 4; ++round) {
    stage.work();
    if (stage.random().percent(10)) stage.kill(stage.leader());
    stage.pass(std::chrono::microseconds(stage.random().below(100'000)));
  }
  for (const auto& [node, disk] : before) bring_files_back(stage, node, disk);
}

}  // namespace varve
