#include "tests/simulation/replicas/lost_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "fsimage/image_names.h"
#include "tests/simulation/violation.h"
#include "tests/support/wiped_directory.h"

namespace varve {
namespace {

constexpr const char* kOwnImages = "/rm/images";
constexpr const char* kUnloggedImages = "/rm/images/unlogged";

bool needs_the_operator(const ReplicaLife& life) {
  if (!life.runs) return true;
  const std::optional<Error> why = life.replica->core().unfit();
  return why && why->text().find("went back to an older copy") != std::string::npos;
}

}  // namespace

LostHistory::LostHistory(const ReplicaStage& stage) : stage_(stage) {
  SimCluster& cluster = stage.cluster;
  for (unsigned node = 1; node <= 3; ++node)
    if (!cluster.runs(node)) cluster.start(node);
  stage.say("snapshots of all nodes' disks");
  for (unsigned node = 1; node <= 3; ++node) {
    snapshots_.emplace(node, cluster.machine(node).disk().snapshot());
    const auto log = cluster.copy(node).log();
    committed_ = std::max(committed_, log->committed().txid);
    end_ = std::max(end_, log->end().txid);
    configuration_ = std::max(configuration_, log->configuration().txid);
  }
  acknowledged_ = stage.checks.acknowledged();
}

void LostHistory::go_back() {
  stage_.make_all_well();
  for (unsigned node = 1; node <= 3; ++node)
    if (stage_.cluster.copy(node).log()->configuration().txid > configuration_) return;
  commit_what_is_lost();
  put_snapshots_back();
  for (std::uint64_t left = stage_.random().below(12); left > 0; --left) let_anything_happen();
  pass_the_lost_end();

  for (ReplicaLife& life : stage_.lives)
    if (needs_the_operator(life)) repair(life, committed_);
  await_equal_states();
  repair(stage_.any(), TxId{0});  // this state comes from the nodes alone
  await_equal_states();

  const std::vector<std::string>& log = stage_.lives.front().replica->state();
  check_shown_states(log);
  for (NumberedCaller& caller : stage_.callers) caller.go_back_to(log);
  for (ReplicaLife& life : stage_.lives) {
    life.reads.clear();
    life.damaged = false;
  }
}

// Each node acknowledges more than its snapshot has, so the writer brings none of it back.
void LostHistory::commit_what_is_lost() {
  ReplicaLife& absent = stage_.any();
  if (&absent != stage_.leader() && stage_.random().percent(40)) stage_.kill(&absent);
  const auto applied = [this] {
    const ReplicaLife* active = stage_.leader();
    return active == nullptr ? TxId{0} : active->replica->core().applied();
  };
  do {
    lost_ = stage_.commit_one("before the disks go back");
  } while (applied() <= end_ || stage_.random().percent(40));
  stage_.await("a node does not catch up", [&] {
    lost_end_ = applied();
    const auto has_all = [this](unsigned node) {
      return stage_.cluster.copy(node).log()->committed().txid == lost_end_;
    };
    return has_all(1) && has_all(2) && has_all(3);
  });
  stage_.pass(std::chrono::milliseconds(100));
}

void LostHistory::put_snapshots_back() {
  stage_.say(fmt::format("all disks go back from txid {} to {}", lost_end_.value, end_.value));
  stage_.count("histories lost");
  for (unsigned node = 1; node <= 3; ++node) stage_.cluster.lose_power(node);
  stage_.pass(std::chrono::milliseconds(10 + stage_.random().below(2500)));
  for (ReplicaLife& life : stage_.lives) {
    life.reads.clear();
    life.damaged = true;
    old_reigns_.insert(life.replica->hold);
  }
  stage_.checks.go_back_to(acknowledged_);
  for (const auto& [node, snapshot] : snapshots_) {
    stage_.cluster.machine(node).disk().restore(snapshot);
    stage_.cluster.power_on(node);
  }
}

ReplicaLife* LostHistory::new_leader() {
  ReplicaLife* found = nullptr;
  for (ReplicaLife& life : stage_.lives) {
    const SimReplica& replica = *life.replica;
    if (!life.replica->leads() || old_reigns_.contains(replica.hold)) continue;
    found = &life;
    if (!new_reigns_.insert(replica.hold).second) continue;
    if (std::ranges::count(replica.state(), lost_) > 0)
      throw Violation{life.name() + " leads with a transaction that the log has lost"};
    shown_.push_back({life.name() + " has led", replica.state()});
  }
  return found;
}

void LostHistory::let_anything_happen() {
  ReplicaLife& life = stage_.any();
  const std::uint64_t what = stage_.random().below(10);
  if (what < 4) {
    if (life.replica->leads()) life.replica->submit_many(1 + stage_.random().below(30));
  } else if (what < 5) {
    stage_.kill(&life);
  } else if (what < 7) {
    stage_.start(life);  // an image of the lost history may forbid that
  } else if (what < 8) {
    stage_.checkpoint();
  } else if (new_leader() != nullptr && life.runs) {
    ask_for_latest(life);
  }
  for (std::uint64_t left = stage_.random().below(60); left > 0; --left) {
    stage_.pass(std::chrono::milliseconds(10));
    new_leader();
  }
}

void LostHistory::ask_for_latest(ReplicaLife& life) {
  auto note = [this, &life](const Result<TxId>& read) {
    if (read) shown_.push_back({life.name() + " has given a latest view", life.replica->state()});
  };
  life.reads.add(life.replica->core().latest(std::chrono::seconds(2)).then(std::move(note)));
}

// A standby that is ahead finds out at the latest when the log reaches it.
void LostHistory::pass_the_lost_end() {
  stage_.await("after the disks went back, no new reign comes as far as the old one", [this] {
    if (std::ranges::all_of(stage_.lives, needs_the_operator)) repair(stage_.any(), committed_);
    const ReplicaLife* active = new_leader();
    if (active == nullptr) return false;
    if (active->replica->core().applied() > lost_end_) return true;
    active->replica->submit_many(1 + stage_.random().below(30));
    return false;
  });
  stage_.await("a replica has not the log's state, and does not say so", [this] {
    const ReplicaLife* active = new_leader();
    return active != nullptr && std::ranges::all_of(stage_.lives, [&](const ReplicaLife& life) {
             return needs_the_operator(life) || life.replica->state() == active->replica->state();
           });
  });
}

void LostHistory::check_unfit(ReplicaLife& life) const {
  const TxId applied = life.replica->core().applied();
  if (applied <= committed_)
    throw Violation{
        fmt::format("{} is unfit at txid {}, which the log has kept", life.name(), applied.value)};
  const std::string image = fmt::format("{}/fsimage_{:019}", kUnloggedImages, applied.value);
  stage_.await(life.name() + " does not keep its state as an image",
               [&] { return life.replica->disk().exists(image); });
  stage_.count("unlogged states kept");
}

void LostHistory::repair(ReplicaLife& life, TxId newest_image) const {
  if (life.runs && needs_the_operator(life)) {
    check_unfit(life);
    wipe_directory(life.replica->disk(), kUnloggedImages);
  }
  stage_.kill(&life);
  stage_.say(fmt::format("{} loses its images above txid {}", life.name(), newest_image.value));
  SimDisk& disk = life.replica->disk();
  for (const std::string& name : disk.list(kOwnImages))
    if (parse_image_name(name) > newest_image)
      disk.remove_file(fmt::format("{}/{}", kOwnImages, name));
  stage_.start(life);
  if (!life.runs) throw Violation{life.name() + " does not start without its newer images"};
}

void LostHistory::await_equal_states() {
  stage_.commit_one("after the disks went back");
  stage_.await("after the repair the replicas have different states", [this] {
    const ReplicaLife* active = new_leader();
    return active != nullptr && std::ranges::all_of(stage_.lives, [&](const ReplicaLife& life) {
             return life.replica->state() == active->replica->state();
           });
  });
}

void LostHistory::check_shown_states(const std::vector<std::string>& log) const {
  if (std::ranges::count(log, lost_) > 0)
    throw Violation{"a transaction that the log has lost is in the state again"};
  for (const auto& [how, state] : shown_)
    if (std::ranges::mismatch(state, log).in1 != state.end())
      throw Violation{how + " with a state that is not the log's"};
}

}  // namespace varve
