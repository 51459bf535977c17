// The log on a store: the rules S1 to S13 and S21 to S24 of docs/internals/store-protocol.md. See
// README.md.
//
// Each step is one request to the store, so any process may pause between any two requests for any
// time. A request that loses its answer takes effect at once, at any later time, or never. An
// object holds one txid, and so does a segment. The attempt that made an object is its digest.
#include <algorithm>
#include <bit>
#include <cstddef>
#include <functional>
#include <iterator>
#include <string>
#include <string_view>

#include "tests/simulation/models/search.h"

namespace {

using models::u8;
constexpr int kNamesMax = 6, kAttemptsMax = 4, kWritersMax = 3;

// --- Options ---

enum Mutant {
  kNone,
  kCreateOverwrites,        // S1
  kAnyClaimIsMine,          // S2: after a lost answer
  kReadsBeforeItsClaim,     // S3: it reads on from where it was as a standby
  kFencesAfterHigherEpoch,  // S3
  kLeadsWithoutCheck,       // S5
  kCheckIsStale,            // S5
  kAbsentMeansNever,        // S7: after a lost answer
  kExistsMeansMine,         // S8: after a lost answer
  kExistsMeansNever,        // S8: after a lost answer
  kReaderIgnoresTheChain,   // S9
  kReaderGivesOutFences,    // S9
  kFenceConfirmsFence,      // S9
  kTrimsBeforePacking,      // S11
  kTrimsWithoutCheck,       // S11
  kChecksBeforePacking,     // S11
  kTrimsFences,             // S12
  kPurgesWithoutCheck,      // S13
  kPurgesWithoutImage,      // S13
  kPurgesTheNewestSegment,  // S13
  kAuditListsNothing,       // S22
  kAcknowledgesAfterBreak,  // S23
  kAuditComparesOnlyNames,  // S23
  kAuditExcusesPacked,      // S23
  kMutants
};
constexpr std::string_view kMutantNames[] = {"none",
                                             "create_overwrites",
                                             "any_claim_is_mine",
                                             "reads_before_its_claim",
                                             "fences_after_higher_epoch",
                                             "leads_without_check",
                                             "check_is_stale",
                                             "absent_means_never",
                                             "exists_means_mine",
                                             "exists_means_never",
                                             "reader_ignores_the_chain",
                                             "reader_gives_out_fences",
                                             "fence_confirms_fence",
                                             "trims_before_packing",
                                             "trims_without_check",
                                             "checks_before_packing",
                                             "trims_fences",
                                             "purges_without_check",
                                             "purges_without_image",
                                             "purges_the_newest_segment",
                                             "audit_lists_nothing",
                                             "acknowledges_after_break",
                                             "audit_compares_only_names",
                                             "audit_excuses_packed"};
static_assert(std::size(kMutantNames) == kMutants);

int mutant = kNone;
int names = 4, attempts = 2, losses = 0, with_reader = 0, writers = 2, million_states_max = 40;
int accidents = 0;

// --- The state ---

// The attempt that made it (3 bits), the attempt of the object before (3 bits), and whether it is a
// fence. 0: there is no object.
using Object = u8;
Object object(int attempt, int previous, bool fence) {
  return static_cast<Object>(attempt | previous << 3 | (fence ? 1 << 6 : 0));
}
int attempt_of(Object o) {
  return o & 7;
}
int previous_of(Object o) {
  return o >> 3 & 7;
}
bool is_fence(Object o) {
  return o >> 6 != 0;
}

// Sets of segments are bits: 1 << txid.
bool has(u8 segments, int txid) {
  return (segments >> txid & 1) != 0;
}
int newest(u8 segments) {
  return segments != 0 ? static_cast<int>(std::bit_width(segments)) - 1 : 0;
}

// What a writer asks the store next.
enum Phase : u8 { kIdle, kClaim, kListBegin, kListEnd, kWalk, kFence, kCheck, kAppend, kCompare };

struct Writer {
  Phase phase;
  u8 attempt, epoch;
  u8 end, last;  // the last txid that it has read or written, and the attempt of that object
  u8 lost;       // the answer to its current request was lost
  u8 misled;     // it has read an object that is not of the log
  u8 steady;     // the segments that were there all through its listing
  u8 broke;      // its connection has broken, and no audit has passed since
  // From here on the janitor's, which packs, trims and purges. It outlives the term.
  u8 leads, packed, may_trim, may_purge, checked_early;
};

// Violations that a step shows, and no state by itself.
enum Harm : u8 { kNoHarm, kAcknowledgedAndLost, kLeadsMisled, kReaderMisled };

struct State {
  // The store.
  Object tail[kNamesMax + 2];
  u8 claims[kAttemptsMax + 2];  // by epoch: the attempt
  u8 segments, image;
  u8 late_name;  // of a create that is still on its way
  Object late_object;
  // What only the checks know.
  Object log[kNamesMax + 2];  // the first object that each name ever had
  u8 epoch_of[kAttemptsMax + 1];
  u8 never_name;  // of a commit that was reported as never stored
  Object never_object;
  Harm harm;
  u8 attempts_used, answers_lost, went_back;
  // The reader: how far it has read, and how far it has given out.
  u8 read, read_last, given, read_misled;
  Writer writer[kWritersMax];  // last, because the search leaves out those that are not used
};

struct Step {
  const char* who;
  const char* what;  // '#' is the number
  int number = 0;
};
using Emit = std::function<void(const State&, const Step&)>;

struct Reached {
  bool commit_after_trim = false, stale_fence = false, reader_meets_stale_fence = false;
  bool commit_after_audit = false;
} met;

// --- The store ---

// S1: false when the name is taken.
bool create(State& s, int name, Object o) {
  if (s.tail[name] != 0 && mutant != kCreateOverwrites) return false;
  s.tail[name] = o;
  if (s.log[name] == 0 && !s.went_back) s.log[name] = o;
  // An object whose predecessor was lost is not of the log, unless that one is sent again.
  for (int k = name; s.went_back && s.log[k] == 0 && s.tail[k] != 0; ++k) {
    if (previous_of(s.tail[k]) != attempt_of(s.log[k - 1])) break;
    s.log[k] = s.tail[k];
  }
  return true;
}

// S5, S21
bool fencing_check_passes(const State& s, const Writer& w) {
  if (s.went_back && s.claims[w.epoch] != w.attempt) return false;
  return s.claims[w.epoch + 1] == 0 || mutant == kCheckIsStale;
}

// S22, S23. `w.end` is the object before the one that is to be acknowledged, or else the fence.
bool audit_passes(const State& s, const Writer& w) {
  const int packed = newest(s.segments);
  if (w.end <= packed) return mutant == kAuditExcusesPacked;
  for (int k = packed + 1; k <= w.end; ++k)
    if (s.tail[k] == 0 && mutant != kAuditListsNothing) return false;
  if (mutant == kAuditComparesOnlyNames || s.tail[w.end] == 0) return true;
  if (w.leads || w.end - 1 <= packed) return attempt_of(s.tail[w.end]) == w.last;
  return attempt_of(s.tail[w.end]) == w.last &&
         attempt_of(s.tail[w.end - 1]) == previous_of(s.tail[w.end]);
}

// The store goes back to a copy from before tail/k, which has the claims up to `epoch`. With k = 1
// and no claim it is emptied. Each connection breaks, and what it had under way ends.
void go_back(const State& s, int k, int epoch, const Emit& emit) {
  State t = s;
  t.went_back = 1;
  for (int j = 1; j <= names; ++j) t.tail[j] = t.log[j] = j < k ? s.log[j] : 0;
  for (int e = epoch + 1; e <= kAttemptsMax; ++e) t.claims[e] = 0;
  t.segments = (2 << std::min(k - 1, newest(s.segments))) - 2;  // before any trim or purge
  if (t.image >= k) t.image = 0;
  t.late_name = t.late_object = t.never_name = t.never_object = 0;
  for (Writer& w : t.writer) {
    w.broke = w.attempt != 0 ? 1 : 0;
    w.steady &= t.segments;
    w.may_trim = w.may_purge = 0;
  }
  emit(t, {"store", "goes back to before tail/#", k});
}

void accident_steps(const State& s, const Emit& emit) {
  if (s.went_back >= accidents) return;
  for (int k = 1; k <= names && (k == 1 || s.log[k - 1] != 0); ++k) {
    const int least = s.epoch_of[attempt_of(s.log[k - 1])];
    for (int epoch = least; epoch == least || s.claims[epoch] != 0; ++epoch)
      go_back(s, k, epoch, emit);
  }
}

void store_steps(const State& s, const Emit& emit) {
  accident_steps(s, emit);
  if (s.late_name == 0) return;
  State t = s;
  create(t, s.late_name, s.late_object);
  t.late_name = t.late_object = 0;
  emit(t, {"store", "the late create of tail/# arrives", s.late_name});
}

// --- Processes ---

// The steps of one process from the state `s`, in which the process is `w`. A step changes `t`, the
// next state, in which the process is `v`. Then go() emits `t`, and sets it back for the next step.
class Process {
 protected:
  Process(const State& state, int index, const char* who, const Emit& emit)
      : s(state), w(state.writer[index]), t(state), v(t.writer[index]), who_(who), emit_(emit) {}

