#include "journal/quorum/writer/quorum_members.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/check.h"
#include "journal/quorum/rules/commit_rule.h"

namespace varve {

void QuorumMembers::adopt(Configuration next) {
  configuration_ = std::move(next);
  encoded_configuration_ = encode(configuration_);
  counted_ = counted(configuration_, verdict_);
  std::vector<kj::Own<MemberReplication>> staying;
  for (auto& member : members_) {
    const auto named = std::ranges::find_if(
        configuration_.members, [&](const Member& m) { return m.disk == member->member().disk; });
    if (named == configuration_.members.end()) {
      member->set_role(MemberRole::kLearner);  // a higher promise there does not end this reign
      member->note_removal();
      tasks_.add(let_go(kj::mv(member)));
      continue;
    }
    member->set_role(named->role);
    staying.push_back(kj::mv(member));
  }
  members_ = kj::mv(staying);
  for (const Member& member : configuration_.members) {
    if (find(member.disk) != nullptr) continue;
    members_.push_back(
        kj::heap<MemberReplication>(seams_, log_, member, configuration_.txid, options_));
    members_.back()->start();
  }
}

void QuorumMembers::set_verdict(const BallotVerdict& verdict) {
  CHECK(settles(verdict, configuration_), configuration_.txid.value);
  verdict_ = verdict;
  counted_ = counted(configuration_, verdict_);
}

MemberRole QuorumMembers::counted_role(const MemberReplication& member) const {
  const auto named = std::ranges::find(counted_.members, member.member().disk, &Member::disk);
  return named == counted_.members.end() ? MemberRole::kLearner : named->role;
}

// A removed member takes part until it knows that the record of its removal is committed.
Task<void> QuorumMembers::let_go(kj::Own<MemberReplication> member) {
  const TxId record = configuration_.txid;
  const auto until = seams_.clock.now() + kFarewell;
  while (!stopped_ && seams_.clock.now() < until &&
         (log_.committed().txid < record || !member->level())) {
    member->wake();
    co_await seams_.clock.after(std::chrono::milliseconds(5));
  }
}

void QuorumMembers::stop() {
  stopped_ = true;
  tasks_.add(kj::evalLater([this] { members_.clear(); }));
}

void QuorumMembers::wake() {
  for (auto& member : members_) member->wake();
}

void QuorumMembers::send_now() {
  for (auto& member : members_) member->send_now();
}

void QuorumMembers::hurry_voters() {
  for (auto& member : members_)
    if (member->member().role != MemberRole::kLearner) member->hurry();
}

std::vector<std::string> QuorumMembers::owing(TxId txid) const {
  std::vector<std::string> addresses;
  for (const auto& member : members_)
    if (member->acknowledged().txid < txid) addresses.push_back(member->member().address);
  return addresses;
}

bool QuorumMembers::is_arriving(TxId txid) const {
  std::size_t holding = 0;
  std::size_t receiving = 0;
  for (const auto& member : members_) {
    if (counted_role(*member) == MemberRole::kLearner) continue;
    if (member->acknowledged().txid >= txid)
      ++holding;
    else if (member->is_receiving())
      ++receiving;
  }
  return receiving > 0 && holding + receiving >= majority_of(counted_);
}

TxId QuorumMembers::held_by_majority() const {
  std::vector<Acknowledgement> acknowledgements;
  for (const auto& member : members_)
    acknowledgements.push_back(
        {counted_role(*member), member->lost() ? TxId{0} : member->acknowledged().txid});
  return acknowledged_by_majority(counted_, std::move(acknowledgements));
}

std::chrono::nanoseconds QuorumMembers::of_majority(TimeOfMember time) const {
  std::vector<std::chrono::nanoseconds> heard;
  for (const auto& member : members_)
    if (counted_role(*member) != MemberRole::kLearner && !member->lost())
      heard.push_back(std::invoke(time, *member));
  const std::size_t majority = majority_of(counted_);
  if (heard.size() < majority) return std::chrono::nanoseconds(0);
  std::ranges::sort(heard, std::greater<>());
  return heard[majority - 1];
}

TxId QuorumMembers::held_by_all(TxId txid) const {
  for (const auto& member : members_) txid = std::min(txid, member->acknowledged().txid);
  return txid;
}

bool QuorumMembers::majority_is_lost() const {
  std::size_t left = 0;
  for (const auto& member : members_)
    if (counted_role(*member) != MemberRole::kLearner && !member->lost()) ++left;
  return left < majority_of(counted_);
}

QuorumMembers::Room QuorumMembers::room() const {
  Room room;
  if (std::ranges::none_of(members_, [](const auto& one) { return one->is_full(); })) return room;
  for (const auto& member : members_) {
    if (counted_role(*member) == MemberRole::kLearner || member->unreachable()) continue;
    if (member->is_full())
      room.full.push_back(member->member().address);
    else
      ++room.others;
  }
  room.lacks_majority = !room.full.empty() && room.others < majority_of(counted_);
  return room;
}

bool QuorumMembers::someone_lags() const {
  return std::ranges::any_of(
      members_, [](const auto& member) { return member->streaming() && !member->level(); });
}

std::size_t QuorumMembers::live_voters(const Configuration& configuration) const {
  std::size_t live = 0;
  for (const Member& member : configuration.members) {
    const MemberReplication* replication = find(member.disk);
    if (member.role == MemberRole::kLearner || replication == nullptr || replication->lost())
      continue;
    if (replication->streaming() && replication->certain() &&
        replication->acknowledged().txid >= log_.window().base().txid)
      ++live;
  }
  return live;
}

std::vector<const MemberReplication*> QuorumMembers::sources_for(Uuid disk) const {
  std::vector<const MemberReplication*> sources;
  for (const auto& member : members_) {
    if (member->member().disk == disk || !member->streaming()) continue;
    if (member->acknowledged().txid >= log_.window().base().txid) sources.push_back(member.get());
  }
  return sources;
}

std::optional<std::string> QuorumMembers::source_for(Uuid disk, std::uint64_t attempt) const {
  const std::vector<const MemberReplication*> sources = sources_for(disk);
  if (sources.empty()) return std::nullopt;
  return sources[attempt % sources.size()]->member().address;
}

const MemberReplication* QuorumMembers::find(Uuid disk) const {
  for (const auto& member : members_)
    if (member->member().disk == disk) return member.get();
  return nullptr;
}

std::vector<MemberView> QuorumMembers::views() const {
  std::vector<MemberView> views;
  for (const auto& member : members_)
    views.push_back({member->member(), member->acknowledged(), member->connected(),
                     member->streaming(), member->problem()});
  return views;
}

std::string QuorumMembers::problems_of_voters() const {
  std::string text;
  for (const auto& member : members_) {
    if (member->member().role == MemberRole::kLearner || member->problem().empty()) continue;
    text += text.empty() ? ": " : "; ";
    text += member->problem();
  }
  return text;
}

}  // namespace varve
