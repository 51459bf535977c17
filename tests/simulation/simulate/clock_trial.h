// A trial in which all wall clocks are wrong by days for a while, forwards or backwards.
#pragma once

namespace varve::sim {

class Stage;

// Checks: a backup keeps its history (R137), and a restore by time finds its moment (R135).
bool step_the_wall_clocks(Stage& stage);

}  // namespace varve::sim
