// How a replica's process talks to the one that has started it (ReplicaChild): in lines on its
// standard input and output. First it prints "listens at PORT". Then it reads commands, and prints
// "done", or why not, when one is done.
#pragma once

#include <functional>
#include <string>

#include "varve/error.h"
#include "varve/log_sink.h"

namespace varve {

// Returns when the commands end. `port`: of the replica's journal node; 0: it has none.
void serve_commands(unsigned port, const std::function<Result<void>(const std::string&)>& obey);

// A log in a file: when replicas die, the others have much to say.
LogSink log_to(const std::string& path);

}  // namespace varve
