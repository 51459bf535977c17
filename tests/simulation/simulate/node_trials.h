// Trials of single journal nodes. Each one is a row of trials.cc.
#pragma once

#include "tests/simulation/simulate/stage.h"

namespace varve::sim {

// One machine opens more connections than the nodes take, and says nothing. The next leader must
// still get in.
bool flood_the_nodes(Stage& stage);
// A bit flips in a finished segment of one node. The node mends the segment from the others.
bool rot_a_finished_segment(Stage& stage);

}  // namespace varve::sim
