// Decides when a candidate stops waiting for the other node of a pair, within one attempt. The
// candidate reports connections, failures and promises to the judge. A voter counts as away when a
// request to it fails, when its copy fails is_sound(), or when it owes an answer for 1 s. The
// candidate then asks the arbiter to let the remaining voter continue alone (R58).
//
// While one voter runs alone, its former partner is a learner. The candidate waits briefly for that
// learner too, because the learner may have promised a higher epoch, or may have the journal in a
// higher lineage (R65).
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

// True if the copy is sound: no acknowledged frame is missing after its end, and it has no hole,
// that is, no corrupt frames below its end. Only a sound copy may continue alone (R57).
inline bool is_sound(const wire::CopyState& state) {
  return state.tail_certain && !state.holed;
}

class AbsenceJudge {
 public:
  // What one voter has answered to the candidate in this attempt.
  struct Said {
    const wire::CopyState* state = nullptr;  // null: the voter has not answered
    const PromiseAnswer* promise = nullptr;  // null: the voter has given no promise
    bool is_promised_to_another = false;
  };

  // `probes` may be null.
  AbsenceJudge(const Clock& clock, const VoterProbes* probes)
      : clock_(clock), probes_(probes), began_(clock.now()) {}

  // Records that the candidate's first query of this member has ended, with or without success.
  // That query is look_at_any_lineage().
  void note_look(const std::string& address) { looked_at_.insert(address); }
  // Records that a connection or a request to this member has failed. The call is ignored before
  // note_look(): a member with a higher lineage fails ordinary requests too, and only the first
  // query reveals that lineage. The candidate must then stop, and not treat the member as away
  // (R65).
  void note_failure(const std::string& address);
  void note_answer(const std::string& address) { failed_.erase(address); }
  void note_promise();

  // True if the candidate's last connection or request to this member has failed.
  bool has_failed(const std::string& address) const { return failed_.contains(address); }
  // True if the candidate should stop waiting for `voter`.
  bool is_away(const Member& voter, const Said& said) const;
  // True while the candidate should wait for the learner of a sole voter. That learner may still
  // report a higher promise or lineage.
  bool awaits_learner(const Configuration& configuration) const;

 private:
  bool is_silent(const std::string& address) const;

  const Clock& clock_;
  const VoterProbes* probes_;             // null if the process is not a replica
  const std::chrono::nanoseconds began_;  // the start of this attempt
  // When the first voter promised.
  std::optional<std::chrono::nanoseconds> first_promise_at_;
  // The addresses of the members whose first query has ended.
  std::set<std::string> looked_at_;
  // The addresses of the members whose last request has failed. Each is in looked_at_ too.
  std::set<std::string> failed_;
};

}  // namespace varve
