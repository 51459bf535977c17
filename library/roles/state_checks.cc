#include "library/roles/state_checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/confidential.h"
#include "base/result.h"
#include "base/tasks.h"
#include "checkpointer/checkpoint_pace.h"
#include "fsimage/state_digest.h"
#include "journal/wire/state_votes.h"

namespace varve {
namespace {

// After this time the others are not waited for any more.
constexpr std::chrono::nanoseconds kVotingTime = std::chrono::seconds(10);
constexpr std::chrono::nanoseconds kVotesInterval = std::chrono::milliseconds(20);
// When the state is still another one then, apply() gives other results on this machine.
constexpr unsigned kRemakesMax = 3;

}  // namespace

void StateChecks::begin(const CheckpointMark& mark, FrozenState frozen, HostImages& images,
                        bool votes) {
  own_.pending = frozen.point.position.txid;
  votes_are_missing_ = votes;
  work_ = check(mark.maker == options_.name, votes, std::move(frozen), images)
              .eagerlyEvaluate(&task_failed);
}

Task<void> StateChecks::check(bool makes_image, bool votes, FrozenState frozen,
                              HostImages& images) {
  const TxId txid = frozen.point.position.txid;
  // Not before: begin() may run within the loop that applies.
  co_await seams_.clock.after(std::chrono::nanoseconds(0));
  auto making = makes_image ? save(std::move(frozen), images) : digest(std::move(frozen));
  const auto state = co_await kj::mv(making);
  std::optional<Error> problem;
  if (!state)
    problem = confidential(state.error()).within(fmt::format("the state at txid {}", txid.value));
  if (state && makes_image) {
    const auto kept = co_await images.retain(options_.images_kept);
    if (!kept) problem = kept.error().within("removing old images");
  }
  own_.pending = TxId{0};
  if (!problem) failure_.clear();
  if (problem && failure_.note(*problem)) seams_.log(LogLevel::kWarning, problem->text());
  if (!state || !votes) co_return;
  own_.txid = txid;
  own_.state = state->state;
  own_.sections = sections_to_tell(state->sections);
  sections_ = state->sections;
  checked_at_ = seams_.clock.now();
}

// What save() would return, without an image.
Task<Result<SavedImage>> StateChecks::digest(FrozenState frozen) {
  CO_ASSIGN_OR_RETURN(const StateDigest state,
                      co_await digest_state(seams_, std::move(frozen.declare), {}));
  co_return SavedImage{.state = state.finish(), .sections = state.sections()};
}

Task<Result<SavedImage>> StateChecks::save(FrozenState frozen, HostImages& images) {
  SaveOptions options{.chunk_bytes = options_.chunk_bytes,
                      .pace = checkpoint_pace(seams_.clock, log_bytes_)};
  co_return co_await images.save(std::move(frozen.point), std::move(frozen.declare),
                                 std::move(options));
}

bool StateChecks::compare(const std::vector<wire::ReplicaInfo>& others, bool leads) {
  if (own_.txid.value == 0 || doubt_) return false;
  const StateVotes votes = count_votes(own_.txid, own_.state, others, own_.sections);
  disputed_ = votes.other > votes.same;
  const bool is_open =
      !all_have_voted(own_.txid, others) && seams_.clock.now() - checked_at_ < kVotingTime;
  votes_are_missing_ = is_open || own_.pending.value != 0;
  // A decision by some of them could be wrong.
  if (is_open) return false;
  if (votes.same > votes.other) {
    agreed_ = own_.txid;
    contradiction_.reset();
    own_.made_anew = false;
    remakes_ = 0;
  }
  if (votes.other == 0) return false;
  const bool wrong = is_outvoted(own_, leads, others);
  Error difference(ErrorCode::kDamaged,
                   fmt::format("at transaction {} this replica's state is not that of {} other{}{}",
                               own_.txid.value, votes.other, votes.other == 1 ? "" : "s",
                               differing_sections(others)));
  if (std::exchange(said_, own_.txid) != own_.txid)
    seams_.log(LogLevel::kError,
               fmt::format("{}: the memory of a machine is corrupt, or apply() depends on more "
                           "than the transactions, or it has changed without a new version",
                           difference.text()));
  if (!wrong) return false;
  if (remakes_ == kRemakesMax) {
    contradiction_ = std::move(difference);
    return false;
  }
  doubt_ = std::move(difference);
  return true;
}

// " (in accounts, loans)"; empty: nobody says which.
std::string StateChecks::differing_sections(const std::vector<wire::ReplicaInfo>& others) const {
  std::vector<std::string_view> names;
  for (const SectionDigest& section : sections_) {
    const auto lacks_it = [&](const wire::ReplicaInfo& other) {
      const wire::CheckedState& said = other.checked;
      return said.txid == own_.txid && !said.sections.empty() &&
             std::ranges::count(said.sections, section.digest) == 0;
    };
    if (std::ranges::any_of(others, lacks_it)) names.push_back(section.name);
  }
  return names.empty() ? "" : fmt::format(" (in {})", fmt::join(names, ", "));
}

Task<Result<void>> StateChecks::confirm() {
  const auto until = seams_.clock.now() + kVotingTime;
  while (votes_are_missing_ && seams_.clock.now() < until)
    co_await seams_.clock.after(kVotesInterval);
  if (disputed_)
    co_return fail(ErrorCode::kBusy,
                   "another replica has another state: one must be made anew first");
  co_return ok();
}

// Only a state that comes from an image on which all agreed is surely right.
void StateChecks::note_made_anew(TxId image) {
  if (!doubt_) return;
  doubt_.reset();
  disputed_ = false;
  ++remakes_;
  own_ = {.txid = TxId{0}, .state = {}, .made_anew = image <= agreed_, .pending = {}};
}

}  // namespace varve
