// The directory of the demo's files, which stays after the demo.
#pragma once

#include <string>

#include "varve/error.h"

namespace varve {

// Makes the directory `keep`, or a temporary one when that is empty. Returns its absolute path.
Result<std::string> make_demo_directory(const std::string& keep);

// Prints how much the images and the logs below the directory take.
void print_sizes(const std::string& directory);

// Prints commands that a reader can copy into a shell: they look at a log and at images below the
// directory, and remove it. When the tool for this is not built yet, the first one builds it.
void print_commands(const std::string& directory, const std::string& log,
                    const std::string& images);

// The same for a journal on a store.
void print_store_commands(const std::string& address);

}  // namespace varve
