// The states that the members have reported to one attempt of a candidate, and the functions that
// count them. A copy counts only at the address where the configuration names its disk (R5). The
// candidate needs the counts before it asks for promises: a majority must have answered (R8).
// Unless the election is forced, a majority must also hear no live writer (R33). No I/O.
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
  // The newest configuration in the copy's log; empty if that configuration cannot be read.
  Configuration configuration;
};
using SeenCopies = std::map<std::string, SeenCopy>;  // by address

// The result of count_voters(). A voter counts only if it has answered with the disk that the
// configuration names.
struct VoterCount {
  std::size_t answered = 0;       // the voters that have answered
  std::size_t hear_a_writer = 0;  // the voters for which hears_writer() is true
  std::string writer_alive;       // the name of that live writer, for messages
};

// True if the node of this copy believes that another writer is alive. `own` is the writer id of
// this attempt.
bool hears_writer(const wire::CopyState& state, Uuid own);
VoterCount count_voters(const SeenCopies& seen, const Configuration& counting, Uuid own);

// Returns the copy with the best log: the highest epoch, and then the highest txid. Returns null if
// no copy qualifies.
const SeenCopy* best_seen(const SeenCopies& seen, bool only_sound);
// True if any configuration seen so far names a voter at `address`. All of them are searched,
// because the candidate has not yet chosen the log whose configuration decides (R11).
bool may_vote(const SeenCopies& seen, const std::string& address);
// True if the candidate should give up because voters have refused their promise (R72). `refused`
// has the disks of those voters; if it is empty, the result is false. Otherwise the function counts
// the voters that have answered and have not refused. The candidate gives up if they are fewer than
// `majority`, or are at most half of the voters that have answered.
bool refusals_leave_no_majority(const SeenCopies& seen, const std::vector<Uuid>& refused,
                                std::size_t majority);

// Returns a text for error messages: where the log of a member ends, and whether that log is
// uncertain or corrupt. The member has given its promise.
std::string position_text(const wire::CopyState& state);

}  // namespace varve
