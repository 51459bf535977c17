#include "journal/quorum/configuration_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/digest.h"
#include "base/result.h"
#include "editlog/format/log_level.h"
#include "journal/lease_setting.h"
#include "journal/quorum/commit_rule.h"

namespace varve {

Task<Result<void>> ConfigurationChanges::change(wire::ChangeRequest request) {
  const Turns::Turn turn = co_await turns_.take();
  while (!log_.over() && older_writers_hold())
    co_await seams_.clock.after(log_.older_holds_until() - seams_.clock.since_boot());
  if (log_.over()) co_return fail(*log_.over());
  CO_ASSIGN_OR_RETURN(Configuration next, apply(request));
  if (auto refused = objection(next, request.force)) co_return fail(*std::move(refused));
  co_return co_await log_.frame_configuration(std::move(next));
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
  if (const auto* raise = std::get_if<wire::RaiseLevel>(&request.change)) {
    if (raise->level > newest_level() || raise->level <= level_of(next))
      return fail(ErrorCode::kRefused,
                  fmt::format("the log has level {}, and the active replica writes up to level {}: "
                              "it cannot be raised to level {}",
                              level_of(next), newest_level(), raise->level));
    next.level = raise->level;
    return next;
  }
  if (const auto* lease = std::get_if<wire::SetLease>(&request.change))
    return with_lease(std::move(next), std::chrono::milliseconds(lease->lease_ms));
  const Uuid disk = std::get<wire::RemoveMember>(request.change).disk;
  if (std::erase_if(next.members, [&](const Member& member) { return member.disk == disk; }) == 0)
    return fail(ErrorCode::kNotFound, fmt::format("no member has the disk {}", to_hex(disk)));
  return next;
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

std::optional<Error> ConfigurationChanges::objection(const Configuration& next, bool force) const {
  if (!last_change_is_committed())
    return Error(ErrorCode::kBusy, "the change of members before is not committed yet: try again");
  const auto voters = std::ranges::count_if(
      next.members, [](const Member& m) { return m.role == MemberRole::kVoter; });
  if (voters == 0) return Error(ErrorCode::kRefused, "no voter would be left");
  const std::size_t live = members_.live_voters(next);
  if (!force && live < majority_of(next))
    return Error(ErrorCode::kRefused,
                 fmt::format("only {} of the {} voters that would be left answer and keep up: no "
                             "majority; bring the others back first, or force the change",
                             live, voters));
  return std::nullopt;
}

// A learner has caught up when it holds what was committed when its round began. One learner after
// the other has a round.
void ConfigurationChanges::promote_if_caught_up() {
  if (log_.over() || promoting_ || older_writers_hold() || !last_change_is_committed()) return;
  for (const auto& member : members_.all()) {
    if (member->member().role != MemberRole::kLearner || !member->streaming()) continue;
    const Uuid disk = member->member().disk;
    if (!round_ || round_->disk != disk) {
      const MemberReplication* other = round_ ? members_.find(round_->disk) : nullptr;
      if (other != nullptr && other->streaming()) continue;
      round_ = Round{disk, log_.committed().txid};
    }
    if (member->acknowledged().txid < round_->target) continue;
    promoting_ = true;
    tasks_.add(promote(disk));
    return;
  }
}

Task<void> ConfigurationChanges::promote(Uuid disk) {
  const Turns::Turn turn = co_await turns_.take();
  Configuration next = members_.configuration();
  bool found = false;
  for (Member& member : next.members) {
    if (member.disk != disk || member.role != MemberRole::kLearner) continue;
    member.role = MemberRole::kVoter;
    found = true;
  }
  round_.reset();
  if (found && !log_.over() && !objection(next, false)) {
    auto promoted = co_await log_.frame_configuration(std::move(next));
    if (promoted)
      seams_.log(LogLevel::kInfo,
                 fmt::format("journal {}: a learner has caught up and votes", log_.journal().name));
  }
  promoting_ = false;
}

}  // namespace varve
