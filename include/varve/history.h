// The commands `explain`, `replay`, `report` and `serve` for a state machine of your own. The tool
// `varve` has them for the resource manager's state only, because they need your apply().
//
//   int main(int argc, char** argv) {
//     Scheduler state;
//     return varve::history_main(argc, argv, state);
//   }
//
// Link with varve::history (-lvarve_history). docs/reference/history.md describes the commands.
#pragma once

#include "varve/record_finder.h"
#include "varve/state_machine.h"

namespace varve {

// Runs the command that the arguments name, and returns the exit status. The commands only read the
// journal. They load images into `state` and apply transactions to it, on the calling thread.
// `find`: without it `explain` knows no key; the other commands work.
// Precondition: no engine uses `state`.
int history_main(int argc, char** argv, StateMachine& state, RecordFinder find = {});

// The same for a state that finds its records itself. A RecordState (varve/record_state.h) does:
// its keys are MAP/KEY, such as "jobs/7".
template <typename State>
requires requires(State& state) {
  state.find_record(std::string_view());
}
int history_main(int argc, char** argv, State& state) {
  return history_main(argc, argv, state,
                      [&state](std::string_view key) { return state.find_record(key); });
}

}  // namespace varve
