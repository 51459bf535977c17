// What the tools say of the health of a journal (protocol R92 to R94): the faults that only a new
// connection meets, and the trial that takes the tools at their word.
#pragma once

#include <optional>
#include <string>

#include "tests/simulation/simulate/stage.h"

namespace varve::sim {

// Some nodes refuse the new connections of a replica as a writer.
bool refuse_a_writer(Stage& stage);
// Nobody reaches the address at which a replica listens.
bool shut_out_clients(Stage& stage);
// All new connections to and from a replica are refused.
bool end_a_certificate(Stage& stage);

// Asks `safe-to-stop` or the doctor. Returns its name if it says that all is well.
std::optional<std::string> tool_that_agrees(Stage& stage);
// When `safe-to-stop` or the doctor says that all is well, writes work, and go on after the stop.
bool take_the_tools_at_their_word(Stage& stage);

}  // namespace varve::sim
