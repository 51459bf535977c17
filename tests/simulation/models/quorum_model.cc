// The log on journal nodes, by the rules of docs/internals/protocol.md: promises, appends, leader
// leases and changes of members for up to four voters, and the ballots of a pair. See README.md.
#include <algorithm>
#include <bit>
#include <cstddef>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include "tests/simulation/models/search.h"

namespace {

using models::u8;
constexpr int kNodes = 4, kWriters = 3, kFrames = 7, kBallots = 4;

// --- Options ---

enum Mutant {
  kNone,
  kPromiseNotSynced,
  kAppendAnsweredBeforeItsSync,
  kWipedDiskVotes,
  kUnknownTailCounts,
  kSameEpochToAnotherWriter,
  kOlderEpochAppends,
  kMinorityElects,
  kLongestLogWins,
  kConfigurationOfAnyAnswer,
  kOldEpochsCounted,
  kAppendDoesNotRaiseThePromise,
  kAnswerNamesOwnEnd,
  kMinorityCommits,
  kLateAppendTruncates,
  kSettlesTooEarly,
  kSettlesBelowWhatWasCounted,
  kTwoChangesAtOnce,
  kTwoVotersInOneRecord,
  kLearnerCounts,
  kMinorityHolds,
  kOlderHeartbeatAnswered,
  kHoldsAtOnce,
  kMembersBeforeHold,
  kWriterAloneWithoutVerdict,
  kCandidateAloneWithoutVerdict,
  kSecondRequestWins,
  kMissingBallotIsMadeAnew,
  kVerdictOfAnotherBallot,
  kVerdictReplacesThePromise,
  kOneVoterHolds,
  kLatestFromOneCopy,
  kUnknownTailGoesAlone,
  kBallotForBothAtOnce,
  kRestrictionIsIgnored,
  kVerdictBeatsTheRestriction,
  kAskedBeforeStored,
  kReturnCountsWhenCommitted,
  kReturnWithoutBallot,
  kSecondRecordTooEarly,
  kReturnBeforeOlderHolds,
  kChangeBeforeOwnEpoch,
  kBallotFollowsBallot,
  kThirdVoterBesideABallot,
  kBallotWithTheRemoval,
  kMutants
};
constexpr std::string_view kMutantNames[] = {"none",
                                             "promise_not_synced",
                                             "append_answered_before_its_sync",
                                             "wiped_disk_votes",
                                             "unknown_tail_counts",
                                             "same_epoch_to_another_writer",
                                             "older_epoch_appends",
                                             "minority_elects",
                                             "longest_log_wins",
                                             "configuration_of_any_answer",
                                             "old_epochs_counted",
                                             "append_does_not_raise_the_promise",
                                             "answer_names_own_end",
                                             "minority_commits",
                                             "late_append_truncates",
                                             "settles_too_early",
                                             "settles_below_what_was_counted",
                                             "two_changes_at_once",
                                             "two_voters_in_one_record",
                                             "learner_counts",
                                             "minority_holds",
                                             "older_heartbeat_answered",
                                             "holds_at_once",
                                             "members_before_hold",
                                             "writer_alone_without_verdict",
                                             "candidate_alone_without_verdict",
                                             "second_request_wins",
                                             "missing_ballot_is_made_anew",
                                             "verdict_of_another_ballot",
                                             "verdict_replaces_the_promise",
                                             "one_voter_holds",
                                             "latest_from_one_copy",
                                             "unknown_tail_goes_alone",
                                             "ballot_for_both_at_once",
                                             "restriction_is_ignored",
                                             "verdict_beats_the_restriction",
                                             "asked_before_stored",
                                             "return_counts_when_committed",
                                             "return_without_ballot",
                                             "second_record_too_early",
                                             "return_before_older_holds",
                                             "change_before_own_epoch",
                                             "ballot_follows_ballot",
                                             "third_voter_beside_a_ballot",
                                             "ballot_with_the_removal"};
static_assert(std::size(kMutantNames) == kMutants);

int mutant = kNone;
int nodes = 2, writers = 2, frames_each = 5, frames_all = 8, ballots_max = 3, voters_min = 1;
int with_leases = 0, with_operator = 0, with_forgetting = 0, with_corruption = 0, with_data = 1;
int check_reads = 1, check_next = 1, check_alone = 1, start_voters = 0, million_states_max = 40;

// --- The state ---

// Sets of nodes are bits: A 1, B 2, C 4, D 8.
struct Config {
  u8 voters : 4;
  u8 ballot : 3;  // 0: none
  u8 only : 1;    // only the voter that was alone before may win the ballot
  bool operator==(const Config&) const = default;
};
// A log is named by its last frame (Lemma A): 8 * epoch + the number of the frame in that epoch.
// 0 is the empty log. A higher number is a better log (R11).
using Log = u8;
int epoch_of(Log log) {
  return log >> 3;
}
int number_of(Log log) {
  return log & 7;
}
Log log_of(int epoch, int number) {
  return Log(epoch << 3 | number);
}

struct Writer {
  u8 framed;  // 0: a candidate. Frame 1 is the EpochStart
  u8 committed;
  u8 counted_old;         // it has acknowledged its base without a frame of its own: a mutant
  Log base;               // the log that it chose
  u8 promises;            // the nodes that promised; after the election those that it counted
  u8 certain;             // those whose answer was certain
  u8 seen[kNodes];        // candidate: the log in each answer; writer: the frame each acknowledged
  u8 heard;               // the nodes whose answer to a heartbeat still counts
  Config after[kFrames];  // the newest configuration as of each of its frames
};
struct State {
  u8 promised[kNodes];
  Log log[kNodes];
  u8 unknown_tail, corruptions;
  u8 ballots;              // made so far
  u8 open;                 // bit b: the arbiter has ballot b, and it is undecided
  u8 was_alone[kBallots];  // the sole voter when the ballot was made, if there was one
  u8 asked[kBallots];      // the nodes for which a request may be in flight, for ever
  u8 won[kBallots];        // the nodes that a decision ever named; it may arrive at any time
  Writer writer[kWriters];
  Writer& of(int epoch) { return writer[epoch - 1]; }
  const Writer& of(int epoch) const { return writer[epoch - 1]; }
};

Config first_config;
int count(int set) {
  return std::popcount(unsigned(set));
}
Config config(int voters, int ballot = 0, bool only = false) {
  return {u8(voters), u8(ballot), u8(only)};
}
Config config_of(const State& s, Log log) {
  return log ? s.of(epoch_of(log)).after[number_of(log) - 1] : first_config;
}
Log before(const State& s, Log log) {
  return number_of(log) > 1 ? Log(log - 1) : s.of(epoch_of(log)).base;
}
bool begins(const State& s, Log part, Log whole) {
  while (epoch_of(whole) > epoch_of(part)) whole = s.of(epoch_of(whole)).base;
  return epoch_of(whole) == epoch_of(part) && whole >= part;
}
int length_of(const State& s, Log log) {
  return log ? number_of(log) + length_of(s, s.of(epoch_of(log)).base) : 0;
}
Log end_of(const State& s, int epoch) {
  return log_of(epoch, s.of(epoch).framed);
}

// --- The rules ---

bool is_majority(Config c, int set) {
  return 2 * count(set & c.voters) > count(c.voters);
}
// What some mutants take for a majority: one voter of three, or two of four.
bool is_half(Config c, int set) {
  return count(set & c.voters) >= count(c.voters) / 2;
}
// The nodes that may win the ballot of this configuration.
int may_win(const State& s, Config c) {
  return c.only && mutant != kRestrictionIsIgnored ? s.was_alone[c.ballot - 1] : c.voters;
}
int winners(const State& s, Config c) {
  if (!c.ballot) return 0;
  int won = s.won[c.ballot - 1];
  for (int b = 0; b < kBallots && mutant == kVerdictOfAnotherBallot; ++b) won |= s.won[b];
  return mutant == kVerdictBeatsTheRestriction ? won : won & may_win(s, c);
}
// A majority, or the winner of this configuration's ballot.
bool is_quorum(const State& s, Config c, int set) {
  return is_majority(c, set) || (set & winners(s, c));
}
// From the moment a node has stored a record that lets it win, anybody may ask for it.
void allow_requests(State& s, int n) {
  for (Log log = s.log[n]; log; log = before(s, log))
    if (const Config c = config_of(s, log); c.ballot)
      s.asked[c.ballot - 1] |= may_win(s, c) & 1 << n;
}
// The configuration by which a writer counts commits and leader leases.
Config counting(const State& s, int epoch) {
  const Writer& w = s.of(epoch);
  const Config newest = w.after[w.framed - 1];
  if (mutant != kReturnCountsWhenCommitted || !newest.only || !w.committed) return newest;
  return w.after[w.committed - 1];
}
// R36: a node that it counted has given an older writer a lease that is not over.
bool older_may_hold(const State& s, int epoch) {
  for (int older = 1; older < epoch; ++older)
    if (s.of(older).heard & s.of(epoch).promises) return true;
  return false;
}
bool holds(const State& s, int epoch) {
  const Writer& w = s.of(epoch);
  if (!w.framed || (older_may_hold(s, epoch) && mutant != kHoldsAtOnce)) return false;
  const Config c = counting(s, epoch);
  if (mutant == kMinorityHolds && is_half(c, w.heard)) return true;  // R35
  return is_quorum(s, c, w.heard) || (mutant == kOneVoterHolds && c.ballot && (w.heard & c.voters));
}
// R18, R31
bool commits(const State& s, Config c, int set) {
  if (mutant == kMinorityCommits && is_half(c, set)) return true;
  if (mutant == kLearnerCounts && 2 * count(set) > count(c.voters)) return true;
  return is_quorum(s, c, set);
}
// R11
Log best_of(const State& s, const Log* logs, int set) {
  const auto rank = [&](Log log) { return mutant == kLongestLogWins ? length_of(s, log) : log; };
  Log best = 0;
  for (int n = 0; n < nodes; ++n)
    if ((set >> n & 1) && std::pair(rank(logs[n]), logs[n]) > std::pair(rank(best), best))
      best = logs[n];
  return best;
}
// R6, R11
bool may_choose(const State& s, const Log* logs, int answers, int certain) {
  const Config c = config_of(s, best_of(s, logs, answers));
  if (mutant == kUnknownTailCounts) certain = answers;
  if (mutant == kMinorityElects && is_half(c, answers)) return true;
  for (int n = 0; n < nodes && mutant == kConfigurationOfAnyAnswer; ++n)
    if ((answers >> n & 1) && is_majority(config_of(s, logs[n]), answers)) return true;
  if (mutant == kCandidateAloneWithoutVerdict && c.ballot && (answers & may_win(s, c))) return true;
  if (mutant == kUnknownTailGoesAlone && (answers & winners(s, c))) return true;
  return answers == (answers & certain) && is_quorum(s, c, answers);
}

// The records that may follow `c`. A ballot of the number s.ballots + 1 is a new one.
std::vector<Config> next_configs(const State& s, Config c) {
  std::vector<Config> next;
  const int fresh = s.ballots < ballots_max ? s.ballots + 1 : 0;
  const int voters = count(c.voters);
  for (int n = 0; n < nodes; ++n) {
    const int node = 1 << n;
    const bool votes = c.voters & node;
    if (voters == 1 && !votes) {  // coming back
      if (fresh && mutant != kReturnWithoutBallot)
        next.push_back(config(c.voters | node, fresh, mutant != kBallotForBothAtOnce));
      if (with_operator || mutant == kReturnWithoutBallot) next.push_back(config(c.voters | node));
    }
    if (c.ballot && votes && ((winners(s, c) & node) || mutant == kWriterAloneWithoutVerdict))
      next.push_back(config(node));  // going on alone
    if (!with_operator) continue;
    if (voters > voters_min && votes && !c.ballot) next.push_back(config(c.voters & ~node));  // R30
    if (voters > 1 && !votes && (!c.ballot || mutant == kThirdVoterBesideABallot))
      next.push_back(config(c.voters | node));
    if (votes && mutant == kTwoVotersInOneRecord)
      next.push_back(config(((1 << nodes) - 1) & ~node));
    if (voters == 3 && fresh && mutant == kBallotWithTheRemoval)
      next.push_back(config(c.voters & ~node, fresh));
  }
  if (c.only) next.push_back(config(c.voters, c.ballot));  // the second record
  if (voters == 2 && !c.ballot && fresh) next.push_back(config(c.voters, fresh));
  if (c.ballot && with_operator) next.push_back(config(c.voters));
  if (c.ballot && fresh && mutant == kBallotFollowsBallot) next.push_back(config(c.voters, fresh));
  return next;
}

bool may_frame_record(const State& s, int epoch, Config from, Config to) {
  const Writer& w = s.of(epoch);
  const bool second_record = from.only && to.ballot == from.ballot;
  const bool is_return = count(from.voters) == 1;
  if (older_may_hold(s, epoch) && mutant != kMembersBeforeHold &&
      !(mutant == kReturnBeforeOlderHolds && (is_return || second_record)))
    return false;  // R37
  if (mutant == kSecondRecordTooEarly && second_record) return true;
  if (!w.committed && mutant != kChangeBeforeOwnEpoch) return false;  // R30
  for (int f = std::max(1, int(w.committed)); f < w.framed && mutant != kTwoChangesAtOnce; ++f)
    if (w.after[f] != w.after[f - 1]) return false;  // R30
  return true;
}

// --- Steps ---

enum Kind {
  kPromise,
  kElect,
  kFrame,
  kStore,
  kTruncate,
  kCommit,
  kCountOld,
  kDecide,
  kForget,
  kRemake,
  kHear,
  kExpire,
  kCorrupt,
  kRestart,
  kWipe,
  kSettle
};
struct Step {
  Kind kind;
  int epoch, a, b;
};

template <class Emit>
void candidate_steps(const State& s, int epoch, int framed, Emit emit) {
  const Writer& w = s.of(epoch);
  for (int n = 0; n < nodes; ++n) {
    // R9. In the mutant all candidates have chosen the same number for their epochs.
    if (s.promised[n] >= epoch && mutant != kSameEpochToAnotherWriter) continue;
    if (w.promises >> n & 1) continue;
    State t = s;
    if (!(mutant == kVerdictReplacesThePromise && (winners(s, config_of(s, s.log[n])) >> n & 1)))
      t.promised[n] = u8(epoch);
    t.of(epoch).promises |= 1 << n;
    t.of(epoch).certain |= ~s.unknown_tail & 1 << n;
    t.of(epoch).seen[n] = s.log[n];
    emit(t, Step{kPromise, epoch, n, s.log[n]});
  }
  if (framed >= frames_all) return;
  for (int set = 1; set < 1 << nodes; ++set) {  // the other answers are late or lost
    if (set & ~w.promises) continue;
    if (!may_choose(s, w.seen, set, w.certain)) continue;
    const Log best = best_of(s, w.seen, set);
    State t = s;
    Writer& v = t.of(epoch) = Writer{};
    v.framed = 1;
    v.base = best;
    v.promises = with_leases ? u8(set) : 0;
    v.after[0] = config_of(s, best);
    emit(t, Step{kElect, epoch, set, best});
  }
}

template <class Emit>
void framing_steps(const State& s, int epoch, Emit emit) {
  const Writer& w = s.of(epoch);
  const Config now = w.after[w.framed - 1];
  std::vector<Config> next = next_configs(s, now);
  std::erase_if(next, [&](Config c) { return !may_frame_record(s, epoch, now, c); });
  if (with_data) next.push_back(now);
  for (const Config c : next) {
    State t = s;
    Writer& v = t.of(epoch);
    v.after[v.framed++] = c;
    if (c.ballot > s.ballots) {
      if (c.only) t.was_alone[t.ballots] = now.voters;
      t.open |= 1 << t.ballots++;
    }
    if (c.ballot && mutant == kAskedBeforeStored) t.asked[c.ballot - 1] |= may_win(t, c);
    emit(t, Step{kFrame, epoch, v.framed, 0});
  }
}

// Any append that the writer ever sent may arrive now, also again, also after its death.
template <class Emit>
void node_steps(const State& s, int epoch, int n, Emit emit) {
  const Writer& w = s.of(epoch);
  const Log end = end_of(s, epoch);
  const bool unknown = s.unknown_tail >> n & 1;
  State fenced = s;
  if (mutant != kAppendDoesNotRaiseThePromise)
    fenced.promised[n] = u8(std::max<int>(s.promised[n], epoch));  // R15
  for (Log to = end;; to = before(s, to)) {
    const bool has = begins(s, to, s.log[n]);
    const bool allowed = !unknown || (w.committed && to <= log_of(epoch, w.committed));  // R26
    if (allowed) {
      State t = fenced;
      if (!has || mutant == kLateAppendTruncates) t.log[n] = to;  // R19
      allow_requests(t, n);
      if (with_corruption) emit(t, Step{kStore, epoch, n, to});  // and its answer is never counted
      const Log answer = mutant == kAnswerNamesOwnEnd ? t.log[n] : to;  // R17
      const int frame = std::min<int>(length_of(s, answer) - length_of(s, w.base), w.framed);
      t.of(epoch).seen[n] = u8(std::max<int>(w.seen[n], frame));
      emit(t, Step{kStore, epoch, n, to});
      if (mutant == kAppendAnsweredBeforeItsSync) {  // R2
        t.log[n] = s.log[n];
        emit(t, Step{kRestart, epoch, n, to});
      }
    }
    if (!has || (mutant == kLateAppendTruncates && to)) continue;
    if (allowed && to != end &&
        to != s.log[n]) {  // a crash between the truncation and the store (R19)
      State t = fenced;
      t.log[n] = to;
      emit(t, Step{kTruncate, epoch, n, to});
    }
    break;
  }
  int due = std::max(mutant == kSettlesTooEarly ? 0 : 1, int(w.seen[n]));  // R27
  if (mutant == kSettlesBelowWhatWasCounted) due = 1;
  if (unknown && s.promised[n] == epoch && w.committed >= due &&
      (due == 0 || begins(s, log_of(epoch, due), s.log[n]))) {
    State t = s;
    t.unknown_tail &= ~(1 << n);
    emit(t, Step{kSettle, epoch, n, 0});
  }
}

template <class Emit>
void writer_steps(const State& s, int epoch, int framed, Emit emit) {
  const Writer& w = s.of(epoch);
  if (w.framed < frames_each && framed < frames_all) framing_steps(s, epoch, emit);
  for (int n = 0; n < nodes; ++n) {
    const bool is_fenced = s.promised[n] > epoch;  // R10, R35
    if (!is_fenced || mutant == kOlderEpochAppends) node_steps(s, epoch, n, emit);
    State t = s;
    t.of(epoch).heard ^= 1 << n;
    if (w.heard >> n & 1)
      emit(t, Step{kExpire, epoch, n, 0});
    else if (with_leases && (!is_fenced || mutant == kOlderHeartbeatAnswered))
      emit(t, Step{kHear, epoch, n, 0});
  }
  if (mutant == kOldEpochsCounted && !w.committed) {  // R13
    int set = 0;
    for (int n = 0; n < nodes; ++n)
      set |= (s.promised[n] == epoch && begins(s, w.base, s.log[n])) << n;
    State t = s;
    t.of(epoch).counted_old = 1;
    if (commits(s, counting(s, epoch), set)) emit(t, Step{kCountOld, epoch, w.base, set});
  }
  for (int f = w.committed + 1; f <= w.framed; ++f) {  // the answers arrive at any later time
    int set = 0;
    for (int n = 0; n < nodes; ++n) set |= (w.seen[n] >= f) << n;
    if (!commits(s, counting(s, epoch), set)) continue;
    State t = s;
    t.of(epoch).committed = u8(f);
    emit(t, Step{kCommit, epoch, f, set});
  }
}

template <class Emit>
void arbiter_steps(const State& s, Emit emit) {
  for (int b = 0; b < s.ballots; ++b) {
    const bool open = s.open >> b & 1;
    for (int n = 0; n < nodes; ++n) {
      if (!(s.asked[b] >> n & 1) || !(open || (mutant == kSecondRequestWins && s.won[b]))) continue;
      State t = s;
      t.open &= ~(1 << b);
      t.won[b] |= 1 << n;
      emit(t, Step{kDecide, 0, b + 1, n});
    }
    // To delete a decided ballot changes nothing here: its decision may still be in flight.
    State t = s;
    t.open ^= 1 << b;
    if (open && with_forgetting) emit(t, Step{kForget, 0, b + 1, 0});
    if (!open && mutant == kMissingBallotIsMadeAnew) emit(t, Step{kRemake, 0, b + 1, 0});
  }
}

template <class Emit>
void disk_steps(const State& s, int n, Emit emit) {
  if (mutant == kPromiseNotSynced) {  // R1
    State t = s;
    t.promised[n] = u8(epoch_of(s.log[n]));
    emit(t, Step{kRestart, 0, n, 0});
  }
  if (s.corruptions == with_corruption) return;
  State t = s;
  ++t.corruptions;
  if (mutant == kWipedDiskVotes) {  // R5
    t.log[n] = t.promised[n] = 0;
    return emit(t, Step{kWipe, 0, n, 0});
  }
  t.unknown_tail |= 1 << n;
  while (t.log[n]) {
    t.log[n] = before(s, t.log[n]);
    emit(t, Step{kCorrupt, 0, n, t.log[n]});
  }
}

template <class Emit>
void all_steps(const State& s, Emit emit) {
  int framed = 0;
  for (int epoch = 1; epoch <= writers; ++epoch) framed += s.of(epoch).framed;
  for (int epoch = 1; epoch <= writers; ++epoch) {
    if (s.of(epoch).framed)
      writer_steps(s, epoch, framed, emit);
    else
      candidate_steps(s, epoch, framed, emit);
  }
  arbiter_steps(s, emit);
  for (int n = 0; n < nodes; ++n) disk_steps(s, n, emit);
}

// Forgets what no later step reads.
void tidy(State& s) {
  const bool decides_again = mutant == kSecondRequestWins || mutant == kMissingBallotIsMadeAnew;
  for (int b = 0; b < s.ballots && !decides_again; ++b)
    if (!(s.open >> b & 1)) s.asked[b] = 0;
  int older_heard = 0;
  for (int epoch = 1; epoch <= writers; ++epoch) {
    Writer& w = s.of(epoch);
    if (!w.framed) continue;
    w.promises &= older_heard;  // a node that promised gives older writers no new lease
    older_heard |= w.heard;
    for (int n = 0; n < nodes; ++n) {
      const bool may_settle = with_corruption && s.promised[n] <= epoch;
      if (w.seen[n] <= w.committed && !may_settle) w.seen[n] = 0;
    }
  }
}

// --- What must be true in each state ---

bool lacks_committed(const State& s, Log log, int below_epoch) {
  for (int epoch = 1; epoch < below_epoch; ++epoch) {
    const Writer& w = s.of(epoch);
    if (w.committed && !begins(s, log_of(epoch, w.committed), log)) return true;
    if (w.counted_old && !begins(s, w.base, log)) return true;
  }
  return false;
}

// A new candidate that reaches this node and the arbiter, and nothing else, is elected.
bool can_go_on_alone(const State& s, int n) {
  const Config c = config_of(s, s.log[n]);
  if (is_quorum(s, c, 1 << n)) return true;
  return c.ballot && (s.open >> (c.ballot - 1) & 1) && (may_win(s, c) >> n & 1);
}

const char* violation(const State& s) {
  int holding = 0;
  for (int epoch = 1; epoch <= writers; ++epoch) {
    holding += holds(s, epoch);
    if (s.of(epoch).framed && lacks_committed(s, s.of(epoch).base, epoch))
      return "an acknowledged frame is lost";
  }
  if (holding > 1) return "two leader leases overlap";
  for (int set = 1; set < 1 << nodes; ++set) {
    const Log best = best_of(s, s.log, set);
    if (!lacks_committed(s, best, writers + 1)) continue;
    if (check_next && may_choose(s, s.log, set, ~s.unknown_tail))
      return "the next candidate loses an acknowledged frame";
    const Config c = config_of(s, best);
    const bool answers =
        is_majority(c, set) || (mutant == kLatestFromOneCopy && (set & c.voters));  // R44, R63
    if (check_reads && answers && !(set & s.unknown_tail)) return "a linearizable read is stale";
  }
  const bool must_go_on =
      check_alone && nodes == 2 && !with_operator && !with_forgetting && !with_corruption;
  if (must_go_on && !can_go_on_alone(s, 0) && !can_go_on_alone(s, 1))
    return "neither node can go on alone";
  return nullptr;
}

// --- Texts ---

std::string names(int set) {
  std::string text;
  for (int n = 0; n < kNodes; ++n)
    if (set >> n & 1) text += static_cast<char>('A' + n);
  return text;
}
std::string text_of(Log log) {
  return log ? std::to_string(epoch_of(log)) + "." + std::to_string(number_of(log)) : "the start";
}
std::string text_of(const State& s, Config c) {
  std::string text = "voters " + names(c.voters);
  if (c.ballot) text += ", ballot " + std::to_string(c.ballot);
  return c.only ? text + " only for " + names(s.was_alone[c.ballot - 1]) : text;
}
std::string text_of(const State& t, Step p) {
  const std::string w = "W" + std::to_string(p.epoch), a = std::to_string(p.a);
  const auto node = [&] { return names(1 << p.a); };
  switch (p.kind) {
    case kPromise:
      return node() + " answers " + w + "'s request for a promise: its log ends at " +
             text_of(Log(p.b));
    case kElect:
      return w + " is elected by " + names(p.a) + ", goes on after " + text_of(Log(p.b)) + " (" +
             text_of(t, config_of(t, Log(p.b))) + ")";
    case kFrame:
      return w + " frames " + text_of(log_of(p.epoch, p.a)) + ": " +
             text_of(t, t.of(p.epoch).after[p.a - 1]);
    case kStore:
      return node() + " stores " + w + "'s log up to " + text_of(Log(p.b));
    case kTruncate:
      return node() + " truncates after " + text_of(Log(p.b)) + " for " + w + ", and crashes";
    case kCommit:
      return w + " acknowledges " + text_of(log_of(p.epoch, p.a)) + ", stored by " + names(p.b);
    case kCountOld:
      return w + " acknowledges " + text_of(Log(p.a)) + ", stored by " + names(p.b);
    case kDecide:
      return "the arbiter decides ballot " + a + " for " + names(1 << p.b);
    case kForget:
      return "the arbiter loses ballot " + a;
    case kRemake:
      return "ballot " + a + " is missing, and is made anew";
    case kHear:
      return node() + " answers a heartbeat of " + w;
    case kExpire:
      return w + "'s lease from " + node() + " is over";
    case kCorrupt:
      return node() + " loses its log after " + text_of(Log(p.b)) + " by corruption";
    case kRestart:
      return p.epoch ? node() + " answers " + w + "'s append up to " + text_of(Log(p.b)) +
                           ", and loses it in a crash"
                     : node() + " restarts without its promise";
    case kWipe:
      return node() + " comes back with an empty disk";
    case kSettle:
      return w + " settles " + node();
  }
  return "";
}

// So that a run without an error is known to have reached what matters.
struct Reached {
  bool alone = false, back = false, other_alone = false, holds_alone = false, three = false;
  bool successor = false, successor_holds = false, settled = false, four = false, replaced = false;
  void note(const State& s) {
    for (int epoch = 1; epoch <= writers; ++epoch) {
      const Writer& w = s.of(epoch);
      if (!w.committed) continue;
      const Config c = w.after[w.committed - 1];
      alone |= count(c.voters) == 1;
      three |= count(c.voters) == 3;
      four |= count(c.voters) == 4;
      const bool follows_a_commit = epoch > 1 && s.of(epoch - 1).committed;
      successor |= follows_a_commit;
      successor_holds |= follows_a_commit && holds(s, epoch);
      settled |= follows_a_commit && s.corruptions && !s.unknown_tail;
      replaced |= follows_a_commit && count(c.voters) == 3 && c.voters != first_config.voters;
      back |= c.ballot > first_config.ballot && !c.only;
      holds_alone |= epoch > 1 && count(w.heard) == 1 && holds(s, epoch);
      other_alone |= c.ballot > 1 && s.won[0] && (winners(s, c) & ~s.won[0]);
    }
  }
  std::string text() const {
    return std::string(alone ? " alone" : "") + (back ? " new-ballot" : "") +
           (other_alone ? " then-the-other-wins" : "") +
           (holds_alone ? " successor-holds-alone" : "") + (three ? " three-voters" : "") +
           (successor ? " successor-commits" : "") + (successor_holds ? " successor-holds" : "") +
           (settled ? " settled" : "") + (four ? " four-voters" : "") +
           (replaced ? " four-and-back" : "");
  }
};

class QuorumModel {
 public:
  static std::size_t width() { return offsetof(State, writer) + writers * sizeof(Writer); }