  void go(const char* what, int number = 0) {
    emit_(t, {who_, what, number});
    t = s;
  }

  const State& s;
  const Writer& w;
  State t;
  Writer& v;

 private:
  const char* who_;
  const Emit& emit_;
};

class WriterSteps : Process {
 public:
  WriterSteps(const State& state, int index, const Emit& emit)
      : Process(state, index, kWho[index], emit), index_(index) {}

  void run() {
    restart();
    switch (w.phase) {
      case kIdle:
        return;
      case kClaim:
        return claim();
      case kListBegin:
        return begin_listing();
      case kListEnd:
        return end_listing();
      case kWalk:
        return walk();
      case kCheck:
        return check_after_fence();
      case kFence:
      case kAppend:
        return append();
      case kCompare:
        return compare();
    }
  }

 private:
  static constexpr const char* kWho[kWritersMax] = {"A", "B", "C"};

  int next() const { return w.end + 1; }
  Object mine() const { return object(w.attempt, w.last, !w.leads); }

  // A process may die and start again at any time. The first starts are in order, by symmetry. Of
  // three writers only a part is searched: one starts only while no other one claims or lists.
  void restart() {
    const auto is_starting = [](const Writer& o) { return o.phase >= kClaim && o.phase < kWalk; };
    if (writers > 2 && std::ranges::any_of(s.writer, is_starting)) return;
    if (s.attempts_used >= attempts) return;
    if (s.attempts_used < writers && s.attempts_used != index_) return;
    v = {.phase = kClaim, .attempt = ++t.attempts_used, .epoch = 1};
    go("starts");
  }

