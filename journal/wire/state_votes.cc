#include "journal/wire/state_votes.h"

#include <algorithm>
#include <map>
#include <utility>

namespace varve {
namespace {

// More than a node keeps images, because a mark may bring none.
constexpr std::ptrdiff_t kEarlierVotesMax = 4;

}  // namespace

bool all_have_voted(TxId txid, const std::vector<wire::ReplicaInfo>& all) {
  return std::ranges::all_of(all, [txid](const wire::ReplicaInfo& replica) {
    // One that has passed the transaction and is not busy with it has begun behind it.
    return replica.role == wire::ReplicaRole::kUnfit || replica.checked.txid >= txid ||
           (replica.applied >= txid && replica.checked.pending != txid);
  });
}

StateVotes count_votes(TxId txid, const Digest& state, const std::vector<wire::ReplicaInfo>& all) {
  StateVotes votes;
  std::map<std::pair<std::uint64_t, std::uint64_t>, StateVotes> others;
  for (const wire::ReplicaInfo& replica : all) {
    const wire::CheckedState& said = replica.checked;
    if (said.txid != txid) continue;
    if (said.state == state) {
      ++votes.same;
      continue;
    }
    StateVotes& group = others[{said.state.high, said.state.low}];
    ++group.other;
    group.other_made_anew |= said.made_anew;
  }
  for (const auto& [digest, group] : others)
    if (std::pair(group.other, group.other_made_anew) >
        std::pair(votes.other, votes.other_made_anew)) {
      votes.other = group.other;
      votes.other_made_anew = group.other_made_anew;
    }
  return votes;
}

bool is_outvoted(const wire::CheckedState& own, bool leads,
                 const std::vector<wire::ReplicaInfo>& others) {
  if (own.txid.value == 0) return false;
  const StateVotes votes = count_votes(own.txid, own.state, others);
  const std::size_t same = votes.same + 1;
  if (votes.other != same) return votes.other > same;
  // Two that contradict each other: the state that was made anew is right. Else the standby makes
  // its own anew, so that somebody goes on.
  if (own.made_anew != votes.other_made_anew) return votes.other_made_anew;
  return !leads;
}

std::vector<wire::ReplicaInfo> with_earlier_votes(std::vector<wire::ReplicaInfo> now,
                                                  const std::vector<wire::ReplicaInfo>& before) {
  for (const wire::ReplicaInfo& said : before) {
    const auto newest = std::ranges::find(now, said.id, &wire::ReplicaInfo::id);
    if (newest == now.end() || newest->role == wire::ReplicaRole::kUnfit) continue;
    const TxId mark = said.checked.txid;
    const bool is_replaced = mark.value > 0 && mark < newest->checked.txid;
    if (!is_replaced || std::ranges::count(now, said.id, &wire::ReplicaInfo::id) > kEarlierVotesMax)
      continue;
    wire::ReplicaInfo vote;
    vote.id = said.id;
    vote.role = wire::ReplicaRole::kUnfit;  // so nobody waits for a later vote of this entry
    vote.checked = {.txid = mark, .state = said.checked.state};
    now.push_back(std::move(vote));
  }
  return now;
}

bool is_contested(const wire::HeldImage& image, const std::vector<wire::ReplicaInfo>& replicas) {
  if (image.state == Digest{}) return false;
  const StateVotes votes = count_votes(image.position.txid, image.state, replicas);
  return votes.other > 0 && votes.other >= votes.same;
}

bool is_disputed(const wire::HeldImage& image, const std::vector<wire::ReplicaInfo>& replicas) {
  return is_contested(image, replicas) && all_have_voted(image.position.txid, replicas);
}

}  // namespace varve
