#include "journal/quorum/writer/ballot_keeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/tick.h"
#include "journal/directory_member.h"
#include "journal/lease_setting.h"
#include "journal/lease_times.h"
#include "journal/quorum/election/arbiter.h"
#include "journal/quorum/election/voter_probes.h"

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kKeeperStep = std::chrono::milliseconds(50);
// A voter counts as away when it stays this long behind what the other voter has acknowledged.
constexpr std::chrono::nanoseconds kVoterLagMax = std::chrono::seconds(1);

}  // namespace

BallotKeeper::~BallotKeeper() noexcept(false) {
  if (arbiter_ != nullptr) arbiter_->end_of_reign();
}

void BallotKeeper::start() {
  if (arbiter_ != nullptr || has_ballot(members_.configuration())) tasks_.add(run());
}

Task<void> BallotKeeper::run() {
  std::chrono::nanoseconds looked = seams_.clock.now();
  while (!log_.over()) {
    const std::chrono::nanoseconds before = std::exchange(looked, seams_.clock.now());
    look(std::min(looked - before, kKeeperStep));
    kj::Promise<void> changed =
        wake_.wait().exclusiveJoin(at_tick_within(seams_.clock, kKeeperStep));
    if (arbiter_ != nullptr) changed = changed.exclusiveJoin(arbiter_->when_changed());
    co_await kj::mv(changed);
  }
}

void BallotKeeper::look(std::chrono::nanoseconds step) {
  const Configuration& configuration = members_.configuration();
  if (arbiter_ != nullptr) arbiter_->follow_writer(configuration);
  if (arbiter_ != nullptr && has_ballot(configuration) && !members_.has_verdict()) {
    if (settles(arbiter_->verdict(), configuration)) {
      members_.set_verdict(arbiter_->verdict());
      log_.count_again();
    } else {
      look_at_voters(step);
    }
  }
  if (changes_.may_change() && !std::exchange(tending_, true)) tasks_.add(tend());
}

// --- Asking for a verdict when one voter keeps up and the other is away (R57, R58) ---

void BallotKeeper::Lag::note(std::chrono::nanoseconds step, std::uint64_t own,
                             std::uint64_t other) {
  if (own < mark)
    time += step;
  else
    *this = {other, std::chrono::nanoseconds(0)};
}

bool BallotKeeper::is_away(const MemberReplication& voter, const VoterLags& lags) const {
  const std::chrono::nanoseconds lease = lease_of(members_.configuration());
  return voter.lost() || voter.unreachable() || lags.frames.time >= kVoterLagMax ||
         lags.heartbeats.time >= std::clamp(lease / 2, kHold, kVoterLagMax);
}

void BallotKeeper::look_at_voters(std::chrono::nanoseconds step) {
  const Configuration& pair = members_.configuration();
  if (std::exchange(watched_, pair.ballot) != pair.ballot) lags_ = {};
  const std::vector<Uuid> disks = voting_disks(pair);
  CHECK(disks.size() == 2, disks.size());
  const std::array voters{members_.find(disks[0]), members_.find(disks[1])};
  CHECK(voters[0] != nullptr && voters[1] != nullptr, pair.txid.value);
  std::array<bool, 2> away{};
  for (std::size_t i = 0; i < 2; ++i) {
    const MemberReplication& own = *voters[i];
    const MemberReplication& other = *voters[1 - i];
    lags_[i].heartbeats.note(step, static_cast<std::uint64_t>(own.heard().count()),
                             static_cast<std::uint64_t>(other.heard().count()));
    lags_[i].frames.note(step, own.acknowledged().txid.value, other.acknowledged().txid.value);
    if (own.is_receiving()) lags_[i].frames.time = {};
    away[i] = is_away(own, lags_[i]);
  }
  const wire::ArbiterView& view = arbiter_->view();
  const bool is_decided = view.ballot == pair.ballot && view.state == wire::ArbiterState::kDecided;
  for (std::size_t i = 0; i < 2; ++i) {
    const bool has_won = is_decided && view.winner == disks[i];
    if (has_won && away[i])
      return log_.end_reign(
          Error(ErrorCode::kFenced,
                fmt::format("the term of epoch {} is over: the arbiter has chosen {}, which does "
                            "not keep up with this writer",
                            log_.epoch().value, voters[i]->member().address)));
    const bool has_record = voters[i]->acknowledged().txid >= pair.txid;
    const bool keeps_up = !away[i] && voters[i]->streaming() && voters[i]->certain() && has_record;
    if (keeps_up && may_win(pair, disks[i]) && (has_won || away[1 - i]))
      arbiter_->ask_for(pair, disks[i]);
  }
}

bool BallotKeeper::could_go_alone(TxId txid) const {
  return arbiter_ != nullptr && std::ranges::any_of(members_.all(), [&](const auto& member) {
           return !member->lost() && member->acknowledged().txid >= txid &&
                  looks_winnable(arbiter_->view(), members_.configuration(), member->member().disk);
         });
}

// --- Framing the records that obey a verdict and renew the ballot (R64) ---

Task<void> BallotKeeper::tend() {
  CHECK(tending_);
  const bool framed = co_await frame_next_record();
  tending_ = false;
  if (framed) wake();
}

Task<bool> BallotKeeper::frame_next_record() {
  const Configuration now = members_.configuration();
  // Append nothing if the configuration says that the journal has moved away or is closed. That
  // configuration record must stay the last record of this log (R47).
  if (gone_to(now)) co_return false;
  if (members_.has_verdict()) {
    CHECK(members_.verdict().ballot == now.ballot, now.txid.value);
    co_return co_await changes_.go_alone();
  }
  if (arbiter_ == nullptr) co_return co_await changes_.drop_ballot();
  if (has_ballot(now) && !now.only.is_nil()) co_return co_await changes_.let_both_win();
  // Keep the old ballots while one voter runs alone. The loser's log may still name the decided
  // ballot. If a replica later reaches only the loser, the verdict tells that replica which node it
  // must wait for.
  if (voting_disks(now).size() > 1) arbiter_->remove_spent(log_.epoch(), now.txid);
  const wire::ArbiterView view = arbiter_->view();
  if (view.ballot != now.ballot || !is_pair(now)) co_return false;
  if (view.state == wire::ArbiterState::kMissing) co_return co_await changes_.drop_ballot();
  if (view.state != wire::ArbiterState::kIdle) co_return false;
  const Uuid ballot = co_await make_ballot(now);
  if (ballot.is_nil()) co_return false;
  co_return co_await changes_.add_ballot(voting_disks(now), ballot);
}

Task<Uuid> BallotKeeper::make_ballot(Configuration pair) {
  if (arbiter_ == nullptr || !is_pair(pair)) co_return Uuid();
  const Result<Uuid> made = co_await arbiter_->make_ballot(pair, log_.epoch());
  co_return made.value_or(Uuid());
}

}  // namespace varve
