// The rules that three replicas and their nodes must keep, whatever happens to them.
//
// Errors: a broken rule is thrown as a Violation.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/journal/sim_cluster.h"
#include "tests/simulation/replicas/replica_life.h"

namespace varve {

class ReplicaChecks {
 public:
  // All three outlive it.
  ReplicaChecks(SimCluster& cluster, ThreeLives& lives,
                std::map<std::string, std::uint64_t>& counts)
      : cluster_(cluster), lives_(lives), counts_(counts) {}

  void note_acknowledged(const std::string& transaction, TxId txid);
  const std::set<std::string>& acknowledged() const { return acknowledged_; }
  // The log has lost all but these transactions. Its txids and epochs will be used again.
  void go_back_to(std::set<std::string> acknowledged);
  // Asks for the latest view. The answer must not be older than any txid that was seen before.
  void read_latest(ReplicaLife& life);

  // Never two replicas hold, and no epoch has two reigns. Cheap enough for each millisecond.
  void check_roles();
  // Equal txids mean equal states. Each node has an image for the purged part of its log (R40).
  void check_copies();
  // This state has each acknowledged transaction once.
  void check_final_state(const std::vector<std::string>& entries);

 private:
  void check_state(ReplicaLife& life);
  void check_images(unsigned node);

  SimCluster& cluster_;
  ThreeLives& lives_;
  std::map<std::string, std::uint64_t>& counts_;
  std::set<std::string> acknowledged_;
  TxId newest_seen_;        // by a submitter or a reader
  std::string stale_read_;  // a promise cannot throw it
  std::set<std::string> reigns_;
  std::map<TxId, std::size_t> state_hashes_;
  std::map<std::string, TxId> hashed_at_;  // by replica
};

}  // namespace varve
