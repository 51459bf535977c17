// The commands that copy a journal and leave it in use: `varve backup` and `varve journal fetch`.
//
// Checks: a run that succeeds has all that was acknowledged before it began.
#pragma once

#include <string>

#include "tests/simulation/simulate/stage.h"

namespace varve::sim {

// Returns the address of the backup. A later run adds to the backup of an earlier one.
std::string back_up_once(Stage& stage);
// All hosts stop, and only the nodes return. The command runs while nobody leads.
bool copy_after_a_full_stop(Stage& stage);

}  // namespace varve::sim
