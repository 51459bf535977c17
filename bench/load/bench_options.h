// Functions that all benchmarks use.
#pragma once

#include <string>

#include "varve/engine.h"

namespace varve {

// The journal is in `directory`/journal, the images in `directory`/images. There are no
// automatic checkpoints. Errors go to standard error. Creates `directory` when its parent
// exists.
Options bench_options(const std::string& directory);

std::string journal_directory(const Options& options);

// Makes the directory, whose parent must exist, and returns its absolute path. kExists: it is
// there.
Result<std::string> make_new_directory(const std::string& directory);

// Waits until this process has finished its writes in the background, such as preparing a
// segment.
void wait_for_quiet_disk();

}  // namespace varve
