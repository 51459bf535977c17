// The states that the members have reported to one attempt of a candidate, and the functions that
// count them. A copy counts only at the address where the configuration names its disk (R5). The
// candidate asks for promises only after a majority has answered (R8) and, unless it uses force, a
// majority hears no live writer (R33). No I/O.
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

// Counts the voters of one configuration that have answered with the disk that the configuration
// names.
struct VoterCount {
  std::size_t answered = 0;
  std::size_t hear_a_writer = 0;
  std::string writer_alive;  // the live writer, as one of the voters that hear it names it
};

// True if the copy takes another writer for alive. `own`: the writer id of this attempt.
bool hears_writer(const wire::CopyState& state, Uuid own);
VoterCount count_voters(const SeenCopies& seen, const Configuration& counting, Uuid own);

// The copy with the best log; null: there is none.
const SeenCopy* best_seen(const SeenCopies& seen, bool only_sound);
// True if any configuration seen so far names a voter at `address`. The candidate does not know yet
// which of the configurations counts.
bool may_vote(const SeenCopies& seen, const std::string& address);
// True if too few of the voters that have answered are left after the refusals: fewer than
// `majority`, or no majority of those that have answered. A silent voter does not count (R72).
bool refusals_leave_no_majority(const SeenCopies& seen, const std::vector<Uuid>& refused,
                                std::size_t majority);

// For people: where the log of a member that has promised ends, and why that may not be enough.
std::string position_text(const wire::CopyState& state);

}  // namespace varve
