#include "journal/quorum/election_links.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "journal/directory_member.h"
#include "journal/quorum/arbiter.h"
#include "journal/quorum/commit_rule.h"

namespace varve {
namespace {

// A node says something every tenth of a second.
constexpr std::chrono::nanoseconds kJustNow = std::chrono::milliseconds(200);
constexpr std::chrono::nanoseconds kEver = std::chrono::nanoseconds::max();

// Of two things that one replica said, which one is newer. An older version tells no time.
auto age_of(const wire::ReplicaInfo& replica) {
  return std::tuple(replica.told_us, replica.epoch, replica.since_wall_us, replica.applied);
}

}  // namespace

ElectionLinks::ElectionLinks(Seams seams, JournalIdentity journal,
                             std::vector<std::string> addresses, ElectionVoice& voice,
                             std::shared_ptr<Arbiter> arbiter)
    : seams_(seams), journal_(std::move(journal)), voice_(voice), arbiter_(std::move(arbiter)) {
  for (std::string& address : addresses)
    links_.push_back(kj::heap<ElectionLink>(seams_, journal_, std::move(address), voice_,
                                            [this] { on_news(); }));
  if (arbiter_ != nullptr) tasks_.add(pass_on_arbiter());
}

Task<void> ElectionLinks::pass_on_arbiter() {
  while (true) {
    co_await arbiter_->when_news();
    tell();
    news_.raise();
  }
}

void ElectionLinks::tell() {
  for (auto& link : links_) link->tell();
}

void ElectionLinks::describe(wire::ReplicaInfo& self) const {
  self.reach = aids_.reach();
  self.told_us = seams_.clock.now() / std::chrono::microseconds(1);
  if (aids_.gave_way(self.epoch)) self.released = true;
  if (arbiter_ != nullptr) self.arbiter = arbiter_->view();
}

void ElectionLinks::report(Status& status) const {
  if (status.copies.voters > 0) return;
  TxId committed;
  for (const auto& link : links_)
    if (const wire::RollCall* said = link->heard_within(kEver))
      committed = std::max(committed, said->copy.committed.txid);
  status.copies = copies_of(members_, committed, arbiter_.get());
}

ElectionLink* ElectionLinks::find(const std::string& address) {
  for (auto& link : links_)
    if (link.get() != nullptr && link->address() == address) return link.get();
  return nullptr;
}

// A candidate would go by it. One voter of a pair may go on without the record of a silent node.
const LogConfiguration* ElectionLinks::of_best_log() const {
  const auto rank = [](const wire::CopyState& copy) {
    return std::tuple(copy.tail_certain, copy.end().epoch, copy.end().txid);
  };
  const wire::CopyState* best = nullptr;
  for (const auto& link : links_) {
    const wire::RollCall* said = link->heard_within(kJustNow);
    if (said != nullptr && !said->copy.holed && (best == nullptr || rank(said->copy) > rank(*best)))
      best = &said->copy;
  }
  return best == nullptr ? nullptr : &best->configuration;
}

void ElectionLinks::on_news() {
  const LogConfiguration* newest = nullptr;
  for (const auto& link : links_)
    if (const wire::RollCall* said = link->heard_within(kEver))
      if (!said->copy.holed && (newest == nullptr || said->copy.configuration.txid > newest->txid))
        newest = &said->copy.configuration;
  if (arbiter_ != nullptr) newest = of_best_log();
  // It may be older than the last one: a record that was never committed is gone with its node.
  if (newest != nullptr && newest->bytes != configuration_.bytes) {
    configuration_ = *newest;
    members_ = decode_configuration(as_bytes(configuration_.bytes)).value_or(Configuration());
    if (arbiter_ != nullptr) arbiter_->follow(members_);
    // Not here: a link may have called this.
    tasks_.add(kj::evalLater([this] { follow_members(); }));
  }
  news_.raise();
}

void ElectionLinks::follow_members() {
  const auto is_member = [this](const std::string& address) {
    return std::ranges::any_of(members_.members,
                               [&](const Member& member) { return member.address == address; });
  };
  std::vector<kj::Own<ElectionLink>> staying;
  for (auto& link : links_)
    if (is_member(link->address())) staying.push_back(kj::mv(link));
  for (const Member& member : members_.members) {
    const auto has = [&](const auto& link) { return link->address() == member.address; };
    if (is_directory(member) || std::ranges::any_of(staying, has)) continue;
    staying.push_back(
        kj::heap<ElectionLink>(seams_, journal_, member.address, voice_, [this] { on_news(); }));
  }
  // The journal may have left for a directory, and nobody stands there.
  if (!staying.empty()) links_ = kj::mv(staying);
}

bool ElectionLinks::nobody_writes() const {
  if (gone_to(members_)) return false;  // the journal has left the nodes
  std::size_t silent = 0;
  for (const Member& member : members_.members) {
    if (member.role == MemberRole::kLearner) continue;
    for (const auto& link : links_) {
      const wire::RollCall* said = link->heard_within(kJustNow);
      if (said != nullptr && said->copy.disk == member.disk && said->copy.writer_alive.empty()) {
        ++silent;
        break;
      }
    }
  }
  if (silent >= majority_of(members_)) return true;
  if (arbiter_ == nullptr || silent == 0 || !has_ballot(members_)) return false;
  return std::ranges::any_of(voting_disks(members_), [this](Uuid disk) {
    return said_just_now(partner_of(members_, disk).disk) == nullptr &&
           !looks_hopeless(arbiter_->view(), members_, disk);
  });
}

const wire::CopyState* ElectionLinks::said_just_now(Uuid disk) const {
  for (const auto& link : links_) {
    const wire::RollCall* said = link->heard_within(kJustNow);
    if (said != nullptr && said->copy.disk == disk) return &said->copy;
  }
  return nullptr;
}

std::vector<std::string> ElectionLinks::members_ahead_of(TxId txid) const {
  std::vector<std::string> ahead;
  for (const auto& link : links_) {
    const wire::RollCall* said = link->heard_within(kJustNow);
    if (said != nullptr && said->copy.committed.txid > txid) ahead.push_back(link->address());
  }
  return ahead;
}

Epoch ElectionLinks::promised() const {
  Epoch promised;
  for (const auto& link : links_)
    if (const wire::RollCall* said = link->heard_within(kEver))
      promised = std::max(promised, said->copy.promised);
  return promised;
}

std::vector<wire::ReplicaInfo> ElectionLinks::replicas() const {
  std::map<Uuid, wire::ReplicaInfo> newest;
  for (const auto& link : links_) {
    const wire::RollCall* said = link->heard_within(kEver);
    if (said == nullptr) continue;
    for (const wire::ReplicaInfo& replica : said->replicas) {
      const auto [known, is_new] = newest.try_emplace(replica.id, replica);
      if (is_new) continue;
      // An older node leaves the program out.
      const wire::ProgramInfo before = known->second.program;
      if (age_of(replica) > age_of(known->second)) known->second = replica;
      if (!known->second.program.is_told())
        known->second.program = before.is_told() ? before : replica.program;
    }
  }
  std::vector<wire::ReplicaInfo> all;
  for (auto& [id, replica] : newest) all.push_back(std::move(replica));
  return all;
}

std::optional<std::vector<wire::ReplicaInfo>> ElectionLinks::away() const {
  std::map<std::string, wire::ReplicaInfo> gone;
  std::size_t heard = 0;
  for (const auto& link : links_) {
    const wire::RollCall* said = link->heard_within(kEver);
    if (said == nullptr || said->replicas.empty()) continue;  // a roll call names this replica
    ++heard;
    for (const wire::ReplicaInfo& replica : said->gone)
      if (wire::ReplicaInfo& last = gone[replica.name]; replica.since_wall_us >= last.since_wall_us)
        last = replica;
  }
  // One voter of a pair may go on without the other.
  if (heard == 0 || 2 * heard < voters_of(members_)) return std::nullopt;
  for (const wire::ReplicaInfo& replica : replicas()) gone.erase(replica.name);
  std::vector<wire::ReplicaInfo> all;
  for (auto& [name, replica] : gone) all.push_back(std::move(replica));
  return all;
}

}  // namespace varve
