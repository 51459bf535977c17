// Decides when a candidate stops waiting for the other node of a pair, within one attempt. The
// candidate reports connections, failures and promises to the judge. A voter counts as away when it
// fails, has an unsound copy, or owes an answer for 1 s; the candidate then asks the arbiter (R58).
// The candidate also waits briefly for the learner of a sole voter, which may have a higher promise
// or lineage (R65).
//
// The judge does no I/O. A wrong judgement only makes the journal run on one copy for a while,
// because the arbiter decides which voter continues.
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>

#include "base/seams.h"
#include "editlog/format/control.h"
#include "journal/quorum/election/voter_probes.h"
#include "journal/quorum/rules/log_choice.h"
#include "journal/wire/wire.h"

namespace varve {

// Only a copy that is certain of its tail and has no hole may continue alone (R57).
inline bool is_sound(const wire::CopyState& state) {
  return state.tail_certain && !state.holed;
}

class AbsenceJudge {
 public:
  // What a voter has told this attempt.
  struct Said {
    const wire::CopyState* state = nullptr;  // null: the voter has not answered
    const PromiseAnswer* promise = nullptr;  // null: the voter has given no promise
    bool is_promised_to_another = false;
  };

  // `probes` may be null.
  AbsenceJudge(const Clock& clock, const VoterProbes* probes)
      : clock_(clock), probes_(probes), began_(clock.now()) {}

  // The first query of the member's copy (look_at_any_lineage()) has ended, with or without
  // success.
  void note_look(const std::string& address) { looked_at_.insert(address); }
  // Ignored before note_look(): that query may still find a higher lineage, which stops the
  // candidate (R65).
  void note_failure(const std::string& address);
  void note_answer(const std::string& address) { failed_.erase(address); }
  void note_promise();

  // The member's last connection or promise has failed.
  bool has_failed(const std::string& address) const { return failed_.contains(address); }
  // True if the attempt cannot count on `voter`.
  bool is_away(const Member& voter, const Said& said) const;
  // True while the candidate should wait for the learner of a sole voter. That learner may still
  // report a higher promise or lineage.
  bool awaits_learner(const Configuration& configuration) const;

 private:
  bool is_silent(const std::string& address) const;

  const Clock& clock_;
  const VoterProbes* probes_;
  const std::chrono::nanoseconds began_;
  std::optional<std::chrono::nanoseconds> first_promise_at_;
  std::set<std::string> looked_at_;  // addresses
  std::set<std::string> failed_;     // addresses
};

}  // namespace varve
