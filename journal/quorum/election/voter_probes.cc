#include "journal/quorum/election/voter_probes.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "base/check.h"
#include "journal/lease_setting.h"
#include "journal/quorum/election/arbiter.h"
#include "journal/quorum/election/election_links.h"
#include "journal/quorum/rules/commit_rule.h"

namespace varve {
namespace {

// A commit counts as taking at least this long, however short the round trip, because it needs a
// sync too.
constexpr std::chrono::nanoseconds kQuickestCommit = std::chrono::milliseconds(1);
constexpr std::chrono::nanoseconds kRoundTripMax = std::chrono::milliseconds(300);
// A node counts as silent when its report is this late.
constexpr std::chrono::nanoseconds kReportIsLate = std::chrono::milliseconds(150);
// A leader pauses its heartbeats when its probes have failed for kProbesAreLost. If no standby
// takes over, the leader waits kBetweenSilences before the next pause.
constexpr std::chrono::seconds kProbesAreLost{3};
constexpr std::chrono::minutes kBetweenSilences{2};
// The factors of is_far_quicker(), for the usual and for the worst round trip.
constexpr int kFarSlower = 100;
constexpr int kFarSlowerAtWorst = 10;

bool is_majority(std::uint64_t voters, const Configuration& configuration) {
  return static_cast<std::size_t>(std::popcount(voters)) >= majority_of(configuration);
}

// The time within which the quickest `majority` voters have answered. Never 0, which means unknown.
std::chrono::microseconds time_of(std::size_t majority, std::vector<std::chrono::nanoseconds> all) {
  CHECK(majority >= 1 && majority <= all.size(), majority, all.size());
  std::ranges::sort(all);
  return std::max(std::chrono::ceil<std::chrono::microseconds>(all[majority - 1]),
                  std::chrono::microseconds(1));
}

}  // namespace

bool could_commit_with(std::uint64_t voters, const wire::ArbiterView& arbiter,
                       const Configuration& configuration) {
  if (is_majority(voters, configuration)) return true;
  if (!has_ballot(configuration) || voters == 0) return false;
  return looks_winnable(arbiter, configuration, voting_disks(configuration)[voters == 1 ? 0 : 1]);
}

bool reaches_majority(const wire::Reach& reach, const wire::ArbiterView& arbiter,
                      const Configuration& configuration) {
  return reach.usual.count() == 0 || could_commit_with(reach.voters, arbiter, configuration);
}

bool is_far_quicker(const wire::Reach& reach, std::chrono::nanoseconds time) {
  const auto usual = std::max<std::chrono::nanoseconds>(reach.usual, kQuickestCommit);
  return reach.usual.count() > 0 && kFarSlower * usual <= time &&
         kFarSlowerAtWorst * reach.worst <= time;
}

std::chrono::nanoseconds bounded_round_trip(const wire::Reach& reach) {
  if (reach.usual == wire::Reach::kNever) return std::chrono::nanoseconds(0);
  return std::min<std::chrono::nanoseconds>(reach.usual, kRoundTripMax);
}

std::vector<VoterProbes::Voter> VoterProbes::voters() const {
  std::vector<Voter> voters;
  std::uint64_t bit = 1;
  for (const Member& member : links_.configuration().members) {
    if (member.role == MemberRole::kLearner) continue;
    if (ElectionLink* link = links_.find(member.address))
      voters.push_back({bit, &member, &link->probe()});
    bit <<= 1;
  }
  return voters;
}

std::vector<wire::ReplicaInfo> VoterProbes::replicas() const {
  return links_.replicas();
}

const std::shared_ptr<Arbiter>& VoterProbes::arbiter() const {
  return links_.arbiter();
}

wire::ArbiterView VoterProbes::arbiter_view() const {
  return arbiter() == nullptr ? wire::ArbiterView() : arbiter()->view();
}

std::vector<wire::ReplicaInfo> VoterProbes::standbys() const {
  std::vector<wire::ReplicaInfo> standbys = links_.replicas();
  std::erase_if(standbys, [this](const wire::ReplicaInfo& replica) {
    return replica.role != wire::ReplicaRole::kStandby ||
           !is_majority(replica.reach.voters, links_.configuration());
  });
  return standbys;
}

wire::Reach VoterProbes::reach() const {
  std::vector<std::chrono::nanoseconds> usual;
  std::vector<std::chrono::nanoseconds> worst;
  std::uint64_t reached = 0;
  for (const Voter& voter : voters()) {
    usual.push_back(voter.probe->usual());
    worst.push_back(voter.probe->worst());
    if (voter.probe->passes()) reached |= voter.bit;
  }
  const std::size_t majority = majority_of(links_.configuration());
  if (usual.size() < majority) return {};
  return {time_of(majority, std::move(usual)), time_of(majority, std::move(worst)), reached};
}

kj::Own<NodeConnection> VoterProbes::take_connection(const std::string& address) {
  ElectionLink* link = links_.find(address);
  return link == nullptr ? kj::Own<NodeConnection>() : link->probe().take_connection();
}

bool VoterProbes::avoids(const std::string& address) const {
  ElectionLink* link = links_.find(address);
  return link != nullptr && !link->probe().passes() &&
         could_commit_with(reach().voters, arbiter_view(), links_.configuration());
}

bool VoterProbes::is_silent(const std::string& address) const {
  ElectionLink* link = links_.find(address);
  return link != nullptr &&
         (!link->probe().passes() ||
          link->heard_within(report_interval(links_.lease()) + kReportIsLate) == nullptr);
}

bool VoterProbes::is_slow(const std::string& address) const {
  ElectionLink* link = links_.find(address);
  return link != nullptr &&
         link->probe().usual() > kFarSlower * kQuickestCommit + 3 * reach().usual;
}

bool VoterProbes::is_cut_off(const std::vector<std::string>& owing) {
  if (!replaceable_) return false;
  // A voter that answers its probes and still has not acknowledged the frame has a slow disk. That
  // disk would delay any other writer too. So a standby is a better writer only if it reaches a
  // majority without the voters that have slow disks.
  std::uint64_t slow_disks = 0;
  for (const Voter& voter : voters()) {
    if (std::ranges::count(owing, voter.member->address) == 0) continue;
    voter.probe->hurry();
    if (voter.probe->passes()) slow_disks |= voter.bit;
  }
  if (!reaches_majority(reach(), arbiter_view(), links_.configuration())) return true;
  return std::ranges::any_of(standbys(), [&](const wire::ReplicaInfo& standby) {
    return is_majority(standby.reach.voters & ~slow_disks, links_.configuration());
  });
}

// The writer pauses its heartbeats only if a standby could take over. A network that drops the
// writer's probes may also drop the standbys' reports, so had_standby_ keeps what the last reports
// said. The pause ends after a fixed time, because all hosts may have the same network fault, and
// then no standby could lead.
bool VoterProbes::must_let_standby_try(Epoch epoch, bool is_heard) {
  const std::chrono::nanoseconds now = clock_.now();
  const bool passes = reaches_majority(reach(), arbiter_view(), links_.configuration());
  const auto follows = [](const auto& one) { return one.role != wire::ReplicaRole::kActive; };
  if (std::ranges::any_of(links_.replicas(), follows)) had_standby_ = !standbys().empty();
  if (std::exchange(probed_, epoch) != epoch || passes || !replaceable_) {
    silent_from_ = now + kProbesAreLost;
    silent_until_ = {};
    return false;
  }
  CHECK(silent_until_ < silent_from_, silent_until_.count(), silent_from_.count());
  if (now < silent_until_) return true;
  if (!is_heard || !had_standby_) silent_from_ = std::max(silent_from_, now + kProbesAreLost);
  if (now < silent_from_) return false;
  silent_until_ = now + lease_of(links_.configuration()) + kProbesAreLost;
  silent_from_ = silent_until_ + kBetweenSilences;
  return true;
}

// Returns an error if a voter has promised a higher epoch, which ends the term (R14). A writer
// usually learns that from a refused heartbeat. But a writer that is cut off sends no heartbeats,
// so this function reads the voters' reports.
std::optional<Error> VoterProbes::fence_above(Epoch epoch) const {
  for (const Voter& voter : voters()) {
    const wire::RollCall* said =
        links_.find(voter.member->address)->heard_within(std::chrono::nanoseconds::max());
    if (said == nullptr || said->copy.disk != voter.member->disk) continue;
    if (said->copy.promised > epoch)
      return Error(ErrorCode::kFenced,
                   fmt::format("the term of epoch {} is over: {} has promised epoch {}",
                               epoch.value, voter.member->address, said->copy.promised.value));
  }
  // A writer without a majority may hear nothing from the voters that have promised. So that writer
  // also believes another replica which reports that it leads in a higher epoch.
  if (reaches_majority(reach(), arbiter_view(), links_.configuration())) return std::nullopt;
  for (const wire::ReplicaInfo& other : links_.replicas())
    if (other.role == wire::ReplicaRole::kActive && other.epoch > epoch)
      return Error(ErrorCode::kFenced,
                   fmt::format("the term of epoch {} is over: {} leads, with epoch {}", epoch.value,
                               other.name, other.epoch.value));
  return std::nullopt;
}

std::optional<Error> VoterProbes::reason_to_give_way(Epoch epoch,
                                                     std::chrono::nanoseconds usual_wait) {
  if (auto fenced = fence_above(epoch)) return fenced;
  const Configuration& configuration = links_.configuration();
  const std::chrono::nanoseconds round_trip = reach().usual;
  if (std::exchange(watched_, epoch) != epoch || round_trip < kFarSlower * kQuickestCommit)
    quick_at_ = clock_.now();
  if (clock_.now() - quick_at_ < lease_of(configuration) || !replaceable_) return std::nullopt;
  for (const wire::ReplicaInfo& standby : standbys()) {
    if (!is_far_quicker(standby.reach, std::min(round_trip, usual_wait))) continue;
    gave_way_ = epoch;
    return Error(
        ErrorCode::kIo,
        fmt::format("a commit takes {} ms here, and {} reaches a majority in {:.1f} ms: "
                    "check the network of this machine",
                    usual_wait / std::chrono::milliseconds(1), standby.name,
                    std::chrono::duration<double, std::milli>(standby.reach.usual).count()));
  }
  return std::nullopt;
}

// A writer steps down for full disks at most once a minute. Otherwise the lead could bounce between
// two replicas, if the new leader also depends on a voter with a full disk.
std::optional<Error> VoterProbes::reason_to_give_way_for_room(
    Epoch epoch, const std::vector<std::string>& full) {
  const auto since = std::exchange(others_have_room_since_, std::nullopt).value_or(clock_.now());
  if (full.empty() || !replaceable_ || clock_.now() < keeps_lead_until_) return std::nullopt;
  std::uint64_t with_room = 0;
  for (const Voter& voter : voters())
    if (std::ranges::count(full, voter.member->address) == 0) with_room |= voter.bit;
  for (const wire::ReplicaInfo& standby : standbys()) {
    if (!is_majority(standby.reach.voters & with_room, links_.configuration())) continue;
    if (clock_.now() - since < 2 * lease_of(links_.configuration())) {
      others_have_room_since_ = since;
      break;
    }
    gave_way_ = epoch;
    keeps_lead_until_ = clock_.now() + std::chrono::minutes(1);
    return Error(ErrorCode::kIo,
                 fmt::format("the disk is full at {}, and {} reaches a majority without it",
                             full.front(), standby.name));
  }
  return std::nullopt;
}

}  // namespace varve
