#include "journal/quorum/election/election_links.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "editlog/format/log_level.h"
#include "journal/directory_member.h"
#include "journal/member_addresses.h"
#include "journal/quorum/election/arbiter.h"
#include "journal/quorum/rules/commit_rule.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kEver = std::chrono::nanoseconds::max();

}  // namespace

ElectionLinks::ElectionLinks(Seams seams, JournalIdentity journal,
                             std::vector<std::string> addresses, ElectionCallbacks& voice,
                             std::shared_ptr<Arbiter> arbiter)
    : seams_(seams), journal_(std::move(journal)), callbacks_(voice), arbiter_(std::move(arbiter)) {
  for (const std::string& address : addresses) add_link(address);
  if (arbiter_ != nullptr) tasks_.add(pass_on_arbiter());
}

void ElectionLinks::add_link(const std::string& address) {
  const auto is_stranger = [this, address](const wire::CopyState& copy) {
    return is_another_node(members_, address, copy.disk);
  };
  // A new link asks at once how this replica is, which looks at all links.
  links_.push_back(kj::heap<ElectionLink>(
      seams_, journal_, address, callbacks_, *this, [this] { on_news(); }, is_stranger));
}

Task<void> ElectionLinks::pass_on_arbiter() {
  while (true) {
    co_await arbiter_->when_changed();
    tell();
    news_.raise();
  }
}

void ElectionLinks::tell() {
  for (auto& link : links_) link->tell();
}

void ElectionLinks::describe(wire::ReplicaInfo& self) const {
  self.reach = probes_.reach();
  self.told_us = seams_.clock.now() / std::chrono::microseconds(1);
  if (probes_.gave_way(self.epoch)) self.released = true;
  if (arbiter_ != nullptr) self.arbiter = arbiter_->view();
  Tries tried = tries();
  self.readiness.as_writer = tried.verdict;
  self.readiness.voters = std::move(tried.taking);
  if (arbiter_ != nullptr)
    self.readiness.arbiter_tried_us = arbiter_->looked_at() / std::chrono::microseconds(1);
}

WriterTry ElectionLinks::try_at(const Member& voter, const ElectionLink& link) const {
  const wire::RollCall* said = link.heard_within(kEver);
  if (said != nullptr && said->copy.disk != voter.disk)
    return {WriterTry::End::kAway, {}, voter.address + " has another disk than the member"};
  if (said != nullptr && said->copy.level < level_of(members_))
    return {WriterTry::End::kRefused,
            {},
            fmt::format("{} is too old for a log of feature version {}", voter.address,
                        level_of(members_))};
  return link.writer_try();
}

ElectionLinks::Tries ElectionLinks::tries() const {
  using AsWriter = wire::Readiness::AsWriter;
  Tries tries;
  if (members_.members.empty()) {  // no node has let this replica in
    for (const auto& link : links_)
      if (WriterTry tried = link->writer_try(); !tried.why.empty())
        tries.failed.push_back(std::move(tried));
    if (tries.failed.size() == links_.size()) tries.verdict = AsWriter::kRefused;
    return tries;
  }
  std::uint64_t taken = 0;
  std::uint64_t pending = 0;
  std::uint64_t next_bit = 1;
  for (const Member& member : members_.members) {
    if (member.role == MemberRole::kLearner) continue;
    const std::uint64_t bit = std::exchange(next_bit, next_bit << 1U);
    const auto link = std::ranges::find_if(
        links_, [&](const auto& one) { return one->address() == member.address; });
    WriterTry tried = link == links_.end() ? WriterTry() : try_at(member, **link);
    if (tried.end == WriterTry::End::kPending) {
      pending |= bit;
    } else if (tried.end == WriterTry::End::kTaken) {
      taken |= bit;
      const auto began_us = static_cast<std::uint64_t>(tried.began / std::chrono::microseconds(1));
      if ((*link)->probe().passes()) tries.taking.push_back({member.disk, began_us});
    } else {
      tries.failed.push_back(std::move(tried));
    }
  }
  const wire::ArbiterView view = arbiter_ == nullptr ? wire::ArbiterView() : arbiter_->view();
  if (could_commit_with(taken, view, members_))
    tries.verdict = AsWriter::kTaken;
  else if (!could_commit_with(taken | pending, view, members_))
    tries.verdict = AsWriter::kRefused;
  return tries;
}

