// What the members have told one attempt of a candidate, and how it counts them: protocol R5, R8
// and R33. No I/O.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "journal/wire/wire.h"

namespace varve {

struct SeenCopy {
  wire::CopyState state;
  Configuration configuration;  // of its log; empty when it cannot be read
};
using SeenCopies = std::map<std::string, SeenCopy>;  // by address

// The voters of one configuration that have answered with their own disk.
struct VoterCount {
  std::size_t answered = 0;
  std::size_t hear_a_writer = 0;
  std::string writer_alive;  // as one of these names it
};

// `own`: the writer id of the attempt.
bool hears_writer(const wire::CopyState& state, Uuid own);
VoterCount count_voters(const SeenCopies& seen, const Configuration& counting, Uuid own);

// The copy with the best log; null: there is none.
const SeenCopy* best_seen(const SeenCopies& seen, bool only_sound);
// Some configuration that was seen names a voter there. Which of them counts is not known yet.
bool may_vote(const SeenCopies& seen, const std::string& address);
// The voters that did not refuse are no majority, as far as voters are known.
bool refusals_leave_no_majority(const SeenCopies& seen, const std::vector<Uuid>& refused);

// For people: where the log of a member that has promised ends, and why that may not be enough.
std::string standing_text(const wire::CopyState& state);

}  // namespace varve
