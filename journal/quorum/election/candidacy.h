// Becoming the writer: protocol R8 to R13.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal.h"
#include "journal/quorum/election/won_reign.h"
#include "journal/wire/node_connection.h"

namespace varve {

class Arbiter;

struct CandidacyOptions {
  std::chrono::nanoseconds patience =
      std::chrono::seconds(10);  // for a majority, over all attempts
  std::chrono::nanoseconds node_patience = std::chrono::seconds(5);
  std::chrono::nanoseconds retry = std::chrono::milliseconds(50);
  // How often to try with a higher epoch when another candidate holds a promise.
  unsigned attempts = 5;
  // When this is a move from the quorum to a directory: its address (directory_member.h).
  std::string moves_to;
};

struct Candidate {
  JournalIdentity journal;
  std::vector<std::string> addresses;  // of some members, which name the others
  WriterClaim claim;
  // Gives a connection to that node that is open already, or null. May be empty.
  std::function<kj::Own<NodeConnection>(const std::string&)> take_connection;
  // Is told the address of each voter that is asked for its promise. May be empty.
  std::function<void(const std::string&)> on_asking;
  // Gives a network on which a connection to that voter may be ready. May be empty.
  std::function<Network&(const std::string&)> network_for_tail;
  // Lets one voter of a pair be enough (protocol R58). Null: a pair needs both.
  Arbiter* arbiter = nullptr;
};

// Asks the voters for promises, chooses the log to continue, and reads its tail. When it resolves,
// a majority of the voters has promised the epoch.
// Errors: kIo: no majority answered in time (the text says who did not, and why); kFenced: another
// candidate is ahead; kBusy: another writer lives, and the claim has no force; kDamaged: the chosen
// log ends below what is committed; kRefused: the journal has moved away; kForeign: a member has
// the journal in a higher lineage.
Task<Result<WonReign>> win_reign(Seams seams, Candidate candidate, CandidacyOptions options);

}  // namespace varve
