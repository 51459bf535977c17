// What replicas that have applied the same transactions say of their states, side by side. They
// should all say the same. Where they don't, the memory of a machine is damaged, or apply() depends
// on more than the transactions (protocol R42).
#pragma once

#include <cstddef>
#include <vector>

#include "fsimage/image_directory.h"
#include "journal/wire/wire.h"

namespace varve {

// What others say of the state at one transaction, against one digest.
struct StateVotes {
  std::size_t same = 0;
  std::size_t other = 0;         // the most that agree with each other on another digest
  bool other_made_anew = false;  // one of these was made anew from the log, and so is right
};
// No replica that could still say something of the state at that transaction is missing.
bool all_have_voted(TxId txid, const std::vector<wire::ReplicaInfo>& all);
// The missing votes could still decide which state is right at that transaction.
bool is_undecided(TxId txid, const std::vector<wire::ReplicaInfo>& all);
// Two programs with the same maps in another order have other digests, and the same `sections`.
// Without these, those of a replica with that digest count.
StateVotes count_votes(TxId txid, const Digest& state, const std::vector<wire::ReplicaInfo>& all,
                       std::vector<std::uint64_t> sections = {});
// For wire::CheckedState::sections.
std::vector<std::uint64_t> sections_to_tell(const std::vector<SectionDigest>& sections);

// Whether a replica that says `own` must make its state anew. `others` are without it.
bool is_outvoted(const wire::CheckedState& own, bool leads,
                 const std::vector<wire::ReplicaInfo>& others);

// A replica tells only its newest vote. This is `now`, and behind it one more entry for each vote
// in `before` that a fit replica has replaced since, at most four for each replica.
std::vector<wire::ReplicaInfo> with_earlier_votes(std::vector<wire::ReplicaInfo> now,
                                                  const std::vector<wire::ReplicaInfo>& before);

// By the votes so far, not more replicas agree with the image than with another state.
bool is_contested(const wire::HeldImage& image, const std::vector<wire::ReplicaInfo>& replicas);
// Whether an image counts for nothing: it is contested, and no vote is missing.
bool is_disputed(const wire::HeldImage& image, const std::vector<wire::ReplicaInfo>& replicas);

}  // namespace varve
