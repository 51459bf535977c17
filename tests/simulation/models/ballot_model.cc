// The requests that decide one ballot: rule R53 of docs/internals/protocol.md. See README.md.
#include <cstddef>
#include <iterator>
#include <string>
#include <string_view>

#include "tests/simulation/models/search.h"

namespace {

using models::u8;

enum Mutant { kNone, kVerdictBeforeAnAnswer, kOtherTokenStays, kWinsWithoutLastRead, kMutants };
constexpr std::string_view kMutantNames[] = {"none", "verdict_before_an_answer",
                                             "other_token_stays", "wins_without_last_read"};
static_assert(std::size(kMutantNames) == kMutants);

int mutant = kNone;
int deletions_max = 0;

// The answer that a voter waits for.
enum Phase : u8 { kFirstRead, kCreation, kRemoval, kLastRead };

struct Voter {
  u8 token;  // the arbiter has it
  u8 phase;
  u8 creates, removes;  // it has sent that request, which may arrive at any time, and again
  u8 has_heard;         // an answer of the arbiter
  u8 deaf;              // its requests arrive, and no answer does
  u8 won;
};
struct State {
  Voter voter[2];
  u8 verdict;  // 1 + the voter that it names; 0: there is none
  u8 deletions;
};

struct Step {
  int voter;
  const char* what;
};

// A request takes effect, and its answer arrives. A late answer is the same as a slow voter.
template <class Emit>
void answered_step(const State& s, int v, Emit emit) {
  State t = s;
  Voter& own = t.voter[v];
  own.has_heard = 1;
  if (own.phase == kFirstRead) {
    if (own.token) {
      own.phase = kCreation;
      own.creates = 1;
    }
    emit(t, Step{v, "reads its token first"});
  } else if (own.phase == kCreation) {
    if (!t.verdict) t.verdict = u8(v + 1);
    own.phase = t.verdict == v + 1 ? kRemoval : kFirstRead;
    if (own.phase == kRemoval && mutant != kOtherTokenStays) own.removes = 1;
    emit(t, Step{v, "creates the verdict, or reads it"});
  } else if (own.phase == kRemoval) {
    if (own.removes) t.voter[1 - v].token = 0;
    own.phase = kLastRead;
    emit(t, Step{v, "removes the other token"});
  } else {
    if (own.token || mutant == kWinsWithoutLastRead) own.won = 1;
    own.phase = kFirstRead;
    emit(t, Step{v, "reads its token again"});
  }
}

template <class Emit>
void voter_steps(const State& s, int v, Emit emit) {
  const auto step = [&](bool possible, const char* what, auto change) {
    State t = s;
    change(t);
    if (possible) emit(t, Step{v, what});
  };
  const Voter& own = s.voter[v];
  if (!own.deaf) answered_step(s, v, emit);
  step(true, "begins again", [v](State& t) { t.voter[v].phase = kFirstRead; });
  step(!s.voter[1 - v].deaf, "receives no more", [v](State& t) { t.voter[v].deaf = 1; });
  step(mutant == kVerdictBeforeAnAnswer, "sends its verdict beside the first read",
       [v](State& t) { t.voter[v].creates = 1; });
  step(own.creates && !s.verdict, "gets the verdict, and no answer",
       [v](State& t) { t.verdict = u8(v + 1); });
  step(own.removes, "removes the other token, and gets no answer",
       [v](State& t) { t.voter[1 - v].token = 0; });
  if (s.deletions == deletions_max) return;
  step(own.token, "loses its token", [v](State& t) { t.voter[v].token = 0, ++t.deletions; });
  step(s.verdict == v + 1, "loses its verdict", [](State& t) { t.verdict = 0, ++t.deletions; });
}

class BallotModel {
 public:
  static std::size_t width() { return sizeof(State); }

  template <class Emit>
  static void steps(const State& s, Emit emit) {
    for (int v = 0; v < 2; ++v) voter_steps(s, v, emit);
  }

  static std::string describe(const State& /*next*/, Step step) {
    return std::string(step.voter == 0 ? "A " : "B ") + step.what;
  }

  const char* inspect(const State& s) {
    if (s.voter[0].won && s.voter[1].won) return "both voters win";
    for (int v = 0; v < 2; ++v) {
      const Voter& own = s.voter[v];
      const Voter& other = s.voter[1 - v];
      if (!own.deaf || own.won || s.deletions > 0) continue;
      const bool blocks = s.verdict == v + 1 || !other.token;
      if (blocks && !own.has_heard) return "a voter that never heard the arbiter stops the other";
      other_wins_ |= other.won != 0;
      deaf_winner_ |= blocks;
    }
    return nullptr;
  }

  std::string reached() const {
    return std::string(other_wins_ ? " the-hearing-voter-wins" : "") +
           (deaf_winner_ ? " winner-never-learns" : "");
  }

 private:
  bool other_wins_ = false;
  bool deaf_winner_ = false;  // the limit that the manual names
};

}  // namespace

int main(int argc, char** argv) {
  if (!models::parse_options({argv + 1, argv + argc}, {{"deletions", {&deletions_max, 0, 9}}},
                             kMutantNames, mutant))
    return models::kWrongUsage;
  State start{};
  start.voter[0].token = start.voter[1].token = 1;
  BallotModel model;
  return models::search(model, start, 1);
}