  // S2
  void claim() {
    const int owner = s.claims[w.epoch];
    v.lost = 0;
    if (owner == 0 || owner == w.attempt || (w.lost && mutant == kAnyClaimIsMine)) {
      if (owner == 0) t.claims[w.epoch] = w.attempt;
      t.epoch_of[w.attempt] = w.epoch;
      v.phase = mutant == kReadsBeforeItsClaim ? kWalk : kListBegin;
      go(owner == 0 ? "creates epochs/#" : "finds epochs/#, and takes it for its own", w.epoch);
    } else {
      ++v.epoch;
      go("finds epochs/# taken", w.epoch);
    }
    if (s.answers_lost >= losses) return;
    if (owner == 0) t.claims[w.epoch] = w.attempt;
    lose_answer();
    go("loses the answer about epochs/#", w.epoch);
  }

  // S3
  void begin_listing() {
    v.steady = s.segments;
    v.phase = kListEnd;
    go("begins to list the segments");
  }

  // A listing shows the segments that were there all the time, and perhaps others.
  void end_listing() {
    for (int k = newest(w.steady); k <= newest(s.segments); ++k) {
      if (k != newest(w.steady) && !has(s.segments, k)) continue;
      v.end = k;
      v.last = attempt_of(s.log[k]);
      v.steady = 0;
      v.phase = kWalk;
      go("sees segments up to #", k);
    }
  }