// While the nodes are down, no replica is worse than another. They keep their turns for the moment
// when the nodes come back.
std::optional<Error> ElectionLinks::refusal() const {
  const Tries tried = tries();
  if (tried.verdict != wire::Readiness::AsWriter::kRefused) return std::nullopt;
  const auto hears_a_writer = [](const auto& link) {
    const wire::RollCall* said = link->heard_within(kEver);
    return said != nullptr && !said->copy.writer_alive.empty();
  };
  if (std::ranges::count(tried.failed, WriterTry::End::kRefused, &WriterTry::end) == 0 &&
      std::ranges::none_of(links_, hears_a_writer))
    return std::nullopt;
  std::string text = "no majority of the voters takes its next connection as a writer";
  for (const WriterTry& failed : tried.failed) text += "; " + failed.why;
  return Error(ErrorCode::kRefused, text);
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

// The answer follows the nodes that are connected now, so it may go back: a record that was never
// committed is gone with its node. One voter of a pair may go on without the record of a silent
// node, so a pair counts only recent answers. It prefers the copies that a candidate would count.
NewestMembers ElectionLinks::newest_members() const {
  const bool is_pair = arbiter_ != nullptr;
  NewestMembers of_all;
  NewestMembers of_certain;
  for (const auto& link : links_) {
    const wire::RollCall* said = link->heard_within(is_pair ? just_now() : kEver);
    if (said == nullptr || said->copy.holed) continue;
    (is_pair && said->copy.tail_certain ? of_certain : of_all).offer(said->copy);
  }
  return of_certain.encoded().empty() ? of_all : of_certain;
}

void ElectionLinks::on_news() {
  bool has_changed = false;
  for (const auto& link : links_) {
    const wire::RollCall* said = link->heard_within(kEver);
    if (said != nullptr && said->copy.committed.txid >= said->copy.configuration.txid)
      has_changed |= committed_.offer(said->copy);
  }
  const NewestMembers newest = newest_members();
  if (!newest.encoded().empty() && newest.encoded() != encoded_members_) {
    encoded_members_ = newest.encoded();
    const bool was_open = !gone_to(members_);
    members_ = newest.configuration();
    // No election follows, so no failed election would tell the reason.
    if (was_open && gone_to(members_))
      seams_.log(LogLevel::kWarning, objection_to_home(journal_.name, members_)->text());
    if (arbiter_ != nullptr) arbiter_->follow(members_);
    has_changed = true;
  }
  // Not here: a link may have called this.
  if (has_changed) tasks_.add(kj::evalLater([this] { follow_members(); }));
  news_.raise();
}

void ElectionLinks::follow_members() {
  std::vector<std::string> wanted = nodes();
  if (wanted.empty()) return;  // the journal has left for a directory, where nobody campaigns
  // The only node that answers may be a learner whose old log names only retired members (R78).
  for (std::string& node : nodes_of(committed_.configuration())) wanted.push_back(std::move(node));
  std::erase_if(links_,
                [&](const auto& link) { return std::ranges::count(wanted, link->address()) == 0; });
  for (const std::string& node : wanted) {
    if (find(node) == nullptr) add_link(node);
  }
}

std::optional<Error> ElectionLinks::outage() const {
  return gone_to(members_) ? objection_to_home(journal_.name, members_) : std::nullopt;
}

bool ElectionLinks::nobody_writes() const {
  if (gone_to(members_)) return false;  // the journal has left the nodes
  std::size_t silent = 0;
  for (const Member& member : members_.members) {
    if (member.role == MemberRole::kLearner) continue;
    for (const auto& link : links_) {
      const wire::RollCall* said = link->heard_within(just_now());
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
    const wire::RollCall* said = link->heard_within(just_now());
    if (said != nullptr && said->copy.disk == disk) return &said->copy;
  }
  return nullptr;
}

std::vector<std::string> ElectionLinks::members_ahead_of(TxId txid) const {
  std::vector<std::string> ahead;
  for (const auto& link : links_) {
    const wire::RollCall* said = link->heard_within(just_now());
    if (said != nullptr && said->copy.committed.txid > txid) ahead.push_back(link->address());
  }
  return ahead;
}

std::vector<std::string> ElectionLinks::nodes() const {
  return nodes_of(members_);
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
      if (!is_new && replica.is_newer_than(known->second)) known->second = replica;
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
