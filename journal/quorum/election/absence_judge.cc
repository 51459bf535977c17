#include "journal/quorum/election/absence_judge.h"

#include <algorithm>

#include "journal/directory_member.h"

namespace varve {
namespace {

// How long a candidate waits for the other node of a pair. The shorter time applies to a learner
// that is already known to be silent.
constexpr std::chrono::nanoseconds kForThePartner = std::chrono::seconds(1);
constexpr std::chrono::nanoseconds kForASilentLearner = std::chrono::milliseconds(100);

}  // namespace

void AbsenceJudge::note_failure(const std::string& address) {
  if (looked_at_.contains(address)) failed_.insert(address);
}

void AbsenceJudge::note_promise() {
  if (!first_promise_at_) first_promise_at_ = clock_.now();
}

bool AbsenceJudge::is_away(const Member& voter, const Said& said) const {
  if (said.state == nullptr)
    return has_failed(voter.address) || is_silent(voter.address) ||
           clock_.now() - began_ >= kForThePartner;
  if (said.state->disk != voter.disk || !is_sound(*said.state)) return true;
  if (said.promise != nullptr) return said.promise->left_out;
  if (said.is_promised_to_another) return false;
  return has_failed(voter.address) ||
         (first_promise_at_ && clock_.now() - *first_promise_at_ >= kForThePartner);
}

bool AbsenceJudge::awaits_learner(const Configuration& configuration) const {
  if (configuration.alone_since.value == 0) return false;
  return std::ranges::any_of(configuration.members, [this](const Member& member) {
    const auto timeout = is_silent(member.address) ? kForASilentLearner : kForThePartner;
    return member.role == MemberRole::kLearner && !is_directory(member) &&
           !looked_at_.contains(member.address) && clock_.now() - began_ < timeout;
  });
}

bool AbsenceJudge::is_silent(const std::string& address) const {
  return probes_ != nullptr && probes_->is_silent(address);
}

}  // namespace varve
