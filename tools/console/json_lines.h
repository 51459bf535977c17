// --json for the commands that print only lines for people.
#pragma once

#include <functional>

namespace varve {

// Runs `command` in a child process. Prints each line of its standard output as {"step":LINE}, and
// then {"exit_status":N}. Returns that status.
// Precondition: the process has one thread.
int run_with_json_lines(const std::function<int()>& command);

}  // namespace varve
