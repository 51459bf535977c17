// When a frame is committed: protocol R18. Pure functions.
#pragma once

#include <cstdint>
#include <vector>

#include "editlog/format/control.h"
#include "varve/types.h"

namespace varve {

std::size_t voters_of(const Configuration& configuration);
// How many voters are a majority of this configuration.
std::size_t majority_of(const Configuration& configuration);

struct Acknowledgement {
  MemberRole role = MemberRole::kVoter;
  TxId txid;  // the highest that this member has proved in this reign; 0: none
};

// The highest txid that a majority of the voters has acknowledged; 0: none. One entry for each
// member.
TxId acknowledged_by_majority(const Configuration& configuration,
                              std::vector<Acknowledgement> acknowledgements);

}  // namespace varve
