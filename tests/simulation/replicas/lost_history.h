// The disks of all nodes go back to a snapshot, while replicas run (protocol R39). A replica that
// leads, or answers for the latest view, must have a state of the log as it is then. Any other one
// must take up that state, or be unfit and keep its own as an image. An operator follows the
// manual.
//
// Errors: a broken rule is thrown as a Violation.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/simulation/replicas/replica_stage.h"

namespace varve {

class LostHistory {
 public:
  // Takes the snapshots. The stage outlives it.
  explicit LostHistory(const ReplicaStage& stage);
  ~LostHistory() noexcept {}
  KJ_DISALLOW_COPY(LostHistory);

  // Puts them back, unless the members have changed. On return all replicas have the log's state.
  void go_back();

 private:
  struct Shown {
    std::string how;
    std::vector<std::string> state;
  };

  void commit_what_is_lost();
  void put_snapshots_back();
  void let_anything_happen();
  void ask_for_latest(ReplicaLife& life);
  void pass_the_lost_end();
  void check_unfit(ReplicaLife& life) const;
  void repair(ReplicaLife& life, TxId newest_image) const;
  void await_equal_states();
  void check_shown_states(const std::vector<std::string>& log) const;
  // Of a reign that began after the disks went back; null: there is none.
  ReplicaLife* new_leader();

  const ReplicaStage& stage_;
  std::map<unsigned, SimDiskState> snapshots_;  // by node
  std::set<std::string> acknowledged_;          // before the snapshots
  TxId committed_;                              // by then
  TxId end_;                                    // of the longest log in them
  TxId configuration_;                          // the newest in them
  std::string lost_;                            // a transaction that is in no snapshot
  TxId lost_end_;
  std::set<std::shared_ptr<const ReignHold>> old_reigns_;
  std::set<std::shared_ptr<const ReignHold>> new_reigns_;
  std::vector<Shown> shown_;
};

}  // namespace varve