  // S3, S4
  void walk() {
    if (next() > names) return;
    const Object o = s.tail[next()];
    // Only a store that went back lets two attempts claim one epoch.
    const bool has_twin = s.went_back && s.epoch_of[w.last] == w.epoch;
    if ((s.epoch_of[w.last] > w.epoch || has_twin) && mutant != kFencesAfterHigherEpoch) {
      quit();
      go("has read a higher epoch, and gives up");
    } else if (o == 0) {
      v.phase = kFence;
      go("finds no tail/#", next());
    } else if (previous_of(o) != w.last) {
      quit();
      go("gives up at tail/#", next());
    } else {
      v.end = next();
      v.last = attempt_of(o);
      if (o != s.log[next()]) v.misled = 1;
      go("reads tail/#", next());
    }
  }

  // S5
  void check_after_fence() {
    if (!fencing_check_passes(s, w) && mutant != kLeadsWithoutCheck) {
      if (s.log[w.end] != s.tail[w.end]) met.stale_fence = true;
      quit();
      return go("finds a higher epoch, and gives up");
    }
    if (!audit(s)) return;
    if (attempt_of(s.log[w.end]) != w.attempt) v.misled = 1;
    v.leads = 1;
    v.phase = kAppend;
    // The history of a mutant goes on, until a user is harmed.
    if (v.misled && mutant == kNone) t.harm = kLeadsMisled;
    go("leads");
  }

  // S4, S6, S7: a fence, or a commit.
  void append() {
    if (next() > names) return;
    if (create(t, next(), mine())) {
      count_as_stored(w.leads ? "creates tail/#, and acknowledges" : "creates the fence tail/#");
    } else if (w.lost && mutant == kExistsMeansMine) {
      count_as_stored("hears that tail/# exists, and takes it for its own");
    } else if (w.lost && w.leads && mutant == kExistsMeansNever) {
      report_never("hears that tail/# exists, and reports never");
    } else {
      v.phase = kCompare;
      go("hears that tail/# exists", next());
    }
    if (w.lost && w.leads && s.tail[next()] == 0 && mutant == kAbsentMeansNever)
      report_never("finds no tail/#, and reports never");

    if (s.answers_lost >= losses) return;
    create(t, next(), mine());
    lose_answer();
    go("sends tail/#, which arrives; the answer is lost", next());
    if (s.late_name != 0) return;
    t.late_name = next();
    t.late_object = mine();
    lose_answer();
    go("sends tail/#, which is delayed; no answer comes", next());
  }

  // S8
  void compare() {
    if (s.tail[next()] == mine()) {
      count_as_stored("reads its own bytes in tail/#");
    } else if (w.leads) {
      quit();
      go("is fenced at tail/#; the outcome is unknown", next());
    } else {
      v.lost = 0;
      v.phase = kWalk;
      go("reads on");
    }
  }

  // S23, S24. False: the step is over.
  bool audit(const State& store) {
    if (!w.broke || mutant == kAcknowledgesAfterBreak) return true;
    if (audit_passes(store, w)) {
      v.broke = 0;
      return true;
    }
    quit();
    go("finds by its audit that the log is not its own, and stops");
    return false;
  }

