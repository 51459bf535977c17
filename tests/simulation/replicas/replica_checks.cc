#include "tests/simulation/replicas/replica_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "fsimage/image_names.h"
#include "tests/simulation/violation.h"

namespace varve {

void ReplicaChecks::note_acknowledged(const std::string& transaction, TxId txid) {
  acknowledged_.insert(transaction);
  newest_seen_ = std::max(newest_seen_, txid);
}

void ReplicaChecks::go_back_to(std::set<std::string> acknowledged) {
  acknowledged_ = std::move(acknowledged);
  newest_seen_ = TxId{0};
  reigns_.clear();
  state_hashes_.clear();
  hashed_at_.clear();
}

void ReplicaChecks::read_latest(ReplicaLife& life) {
  if (!life.is_awake()) return;
  auto judge = [this, &life, least = newest_seen_](const Result<TxId>& read) {
    if (!read) return;
    ++counts_["latest views"];
    if (*read < least)
      stale_read_ = fmt::format("the latest view of {} has txid {}, and {} was seen before",
                                life.name(), read->value, least.value);
    newest_seen_ = std::max(newest_seen_, *read);
  };
  life.reads.add(life.replica->core().latest(std::chrono::seconds(2)).then(std::move(judge)));
}

void ReplicaChecks::check_roles() {
  int holding = 0;
  for (const ReplicaLife& life : lives_) {
    const auto& hold = life.replica->hold;
    holding += hold != nullptr && hold->holds(life.machine->clock().since_boot());
    if (life.replica->is_in_standby() && life.replica->leads())
      throw Violation{life.name() + " leads, and its standby() has not returned"};
    for (const std::string& role : std::exchange(life.replica->roles, {})) {
      if (!role.starts_with("active ")) continue;
      ++counts_["reigns"];
      if (!reigns_.insert(role).second) throw Violation{role + " was begun twice"};
    }
  }
  if (holding > 1) throw Violation{"two replicas hold"};
  if (!stale_read_.empty()) throw Violation{stale_read_};
}

void ReplicaChecks::check_copies() {
  for (ReplicaLife& life : lives_)
    if (life.runs && !life.damaged) check_state(life);
  for (unsigned node = 1; node <= 3; ++node)
    if (cluster_.runs(node)) check_images(node);
}

void ReplicaChecks::check_state(ReplicaLife& life) {
  bool is_loaded = false;
  const auto not_awaited = life.replica->core().inspect([&] { is_loaded = true; });
  const TxId txid = life.replica->core().applied();
  if (!is_loaded || std::exchange(hashed_at_[life.name()], txid) == txid) return;
  std::size_t hash = 0;
  for (const std::string& entry : life.replica->state())
    hash = 31 * hash + std::hash<std::string>()(entry);
  const auto [known, is_new] = state_hashes_.emplace(txid, hash);
  if (!is_new) ++counts_["states compared at one txid"];
  if (known->second != hash)
    throw Violation{fmt::format("{} has another state at txid {} than a replica had there before",
                                life.name(), txid.value)};
}

void ReplicaChecks::check_images(unsigned node) {
  const auto log = cluster_.copy(node).log();
  const TxId start = log->start().position.txid;
  if (start.value == 0 || log->end().txid == start) return;
  ++counts_["purged logs checked for an image"];
  const std::string folder = fmt::format("/journal/{}/images", SimCluster::kJournal);
  for (const std::string& name : cluster_.machine(node).disk().list(folder))
    if (parse_image_name(name) >= start) return;
  throw Violation{fmt::format("the log of n{} begins behind txid {}, and no image reaches there",
                              node, start.value)};
}

void ReplicaChecks::check_final_state(const std::vector<std::string>& entries) {
  const std::set<std::string> known(entries.begin(), entries.end());
  if (known.size() != entries.size()) throw Violation{"a transaction took effect twice"};
  for (const std::string& text : acknowledged_)
    if (!known.contains(text))
      throw Violation{fmt::format("\"{}\" was acknowledged and is lost", text)};
  counts_["transactions acknowledged"] += acknowledged_.size();
}

}  // namespace varve
