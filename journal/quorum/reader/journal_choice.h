// Decides which journal an address means. A host's name may lead to a node of another cluster,
// whose journal has the same name, so one answer proves nothing (protocol R125). Pure.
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
  // A majority of the hosts has that journal. Otherwise a later answer may change the choice.
  bool has_majority = false;
};

// `votes` has one entry for each host of the address.
// Errors: kForeign: some hosts have shown a journal, but the answers do not prove which journal the
// address means.
// Errors: kForeign: hosts have shown journals, and none of these is sure enough to be the one.
Result<JournalChoice> choose_journal(std::span<const JournalVote> votes);

}  // namespace varve