  void count_as_stored(const char* what) {
    if (w.leads && !audit(t)) return;
    if (w.leads && w.broke) met.commit_after_audit = true;
    v.end = next();
    v.last = w.attempt;
    v.lost = 0;
    v.phase = w.leads ? kAppend : kCheck;
    if (w.leads && (t.log[next()] != mine() || w.misled)) t.harm = kAcknowledgedAndLost;
    if (w.leads && s.attempts_used > 1 && s.image != 0 && s.tail[2] == 0)
      met.commit_after_trim = true;
    go(what, next());
  }

  void report_never(const char* what) {
    t.never_name = next();
    t.never_object = mine();
    quit();
    go(what, next());
  }

  void lose_answer() {
    ++t.answers_lost;
    v.lost = 1;
  }

  // Forgets all that its janitor does not need.
  void quit() {
    v.phase = kIdle;
    v.last = v.lost = v.misled = v.steady = 0;
    if (!v.leads) v = {};
  }

  int index_;
};

// It knows what its writer has committed. It knows of a segment when it has stored or listed it.
class JanitorSteps : Process {
 public:
  JanitorSteps(const State& state, int index, const Emit& emit)
      : Process(state, index, kWho[index], emit) {}

  void run() {
    if (!w.leads || w.broke) return;
    pack();
    store_image();
    check();
    trim();
    purge();
  }

 private:
  static constexpr const char* kWho[kWritersMax] = {"A's janitor", "B's janitor", "C's janitor"};

  // S13
  int purgeable() const {
    const int covered = mutant == kPurgesWithoutImage ? w.end : s.image;
    return std::min(covered, w.packed - (mutant == kPurgesTheNewestSegment ? 0 : 1));
  }

  // S10
  void pack() {
    // The other rules hold even if it does not wait for the next segment. S23 relies on that wait.
    if (w.packed + accidents >= w.end) return;
    const int k = ++v.packed;
    const bool purged = k <= s.image && k <= newest(s.segments);
    if (has(s.segments, k) || purged) return go("knows of segment #", k);
    if (mutant == kTrimsBeforePacking) return go("begins to store segment #", k);
    t.segments |= 1 << k;
    go("stores segment #", k);
  }

  // The search of three writers has no images.
  void store_image() {
    if (writers > 2 || s.image >= w.end) return;
    t.image = w.end;
    go("stores the image of #", w.end);
  }

  // S11, S13: a fencing check that passes allows all removals that are due at that moment.
  void check() {
    const bool early = mutant == kChecksBeforePacking;
    const bool due = w.may_trim < w.packed || w.may_purge < purgeable();
    if (!fencing_check_passes(s, w) || !(due || (early && !w.checked_early))) return;
    v.may_trim = w.packed;
    v.may_purge = std::max(purgeable(), 0);
    v.checked_early = early;
    go("finds no higher epoch");
  }

  // S11, S12. Removals come in any order, and at any later time.
  void trim() {
    const int last = mutant == kTrimsWithoutCheck || w.checked_early ? w.packed : w.may_trim;
    for (int k = 1; k <= last; ++k) {
      if (s.tail[k] == 0 || (is_fence(s.log[k]) && mutant != kTrimsFences)) continue;
      t.tail[k] = 0;
      go("removes tail/#", k);
    }
  }

