// Tells a programmer where apply() has thrown. The text is only for the process's log: it goes
// into no record, and to no client.
#pragma once

#include <string>

#include "varve/state_machine.h"

namespace varve {

// A second base of a state machine whose language gives each exception its stack.
class KnowsThrowPlaces {
 public:
  // The top frames of the exception at that transaction, in one line. Each place is given once.
  virtual std::string take_throw_place(TxId txid) = 0;

 protected:
  ~KnowsThrowPlaces() = default;
};

// The place of the exception at a skipped transaction, or the command that shows that place.
std::string where_thrown(StateMachine& machine, TxId txid);

}  // namespace varve
