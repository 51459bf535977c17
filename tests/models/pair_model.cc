// Two voters and an arbiter: the rules R53 to R63 of docs/internals/protocol.md, with the core
// rules that they use. See README.md.
#include <algorithm>
#include <bit>
#include <cstddef>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include "tests/models/search.h"

namespace {

using models::u8;
constexpr int kNodes = 3, kWriters = 3, kFrames = 7, kBallots = 4;

// --- Options ---

enum Mutant {
  kNone,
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
int nodes = 2, writers = 2, frames_each = 5, frames_all = 8, ballots_max = 3;
int with_leases = 0, with_operator = 0, with_forgetting = 0, with_corruption = 0, with_data = 1;
int check_reads = 1, check_next = 1, check_alone = 1, start_voters = 0, million_states_max = 40;

// --- The state ---

// Sets of nodes are bits: A 1, B 2, C 4.
struct Config {
  u8 voters : 3;
  u8 ballot : 3;  // 0: none
  u8 only : 2;    // 1 + the only node that may win the ballot; 0: both may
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
  u8 ballots;          // made so far
  u8 open;             // bit b: the arbiter has ballot b, and it is undecided
  u8 asked[kBallots];  // the nodes for which a request may be in flight, for ever
  u8 won[kBallots];    // the nodes that a decision ever named; it may arrive at any time
  Writer writer[kWriters];
  Writer& of(int epoch) { return writer[epoch - 1]; }
  const Writer& of(int epoch) const { return writer[epoch - 1]; }
};

Config first_config;
int count(int set) {
  return std::popcount(unsigned(set));
}
Config config(int voters, int ballot = 0, int only = 0) {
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
Log end_of(const State& s, int epoch) {
  return log_of(epoch, s.of(epoch).framed);
}

// --- The rules ---

bool is_majority(Config c, int set) {
  return 2 * count(set & c.voters) > count(c.voters);
}
// The nodes that may win the ballot of this configuration.
int may_win(Config c) {
  return c.only && mutant != kRestrictionIsIgnored ? 1 << (c.only - 1) : c.voters;
}
int winners(const State& s, Config c) {
  if (!c.ballot) return 0;
  int won = s.won[c.ballot - 1];
  for (int b = 0; b < kBallots && mutant == kVerdictOfAnotherBallot; ++b) won |= s.won[b];
  return mutant == kVerdictBeatsTheRestriction ? won : won & may_win(c);
}
// A majority, or the winner of this configuration's ballot.
bool is_quorum(const State& s, Config c, int set) {
  return is_majority(c, set) || (set & winners(s, c));
}
// From the moment a node has stored a record that lets it win, anybody may ask for it.
void allow_requests(State& s, int n) {
  for (Log log = s.log[n]; log; log = before(s, log))
    if (const Config c = config_of(s, log); c.ballot) s.asked[c.ballot - 1] |= may_win(c) & 1 << n;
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
  if (!w.framed || older_may_hold(s, epoch)) return false;
  const Config c = counting(s, epoch);
  return is_quorum(s, c, w.heard) || (mutant == kOneVoterHolds && c.ballot && (w.heard & c.voters));
}
Log best_of(const Log* logs, int set) {
  Log best = 0;
  for (int n = 0; n < nodes; ++n)
    if (set >> n & 1) best = std::max(best, logs[n]);
  return best;
}
bool may_choose(const State& s, Log best, int answers, int certain) {
  const Config c = config_of(s, best);
  if (mutant == kCandidateAloneWithoutVerdict && c.ballot && (answers & may_win(c))) return true;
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
      const int only =
          mutant == kBallotForBothAtOnce ? 0 : 1 + std::countr_zero(unsigned(c.voters));
      if (fresh && mutant != kReturnWithoutBallot)
        next.push_back(config(c.voters | node, fresh, only));
      if (with_operator || mutant == kReturnWithoutBallot) next.push_back(config(c.voters | node));
    }
    if (c.ballot && votes && ((winners(s, c) & node) || mutant == kWriterAloneWithoutVerdict))
      next.push_back(config(node));  // going on alone
    if (!with_operator) continue;
    if (voters == 2 && !c.ballot && votes) next.push_back(config(node));
    if (voters == 2 && !votes && (!c.ballot || mutant == kThirdVoterBesideABallot))
      next.push_back(config(c.voters | node));
    if (voters == 3) next.push_back(config(c.voters & ~node));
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
  if (older_may_hold(s, epoch) &&
      !(mutant == kReturnBeforeOlderHolds && (is_return || second_record)))
    return false;  // R37
  if (mutant == kSecondRecordTooEarly && second_record) return true;
  if (!w.committed && mutant != kChangeBeforeOwnEpoch) return false;  // R30
  for (int f = std::max(1, int(w.committed)); f < w.framed; ++f)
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
  kDecide,
  kForget,
  kRemake,
  kHear,
  kExpire,
  kCorrupt,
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
    if (s.promised[n] >= epoch || (w.promises >> n & 1)) continue;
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
    const Log best = best_of(w.seen, set);
    if (!may_choose(s, best, set, w.certain)) continue;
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
    if (c.ballot > s.ballots) t.open |= 1 << t.ballots++;
    if (c.ballot && mutant == kAskedBeforeStored) t.asked[c.ballot - 1] |= may_win(c);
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
  fenced.promised[n] = u8(epoch);  // R15
  for (Log to = end;; to = before(s, to)) {
    const bool has = begins(s, to, s.log[n]);
    const bool allowed = !unknown || (w.committed && to <= log_of(epoch, w.committed));  // R26
    if (allowed) {
      State t = fenced;
      if (!has) t.log[n] = to;
      allow_requests(t, n);
      if (with_corruption) emit(t, Step{kStore, epoch, n, to});  // and its answer is never counted
      if (epoch_of(to) == epoch) t.of(epoch).seen[n] = u8(std::max<int>(w.seen[n], number_of(to)));
      emit(t, Step{kStore, epoch, n, to});
    }
    if (!has) continue;
    if (allowed && to != end &&
        to != s.log[n]) {  // a crash between the truncation and the store (R19)
      State t = fenced;
      t.log[n] = to;
      emit(t, Step{kTruncate, epoch, n, to});
    }
    break;
  }
  if (with_leases && !(w.heard >> n & 1)) {
    State t = s;
    t.of(epoch).heard |= 1 << n;
    emit(t, Step{kHear, epoch, n, 0});
  }
  const int due = std::max(1, int(w.seen[n]));  // R27
  if (unknown && s.promised[n] == epoch && w.committed >= due &&
      begins(s, log_of(epoch, due), s.log[n])) {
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
    if (s.promised[n] <= epoch) node_steps(s, epoch, n, emit);
    if (!(w.heard >> n & 1)) continue;
    State t = s;
    t.of(epoch).heard &= ~(1 << n);
    emit(t, Step{kExpire, epoch, n, 0});
  }
  for (int f = w.committed + 1; f <= w.framed; ++f) {  // the answers arrive at any later time
    int set = 0;
    for (int n = 0; n < nodes; ++n) set |= (w.seen[n] >= f) << n;
    if (!is_quorum(s, counting(s, epoch), set)) continue;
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
  for (int n = 0; n < nodes && s.corruptions < with_corruption; ++n) {
    for (Log to = s.log[n]; to;) {
      State t = s;
      t.log[n] = to = before(s, to);
      t.unknown_tail |= 1 << n;
      ++t.corruptions;
      emit(t, Step{kCorrupt, 0, n, to});
    }
  }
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
  for (int epoch = 1; epoch < below_epoch; ++epoch)
    if (s.of(epoch).committed && !begins(s, log_of(epoch, s.of(epoch).committed), log)) return true;
  return false;
}

// A new candidate that reaches this node and the arbiter, and nothing else, is elected.
bool can_go_on_alone(const State& s, int n) {
  const Config c = config_of(s, s.log[n]);
  if (is_quorum(s, c, 1 << n)) return true;
  return c.ballot && (s.open >> (c.ballot - 1) & 1) && (may_win(c) >> n & 1);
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
    const Log best = best_of(s.log, set);
    if (!lacks_committed(s, best, writers + 1)) continue;
    if (check_next && may_choose(s, best, set, ~s.unknown_tail))
      return "the next candidate loses an acknowledged frame";
    const Config c = config_of(s, best);
    const bool answers = is_majority(c, set) || (mutant == kLatestFromOneCopy && (set & c.voters));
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
std::string text_of(Config c) {
  std::string text = "voters " + names(c.voters);
  if (c.ballot) text += ", ballot " + std::to_string(c.ballot);
  return c.only ? text + " only for " + names(1 << (c.only - 1)) : text;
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
             text_of(config_of(t, Log(p.b))) + ")";
    case kFrame:
      return w + " frames " + text_of(log_of(p.epoch, p.a)) + ": " +
             text_of(t.of(p.epoch).after[p.a - 1]);
    case kStore:
      return node() + " stores " + w + "'s log up to " + text_of(Log(p.b));
    case kTruncate:
      return node() + " truncates after " + text_of(Log(p.b)) + " for " + w + ", and crashes";
    case kCommit:
      return w + " acknowledges " + text_of(log_of(p.epoch, p.a)) + ", stored by " + names(p.b);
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
    case kSettle:
      return w + " settles " + node();
  }
  return "";
}

// So that a run without an error is known to have reached what matters.
struct Reached {
  bool alone = false, back = false, other_alone = false, holds_alone = false, three = false;
  void note(const State& s) {
    for (int epoch = 1; epoch <= writers; ++epoch) {
      const Writer& w = s.of(epoch);
      if (!w.committed) continue;
      const Config c = w.after[w.committed - 1];
      alone |= count(c.voters) == 1;
      three |= count(c.voters) == 3;
      back |= c.ballot > first_config.ballot && !c.only;
      holds_alone |= epoch > 1 && count(w.heard) == 1 && holds(s, epoch);
      other_alone |= c.ballot > 1 && s.won[0] && (winners(s, c) & ~s.won[0]);
    }
  }
  std::string text() const {
    return std::string(alone ? " alone" : "") + (back ? " new-ballot" : "") +
           (other_alone ? " then-the-other-wins" : "") +
           (holds_alone ? " successor-holds-alone" : "") + (three ? " three-voters" : "");
  }
};

class PairModel {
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
                              {"ballots", {&ballots_max, 1, kBallots}},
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
  PairModel model;
  return models::search(model, start, million_states_max);
}