  // S13
  void purge() {
    const int last = mutant == kPurgesWithoutCheck ? purgeable() : w.may_purge;
    for (int k = 1; k <= last; ++k) {
      if (!has(s.segments, k)) continue;
      t.segments &= ~(1 << k);
      for (Writer& other : t.writer) other.steady &= ~(1 << k);
      go("removes segment #", k);
    }
  }
};

// S9
void read_tail(const State& s, const Emit& emit) {
  const int k = s.read + 1;
  const Object o = s.tail[k];
  if (o == 0 || (previous_of(o) != s.read_last && mutant != kReaderIgnoresTheChain)) return;
  State t = s;
  t.read = k;
  t.read_last = attempt_of(o);
  if (o != s.log[k]) {
    t.read_misled = 1;
    met.reader_meets_stale_fence = true;
  }
  if (!is_fence(o) || mutant == kReaderGivesOutFences) {
    t.given = k;
    if (t.read_misled) t.harm = kReaderMisled;
    emit(t, {"reader", "reads tail/#, and gives out all up to it", k});
  } else if (mutant == kFenceConfirmsFence) {
    t.given = s.read;
    if (s.read_misled) t.harm = kReaderMisled;
    emit(t, {"reader", "reads the fence tail/#, and gives out all before it", k});
  } else {
    emit(t, {"reader", "reads the fence tail/#, and holds it back", k});
  }
}

void read_segment(const State& s, const Emit& emit) {
  const int k = s.given + 1;
  if (!has(s.segments, k) && k > s.image) return;
  State t = s;
  t.read = t.given = k;
  t.read_last = attempt_of(s.log[k]);
  t.read_misled = 0;
  emit(t, {"reader", "takes # from a segment or an image", k});
}

// --- What must be true in each state ---

const char* violation(const State& s) {
  if (s.harm == kAcknowledgedAndLost) return "an acknowledged transaction is not in the log";
  if (s.harm == kLeadsMisled) return "a writer leads after objects that are not of the log";
  if (s.harm == kReaderMisled) return "a reader gives out what is not in the log";
  for (int k = 1; k <= names && s.log[k] != 0; ++k) {
    const int attempt = attempt_of(s.log[k]), before = attempt_of(s.log[k - 1]);
    if (k > s.image && !has(s.segments, k) && s.tail[k] != s.log[k])
      return "a part of the log is nowhere";
    if (previous_of(s.log[k]) != before) return "the chain is broken";
    if (s.epoch_of[attempt] < s.epoch_of[before]) return "the epoch falls along the log";
    if (k > 1 && attempt != before && s.epoch_of[attempt] == s.epoch_of[before])
      return "two writers have one epoch";
  }
  if (s.never_name != 0 && s.log[s.never_name] == s.never_object)
    return "what was reported as never stored is in the log";
  for (const Writer& w : s.writer)
    if (newest(w.steady) > newest(s.segments)) return "a listing has a segment that is gone";
  return nullptr;
}

struct StoreModel {
  static std::size_t width() { return offsetof(State, writer) + writers * sizeof(Writer); }

  static void steps(const State& s, const Emit& emit) {
    store_steps(s, emit);
    for (int i = 0; i < writers; ++i) {
      WriterSteps(s, i, emit).run();
      JanitorSteps(s, i, emit).run();
    }
    if (!with_reader || s.went_back || s.read >= names) return;
    read_tail(s, emit);
    read_segment(s, emit);
  }

  static std::string describe(const State&, const Step& step) {
    std::string text = std::string(step.who) + ": " + step.what;
    if (const std::size_t at = text.find('#'); at != std::string::npos)
      text.replace(at, 1, std::to_string(step.number));
    return text;
  }

  static const char* inspect(const State& s) { return violation(s); }

  static std::string reached() {
    return std::string(met.commit_after_trim ? " commit-after-trim" : "") +
           (met.stale_fence ? " stale-fence" : "") +
           (met.reader_meets_stale_fence ? " reader-meets-stale-fence" : "") +
           (met.commit_after_audit ? " commit-after-audit" : "");
  }
};

}  // namespace

int main(int argc, char** argv) {
  if (!models::parse_options({argv + 1, argv + argc},
                             {{"names", {&names, 1, kNamesMax}},
                              {"attempts", {&attempts, 1, kAttemptsMax}},
                              {"losses", {&losses, 0, 9}},
                              {"reader", {&with_reader, 0, 1}},
                              {"accidents", {&accidents, 0, 1}},
                              {"writers", {&writers, 2, kWritersMax}},
                              {"millions", {&million_states_max, 1, 2000}}},
                             kMutantNames, mutant))
    return models::kWrongUsage;
  StoreModel model;
  return models::search(model, State{}, million_states_max);
}
