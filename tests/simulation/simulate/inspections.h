// Trials in which an operator looks at a running journal. Each one is a row of trials.cc.
#pragma once

#include "tests/simulation/simulate/stage.h"

namespace varve::sim {

// `journal status` of a store or a shared directory names all that was acknowledged.
bool ask_for_the_status(Stage& stage);
// A viewer reads the log from the nodes, from any txid on, also while faults strike.
bool view_the_log_of_nodes(Stage& stage);

}  // namespace varve::sim
