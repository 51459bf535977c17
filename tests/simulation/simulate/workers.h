// The timers of the simulated program. Ordinary transactions set them, each under a new key.
// Clients and replicas play the workers, which renew the leases, stop and return.
//
// Checks: an acknowledged renewal keeps its lease (R105). A timer expires at one txid (R111). In
// the end all that is due has expired.
#pragma once

#include <string>

#include "tests/simulation/simulate/history.h"
#include "varve/calls.h"
#include "varve/timers.h"

namespace varve::sim {

class Stage;

// A part of a Program, which saves and loads it.
class Roster final : public RecordMaps {
 public:
  Roster(Stage& stage, StateMachine& program);

  void after_transaction(StateMark mark);

 private:
  Reply apply(TxId /*txid*/, Bytes /*transaction*/) override { return {}; }
  void on_expiry(const std::string& key);

  Stage& stage_;
  StateMachine& program_;
  Timers leases_;
  Timers deadlines_;
  Calls<> heartbeats_;
};

}  // namespace varve::sim
