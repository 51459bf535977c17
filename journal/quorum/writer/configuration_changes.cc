#include "journal/quorum/writer/configuration_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/digest.h"
#include "base/result.h"
#include "editlog/format/log_level.h"
#include "editlog/format/txid_limit.h"
#include "journal/directory_member.h"
#include "journal/lease_setting.h"
#include "journal/quorum/rules/commit_rule.h"
#include "journal/quorum/rules/pair_rule.h"

namespace varve {
namespace {

// Commits wait for a new partner until it is level, so its last round must be short.
constexpr std::chrono::nanoseconds kPartnersRoundMax = std::chrono::milliseconds(500);
constexpr std::chrono::nanoseconds kRelapseWithin = std::chrono::seconds(10);
constexpr std::chrono::nanoseconds kRelapseWaitMin = std::chrono::seconds(1);
constexpr std::chrono::nanoseconds kRelapseWaitMax = std::chrono::minutes(1);

Configuration not_alone(Configuration configuration) {
  configuration.alone_since = TxId{0};
  configuration.alone_since_us = 0;
  return configuration;
}

// nullopt: that disk is no learner.
std::optional<Configuration> with_voter(Configuration configuration, Uuid disk) {
  const auto member = std::ranges::find(configuration.members, disk, &Member::disk);
  if (member == configuration.members.end() || member->role != MemberRole::kLearner)
    return std::nullopt;
  member->role = MemberRole::kVoter;
  return not_alone(std::move(configuration));
}

Configuration with_ballot(Configuration configuration, Uuid ballot, Uuid only = Uuid()) {
  configuration.ballot = ballot;
  configuration.only = only;
  if (!ballot.is_nil()) configuration.level = std::max(configuration.level, kBallotLevel);
  return configuration;
}

// How many disks vote in `from`, and not in `to`.
std::size_t voters_lost(const Configuration& from, const Configuration& to) {
  const std::vector<Uuid> before = voting_disks(from);
  std::set<Uuid> lost(before.begin(), before.end());
  for (const Uuid disk : voting_disks(to)) lost.erase(disk);
  return lost.size();
}

}  // namespace

// Each record goes through here.
Task<Result<void>> ConfigurationChanges::frame_next(Configuration next) {
  const Configuration& last = members_.configuration();
  const LogPosition committed = log_.committed();
  CHECK(turns_.taken());
  CHECK(committed.epoch == log_.epoch() && committed.txid >= last.txid, committed.epoch.value,
        committed.txid.value, last.txid.value);                                   // R30
  CHECK(seams_.clock.since_boot() >= log_.older_holds_until(), last.txid.value);  // R37
  CHECK(voters_lost(last, next) + voters_lost(next, last) <= 1, members_text(last),
        members_text(next));  // R30
  CHECK(level_of(next) >= level_of(last), level_of(next), level_of(last));
  return log_.frame_configuration(std::move(next));
}

Task<Result<void>> ConfigurationChanges::change(wire::ChangeRequest request) {
  const Turns::Turn turn = co_await turns_.take();
  while (!log_.over() && older_writers_hold())
    co_await seams_.clock.after(log_.older_holds_until() - seams_.clock.since_boot());
  if (log_.over()) co_return fail(*log_.over());
  CO_ASSIGN_OR_RETURN(Configuration next, apply(request));
  if (has_ballot(members_.configuration()) && !is_pair(next)) {
    CO_TRY(co_await make_way_for(next, request.force));
    CO_ASSIGN_OR_RETURN(next, apply(request));
  }
  if (auto refused = objection(next, request.force)) co_return fail(*std::move(refused));
  co_return co_await frame_next(std::move(next));
}

Result<Configuration> ConfigurationChanges::apply(const wire::ChangeRequest& request) const {
  Configuration next = members_.configuration();
  if (const auto* add = std::get_if<wire::AddMember>(&request.change)) {
    for (const Member& member : next.members)
      if (member.disk == add->disk || member.address == add->address)
        return fail(ErrorCode::kExists, fmt::format("{} is a member already", member.address));
    next.members.push_back(Member{add->disk, add->address, MemberRole::kLearner});
    return next;
  }
  if (const auto* pause = std::get_if<wire::PauseElections>(&request.change)) {
    next.pause_seconds = pause->seconds;
    next.paused_at = pause->seconds > 0 ? log_.committed().txid : TxId{0};
    return next;
  }
  if (wire::asks_for_test_record(request)) return next;
  if (const auto* raise = std::get_if<wire::RaiseLevel>(&request.change)) {
    if (raise->level > newest_level() || raise->level <= level_of(next))
      return fail(ErrorCode::kRefused,
                  fmt::format("the log has feature version {}, and the active replica writes up to "
                              "feature version {}: it cannot be raised to feature version {}",
                              level_of(next), newest_level(), raise->level));
    next.level = raise->level;
    return next;
  }
  if (const auto* lease = std::get_if<wire::SetLease>(&request.change))
    return with_lease(std::move(next), std::chrono::milliseconds(lease->lease_ms));
  const Uuid disk = std::get<wire::RemoveMember>(request.change).disk;
  if (std::erase_if(next.members, [&](const Member& member) { return member.disk == disk; }) == 0)
    return fail(ErrorCode::kNotFound, fmt::format("no member has the disk {}", to_hex(disk)));
  return next.members.size() == 1 ? not_alone(std::move(next)) : next;
}

// The third writer's majority need not share a node with the first one's when the second replaces
// members. So the first one's hold must be over by then (protocol R37).
bool ConfigurationChanges::older_writers_hold() const {
  return seams_.clock.since_boot() < log_.older_holds_until();
}

// An older writer may have framed a configuration that this one has not seen committed. So there is
// no change before a frame of the own epoch is committed.
bool ConfigurationChanges::last_change_is_committed() const {
  const LogPosition committed = log_.committed();
  return committed.epoch == log_.epoch() && committed.txid >= members_.configuration().txid;
}

bool ConfigurationChanges::may_change() const {
  return !log_.over() && !older_writers_hold() && last_change_is_committed();
}

std::optional<Error> ConfigurationChanges::objection(const Configuration& next, bool force) const {
  if (!last_change_is_committed())
    return Error(ErrorCode::kBusy, "the change of members before is not committed yet: try again");
  const auto voters = std::ranges::count_if(
      next.members, [](const Member& m) { return m.role == MemberRole::kVoter; });
  if (voters == 0) return Error(ErrorCode::kRefused, "no voter would be left");
  const std::size_t live = members_.live_voters(next);
  const auto is_connected = [this](const Member& member) {
    const MemberReplication* one = members_.find(member.disk);
    return member.role == MemberRole::kVoter && one != nullptr && one->certain() && !one->lost();
  };
  // After kBusy the operator's command asks again by itself.
  const bool catches_up =
      next.members.size() < members_.configuration().members.size() &&
      std::cmp_greater_equal(std::ranges::count_if(next.members, is_connected), majority_of(next));
  if (!force && live < majority_of(next) && catches_up)
    return Error(ErrorCode::kBusy, "a voter that would be needed still catches up: try again");
  if (!force && live < majority_of(next))
    return Error(ErrorCode::kRefused,
                 fmt::format("only {} of the {} voters that would be left answer and keep up: no "
                             "majority; bring the others back first, or force the change",
                             live, voters));
  return std::nullopt;
}

bool ConfigurationChanges::awaits_partner() const {
  return log_.has_arbiter() && voters_of(members_.configuration()) == 1;
}

// A learner has caught up when it holds what was committed when its round began. One learner after
// the other has a round.
void ConfigurationChanges::promote_if_caught_up() {
  if (promoting_ || !may_change()) return;
  for (const auto& member : members_.all()) {
    if (member->member().role != MemberRole::kLearner || !member->streaming()) continue;
    const Uuid disk = member->member().disk;
    const std::chrono::nanoseconds now = seams_.clock.now();
    if (!round_ || round_->disk != disk) {
      const MemberReplication* other = round_ ? members_.find(round_->disk) : nullptr;
      if (other != nullptr && other->streaming()) continue;
      round_ = Round{disk, log_.committed().txid, now};
    }
    if (member->acknowledged().txid < round_->target) continue;
    if (awaits_partner() && (now - round_->began > kPartnersRoundMax || now < no_partner_until_)) {
      round_.reset();
      return;
    }
    promoting_ = true;
    tasks_.add(promote(disk));
    return;
  }
}

Task<void> ConfigurationChanges::promote(Uuid disk) {
  std::optional<Configuration> next = with_voter(members_.configuration(), disk);
  Uuid ballot;
  // Before the turn, so that no other change waits for the arbiter.
  if (awaits_partner() && next && !objection(*next, false))
    ballot = co_await log_.make_ballot(*next);
  const Turns::Turn turn = co_await turns_.take();
  next = with_voter(members_.configuration(), disk);
  if (next && !log_.over() && has_ballot(members_.configuration())) {
    const Result<void> dropped = co_await make_way_for(*next, false);
    next = dropped ? with_voter(members_.configuration(), disk) : std::nullopt;
  }
  round_.reset();
  if (next && !log_.over() && !objection(*next, false)) {
    // If only the partner stores this record, the sole voter is still a majority by its own log.
    if (!ballot.is_nil()) next = with_ballot(*next, ballot, partner_of(*next, disk).disk);
    promoted_at_ = seams_.clock.now();
    auto promoted = co_await frame_next(*std::move(next));
    if (promoted)
      seams_.log(LogLevel::kInfo,
                 fmt::format("journal {}: a learner has caught up and votes", log_.journal().name));
  }
  promoting_ = false;
}

// --- The records of a pair ---

Task<bool> ConfigurationChanges::frame(Configuration next) {
  const Result<void> framed = co_await frame_next(std::move(next));
  co_return framed.has_value();
}

// Protocol R59.
Task<bool> ConfigurationChanges::go_alone() {
  const Turns::Turn turn = co_await turns_.take();
  if (!may_change() || !members_.has_verdict()) co_return false;
  const Configuration& pair = members_.configuration();
  const Member& loser = partner_of(pair, members_.verdict().winner);
  const std::string& why = members_.find(loser.disk)->problem();
  seams_.log(LogLevel::kWarning,
             fmt::format("journal {}: ONE COPY: {} continues alone until {} has caught up{}{}",
                         log_.journal().name, partner_of(pair, loser.disk).address, loser.address,
                         why.empty() ? "" : "; ", why));
  const std::chrono::nanoseconds now = seams_.clock.now();
  const bool is_relapse = promoted_at_ && now - *promoted_at_ < kRelapseWithin;
  relapse_wait_ = is_relapse ? std::clamp(2 * relapse_wait_, kRelapseWaitMin, kRelapseWaitMax)
                             : std::chrono::nanoseconds(0);
  no_partner_until_ = now + relapse_wait_;
  round_.reset();
  Configuration next = with_ballot(counted(pair, members_.verdict()), Uuid());
  next.alone_since = TxId{kTxidMax};
  next.alone_since_us = seams_.clock.wall_us();
  co_return co_await frame(std::move(next));
}

// The second record of protocol R60.
Task<bool> ConfigurationChanges::let_both_win() {
  const Turns::Turn turn = co_await turns_.take();
  const Configuration& pair = members_.configuration();
  if (!may_change() || !has_ballot(pair) || pair.only.is_nil()) co_return false;
  co_return co_await frame(with_ballot(pair, pair.ballot));
}

Task<bool> ConfigurationChanges::add_ballot(std::vector<Uuid> voters, Uuid ballot) {
  const Turns::Turn turn = co_await turns_.take();
  const Configuration& pair = members_.configuration();
  if (!may_change() || has_ballot(pair) || gone_to(pair) || voting_disks(pair) != voters)
    co_return false;
  co_return co_await frame(with_ballot(pair, ballot));
}

Task<bool> ConfigurationChanges::drop_ballot() {
  const Turns::Turn turn = co_await turns_.take();
  const Configuration& pair = members_.configuration();
  if (!may_change() || !has_ballot(pair) || gone_to(pair)) co_return false;
  const Result<void> dropped = co_await drop_ballot_in_turn();
  co_return dropped.has_value();
}

// Other voters need a pair without a ballot before them (protocol R61).
Task<Result<void>> ConfigurationChanges::make_way_for(Configuration next, bool force) {
  if (auto refused = objection(next, force)) co_return fail(*std::move(refused));
  co_return co_await drop_ballot_in_turn();
}

// A pair without a ballot needs both voters, and one may have died unnoticed. So the writer first
// repeats the configuration: if a voter does not store that, the other can still win the ballot.
Task<Result<void>> ConfigurationChanges::drop_ballot_in_turn() {
  const auto both_keep_up = [this] {
    return !members_.has_verdict() && members_.live_voters(members_.configuration()) == 2;
  };
  if (both_keep_up()) CO_TRY(co_await frame_next(members_.configuration()));
  if (!both_keep_up())
    co_return fail(ErrorCode::kBusy,
                   "one of the two voters does not keep up, and only the arbiter can let the other "
                   "continue alone, also with force: wait for that, or bring the node back");
  co_return co_await frame_next(with_ballot(members_.configuration(), Uuid()));
}

}  // namespace varve