  template <class Emit>
  static void steps(const State& s, Emit emit) {
    all_steps(s, [&](State t, Step step) {
      tidy(t);
      emit(t, step);
    });
  }

  static std::string describe(const State& next, Step step) { return text_of(next, step); }

  const char* inspect(const State& s) {
    reached_.note(s);
    return violation(s);
  }

  std::string reached() const { return reached_.text(); }

 private:
  Reached reached_;
};

}  // namespace

int main(int argc, char** argv) {
  if (!models::parse_options({argv + 1, argv + argc},
                             {{"nodes", {&nodes, 2, kNodes}},
                              {"writers", {&writers, 1, kWriters}},
                              {"frames", {&frames_each, 1, kFrames}},
                              {"all", {&frames_all, 1, kWriters * kFrames}},
                              {"ballots", {&ballots_max, 0, kBallots}},
                              {"fewest", {&voters_min, 1, kNodes}},
                              {"data", {&with_data, 0, 1}},
                              {"leases", {&with_leases, 0, 1}},
                              {"operator", {&with_operator, 0, 1}},
                              {"forget", {&with_forgetting, 0, 1}},
                              {"corrupt", {&with_corruption, 0, 1}},
                              {"start", {&start_voters, 0, kNodes}},
                              {"reads", {&check_reads, 0, 1}},
                              {"next", {&check_next, 0, 1}},
                              {"alone", {&check_alone, 0, 1}},
                              {"millions", {&million_states_max, 1, 2000}}},
                             kMutantNames, mutant))
    return models::kWrongUsage;
  nodes = std::max(nodes, start_voters);
  first_config = start_voters ? config((1 << start_voters) - 1) : config(3, 1);
  State start{};
  if (first_config.ballot) {
    start.ballots = start.open = 1;
    start.asked[0] = 3;
  }
  QuorumModel model;
  return models::search(model, start, million_states_max);
}
