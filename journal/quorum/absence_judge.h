// Judges when one attempt of a candidate stops waiting for the other node of two: protocol R58 and
// R65. The attempt tells it what happens. It does no I/O, and a wrong judgement costs only a copy:
// the arbiter decides who goes on.
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>

#include "base/seams.h"
#include "editlog/format/control.h"
#include "journal/quorum/election_aids.h"
#include "journal/quorum/log_choice.h"
#include "journal/wire/wire.h"

namespace varve {

// Only such a copy may go on alone (protocol R57).
inline bool is_sound(const wire::CopyState& state) {
  return state.tail_certain && !state.holed;
}

class AbsenceJudge {
 public:
  // What a voter has told this attempt.
  struct Said {
    const wire::CopyState* state = nullptr;  // null: nothing
    const PromiseAnswer* promise = nullptr;  // null: it has given none
    bool is_promised_to_another = false;
  };

  // `aids` may be null.
  AbsenceJudge(const Clock& clock, const ElectionAids* aids)
      : clock_(clock), aids_(aids), began_(clock.now()) {}

  // The look at the member's copy, in whichever lineage, has ended.
  void note_look(const std::string& address) { looked_at_.insert(address); }
  // It counts only after the look, which may find a higher lineage (R65).
  void note_failure(const std::string& address);
  void note_answer(const std::string& address) { failed_.erase(address); }
  void note_promise();

  // The member's last connection or promise has failed.
  bool has_failed(const std::string& address) const { return failed_.contains(address); }
  // The attempt cannot count on that voter.
  bool is_away(const Member& voter, const Said& said) const;
  // The learner of a sole voter may have a higher promise or lineage, and may still tell them.
  bool awaits_learner(const Configuration& configuration) const;

 private:
  bool is_silent(const std::string& address) const;

  const Clock& clock_;
  const ElectionAids* aids_;
  const std::chrono::nanoseconds began_;
  std::optional<std::chrono::nanoseconds> first_promise_at_;
  std::set<std::string> looked_at_;  // addresses
  std::set<std::string> failed_;     // addresses
};

}  // namespace varve
