// "memory:NAME": a journal for a program's own tests. Its log and images are in the machine's
// memory, and go with the process.
//
// Threads: any.
#pragma once

#include "varve/engine.h"
#include "varve/error.h"

namespace varve {

// Gives `options` a place in memory when that is what their journal asks for. The same name is the
// same place for as long as this process lives, so a test can open an engine again.
Result<void> place_in_memory(Options& options);

// Moves the wall clock of a journal that place_in_memory() has named, and returns how far it is
// ahead. nullopt: it is another journal.
std::optional<std::chrono::microseconds> move_clock_in_memory(const std::string& journal,
                                                              std::chrono::microseconds by);

}  // namespace varve
