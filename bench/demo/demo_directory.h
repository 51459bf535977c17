// The directory of the demo's files, which stays after the demo.
#pragma once

#include <string>

#include "varve/error.h"

namespace varve {

// Makes the directory `keep`, or a temporary one when that is empty. Returns its absolute path.
Result<std::string> make_demo_directory(const std::string& keep);

// Prints how much the images and the logs below the directory take.
void print_sizes(const std::string& directory);

// Shows the first lines of a log and of an image below the directory, each under the command that
// prints them, and says how to remove the directory. Without the tool it says how to get that.
void show_files(const std::string& directory, const std::string& log, const std::string& images);

// The same for a journal on a store.
void show_store(const std::string& address);

}  // namespace varve
