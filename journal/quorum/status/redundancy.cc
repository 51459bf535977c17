#include "journal/quorum/status/redundancy.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>

#include "base/bytes.h"
#include "journal/quorum/rules/commit_rule.h"

namespace varve {
namespace {

using wire::ArbiterState;

constexpr const char* kStartTheOtherCopy =
    "start that node; if its disk is lost for good, see `varve recover --new-lineage`";

std::vector<Member> voters_that_are(const Redundancy& journal, bool sound) {
  std::vector<Member> voters;
  for (const Member& member : journal.configuration.members)
    if (member.role != MemberRole::kLearner && journal.is_sound(member) == sound)
      voters.push_back(member);
  return voters;
}

std::string went_on_alone(const Member& winner) {
  return fmt::format(
      "{} continued alone, and the other copy may lack acknowledged transactions: {}",
      winner.address, kStartTheOtherCopy);
}

std::string with_problem_of(const ArbiterUser& replica, const std::string& text) {
  return replica.view.problem.empty() ? text : text + ": " + replica.view.problem;
}

std::string why_no_ballot(const std::vector<ArbiterUser>& replicas) {
  for (const ArbiterUser& replica : replicas)
    if (replica.view.state != ArbiterState::kNone)
      return with_problem_of(replica, "the journal has no tie-breaker record at the arbiter yet");
  return "there is no arbiter, so each commit needs both nodes";
}

// Why this replica could not get a verdict that lets `survivor` continue alone.
std::optional<std::string> why_no_verdict(const ArbiterUser& replica, const Member& survivor,
                                          const Configuration& configuration) {
  const wire::ArbiterView& view = replica.view;
  if (finds_open_ballot(view, configuration)) return std::nullopt;
  if (view.state == ArbiterState::kNone)
    return fmt::format("{} has no arbiter in its options", replica.name);
  if (view.state == ArbiterState::kAway)
    return with_problem_of(replica, fmt::format("{} does not reach the arbiter", replica.name));
  if (view.ballot != configuration.ballot || view.state == ArbiterState::kIdle)
    return fmt::format("{} has not read the newest tie-breaker record yet", replica.name);
  if (view.state == ArbiterState::kMissing)
    return fmt::format("{} does not find the tie-breaker record at {}", replica.name, view.address);
  if (view.winner == survivor.disk) return std::nullopt;
  return fmt::format("the arbiter has decided against {}", survivor.address);
}

}  // namespace

std::optional<LoneCopy> as_lone_copy(const wire::CopyState& copy) {
  const auto configuration = decode_configuration(as_bytes(copy.configuration.bytes));
  if (!configuration || copy.holed) return std::nullopt;
  const Redundancy own{*configuration, {}, {}};
  const Member* alone = own.lone_copy();
  if (alone == nullptr || alone->disk != copy.disk) return std::nullopt;
  return LoneCopy{*alone, configuration->alone_since, copy.committed.txid};
}

void Redundancy::add(const wire::ReplicaInfo& replica) {
  if (replica.role != wire::ReplicaRole::kUnfit)
    replicas.push_back({replica.name, replica.arbiter});
}

bool Redundancy::is_sound(const Member& member) const {
  return std::ranges::find(sound, member.disk) != sound.end();
}

const Member* Redundancy::lone_copy() const {
  if (configuration.alone_since.value == 0 || voters_of(configuration) != 1) return nullptr;
  return &*std::ranges::find_if(configuration.members, [](const Member& member) {
    return member.role != MemberRole::kLearner;
  });
}

bool Redundancy::is_pair_with_arbiter() const {
  const auto has_one = [](const ArbiterUser& r) { return r.view.state != ArbiterState::kNone; };
  return voters_of(configuration) == 2 &&
         (!configuration.ballot.is_nil() || std::ranges::any_of(replicas, has_one));
}

std::optional<std::string> Redundancy::why_it_stops() const {
  const std::vector<Member> left = voters_that_are(*this, true);
  const std::size_t voters = voters_of(configuration);
  const std::size_t needed = majority_of(configuration);
  if (left.size() >= needed) return std::nullopt;
  if (const Member* alone = lone_copy())
    return fmt::format("only {} has all transactions", alone->address);
  if (voters != 2 || left.empty())
    return fmt::format("{} of {} voters would be left, and a commit needs {}", left.size(), voters,
                       needed);
  const Member& survivor = left.front();
  if (configuration.ballot.is_nil()) return why_no_ballot(replicas);
  if (!configuration.only.is_nil() && configuration.only != survivor.disk)
    return fmt::format("{} has only just come back", survivor.address);
  for (const ArbiterUser& replica : replicas)
    if (auto why = why_no_verdict(replica, survivor, configuration)) return why;
  return std::nullopt;
}

std::optional<std::string> Redundancy::why_no_voter_may_fail() const {
  if (split_brain()) return "both copies continued alone";
  const std::vector<Member> voters = voters_that_are(*this, true);
  if (voters.empty()) return "no voter answers";
  for (const Member& voter : voters) {
    Redundancy rest = *this;
    std::erase(rest.sound, voter.disk);
    if (auto why = rest.why_it_stops()) return why;
  }
  return std::nullopt;
}

std::optional<std::string> Redundancy::why_a_copy_waits() const {
  const std::vector<Member> away = voters_that_are(*this, false);
  if (sound.empty() || away.size() != 1) return std::nullopt;
  const Member& other = away.front();
  if (lone_copy() != nullptr) return went_on_alone(other);
  if (voters_of(configuration) != 2 || configuration.ballot.is_nil()) return std::nullopt;
  const auto knows_it_won = [&](const ArbiterUser& replica) {
    return replica.view.state == ArbiterState::kDecided && replica.view.winner == other.disk &&
           replica.view.ballot == configuration.ballot;
  };
  if (configuration.only == other.disk || std::ranges::any_of(replicas, knows_it_won))
    return went_on_alone(other);
  const std::optional<std::string> why =
      replicas.empty() ? "no replica has asked the arbiter" : why_it_stops();
  if (!why) return std::nullopt;
  return fmt::format("{} is unreachable and may have continued alone ({}): {}", other.address, *why,
                     kStartTheOtherCopy);
}

// In a healthy pair, at most one log says that its copy runs alone. When A has run alone, B may win
// the next ballot only after A has stored the record that makes B a voter again (R60). So if both
// logs say that their copy runs alone, either the logs have diverged, or somebody has put an
// outdated disk back.
std::optional<std::string> Redundancy::split_brain() const {
  if (alone.size() < 2) return std::nullopt;
  const auto history = [](const LoneCopy& copy) {
    return fmt::format("{} from txid {} to {}", copy.member.address, copy.since.value,
                       copy.committed.value);
  };
  return fmt::format(
      "both copies continued alone, {} and {}, and neither can catch up: stop the replicas, save "
      "both "
      "directories, and keep one as \"Both continued alone\" in operating/two-machines.md says",
      history(alone[0]), history(alone[1]));
}

const char* word_for(wire::ArbiterState state) {
  switch (state) {
    case ArbiterState::kAway:
      return "away";
    case ArbiterState::kIdle:
      return "idle";
    case ArbiterState::kOpen:
      return "open";
    case ArbiterState::kMissing:
      return "missing";
    case ArbiterState::kDecided:
      return "decided";
    case ArbiterState::kNone:
      break;
  }
  return "none";
}

bool finds_open_ballot(const wire::ArbiterView& view, const Configuration& configuration) {
  return view.state == ArbiterState::kOpen && view.ballot == configuration.ballot;
}

}  // namespace varve
