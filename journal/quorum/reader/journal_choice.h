// Decides which journal a quorum address means, for a process that does not know the journal's
// unique id (its namespace) yet. A host name in the address may lead to a node of another cluster,
// which has a journal of the same name. So one answer proves nothing, and the hosts vote (protocol
// R125). No I/O.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "varve/error.h"
#include "varve/types.h"

namespace varve {

// What one host of the address has answered.
struct JournalVote {
  std::string address;
  bool is_awaited = false;  // the host has neither answered nor failed yet
  Uuid namespace_id{};      // nil: the host has shown no journal
  // The id of the disk or the replica that has answered. A host with several names gets only one
  // vote.
  Uuid voter{};
  std::vector<std::string> members{};  // the nodes that the copy names; may be empty
};

struct JournalChoice {
  Uuid namespace_id;  // nil: no host has shown a journal
  // True if a majority of the hosts has that journal. If false, a later answer may change the
  // choice.
  bool has_majority = false;
};

// `votes` has one entry for each host of the address.
// Errors: kForeign: some hosts have shown a journal, but the answers do not prove which journal the
// address means.
Result<JournalChoice> choose_journal(std::span<const JournalVote> votes);

}  // namespace varve
