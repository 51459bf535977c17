#include "journal/wire/state_votes.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace varve {
namespace {

// More than a node keeps images, because a mark may bring none.
constexpr std::ptrdiff_t kEarlierVotesMax = 4;

bool is_same_state(const wire::CheckedState& a, const wire::CheckedState& b) {
  return a.state == b.state || (!a.sections.empty() && a.sections == b.sections);
}

bool may_still_vote(const wire::ReplicaInfo& replica, TxId txid) {
  // One that has passed the transaction and is not busy with it has begun behind it.
  return replica.role != wire::ReplicaRole::kUnfit && replica.checked.txid < txid &&
         (replica.applied < txid || replica.checked.pending == txid);
}

}  // namespace

bool all_have_voted(TxId txid, const std::vector<wire::ReplicaInfo>& all) {
  return std::ranges::none_of(all, [txid](const auto& one) { return may_still_vote(one, txid); });
}

bool is_undecided(TxId txid, const std::vector<wire::ReplicaInfo>& all) {
  std::size_t missing = 0;
  bool is_reached = false;
  bool is_compared = false;
  for (const wire::ReplicaInfo& replica : all) {
    missing += may_still_vote(replica, txid) ? 1 : 0;
    is_reached = is_reached || replica.applied >= txid;
    is_compared = is_compared || replica.checked.txid == txid || replica.checked.pending == txid;
  }
  // Replicas vote only at a checkpoint record. The leader may make an image at any txid.
  if (missing == 0 || (is_reached && !is_compared)) return false;
  return std::ranges::none_of(all, [&](const wire::ReplicaInfo& replica) {
    if (replica.checked.txid != txid) return false;
    const StateVotes votes = count_votes(txid, replica.checked.state, all);
    return votes.same > votes.other + missing;
  });
}

StateVotes count_votes(TxId txid, const Digest& state, const std::vector<wire::ReplicaInfo>& all,
                       std::vector<std::uint64_t> sections) {
  std::vector<const wire::CheckedState*> said;
  for (const wire::ReplicaInfo& replica : all) {
    if (replica.checked.txid != txid) continue;
    said.push_back(&replica.checked);
    if (sections.empty() && replica.checked.state == state) sections = replica.checked.sections;
  }
  const wire::CheckedState own{.txid = txid, .state = state, .sections = std::move(sections)};
  StateVotes votes;
  votes.same = std::erase_if(said, [&](const auto* one) { return is_same_state(*one, own); });
  for (const wire::CheckedState* one : said) {
    std::pair<std::size_t, bool> group{0, false};
    for (const wire::CheckedState* other : said)
      if (is_same_state(*one, *other)) group = {group.first + 1, group.second || other->made_anew};
    if (group > std::pair(votes.other, votes.other_made_anew))
      std::tie(votes.other, votes.other_made_anew) = group;
  }
  return votes;
}

std::vector<std::uint64_t> sections_to_tell(const std::vector<SectionDigest>& sections) {
  std::vector<std::uint64_t> digests;
  if (sections.size() > wire::kCheckedSectionsMax) return digests;
  for (const SectionDigest& section : sections) digests.push_back(section.digest);
  std::ranges::sort(digests);
  return digests;
}

bool is_outvoted(const wire::CheckedState& own, bool leads,
                 const std::vector<wire::ReplicaInfo>& others) {
  if (own.txid.value == 0) return false;
  const StateVotes votes = count_votes(own.txid, own.state, others, own.sections);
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
    vote.checked = {.txid = mark, .state = said.checked.state, .sections = said.checked.sections};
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
