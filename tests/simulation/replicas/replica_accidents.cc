#include "tests/simulation/replicas/replica_accidents.h"

#include "tests/simulation/replicas/lost_node_files.h"

namespace varve {

void ReplicaAccidents::step() {
  SimRandom& random = stage_.random();
  const std::uint64_t what = random.below(1000);
  if (what < 15) {
    names_.break_server();
  } else if (what < 45) {
    names_.mend_server();
  } else if (what < 49) {
    names_.go_on_without_server();
  } else if (what < 59) {
    lose_files_of_nodes(stage_);
  } else if (what < 65 && !history_) {
    // Often so little is lost that the next reign begins at the txid where a lost state ends.
    steps_until_going_back_ = random.percent(50) ? 0 : random.below(25);
    if (steps_until_going_back_ == 0) {
      stage_.make_all_well();
      stage_.commit_one("before the snapshots");
    }
    history_.emplace(stage_);
  }
  if (!history_ || steps_until_going_back_-- > 0) return;
  history_->go_back();
  history_.reset();
}

}  // namespace varve
