// A candidate writes no frame while a running replica reports an applied txid above the end of the
// log (R98). The journal has lost those commits, and a new term would reuse their txids.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/result.h"
#include "journal/wire/wire.h"

namespace varve {

// The highest applied txid among the replicas' reports. A replica applies only committed
// transactions, so its report proves that all up to that txid were committed.
class ReportedCommits {
 public:
  ReportedCommits() = default;
  explicit ReportedCommits(const std::vector<wire::ReplicaInfo>& replicas) {
    const auto furthest = std::ranges::max_element(replicas, {}, &wire::ReplicaInfo::applied);
    if (furthest == replicas.end()) return;
    replica_ = furthest->name;
    txid_ = furthest->applied;
  }

  TxId txid() const { return txid_; }

  // Precondition: the journal was asked for its `end` after the reports had come.
  // Errors: kDamaged: the journal lacks some of these commits.
  Result<void> check_against(TxId end) const {
    if (end >= txid_) return ok();
    return fail(ErrorCode::kDamaged,
                fmt::format("the replica {0} has applied txid {1}, and the journal ends at txid "
                            "{2}, so it has lost commits: put them back, or restore the journal "
                            "from the state that {0} saves, or stop {0} to continue without them",
                            replica_, txid_.value, end.value));
  }

 private:
  std::string replica_;
  TxId txid_;
};

}  // namespace varve
