// Errors that KJ throws, as people read them.
#pragma once

#include <kj/exception.h>

#include <string>

namespace varve {

// What happened, in one line: without file, line and stack, and without the names of calls and
// variables that KJ puts around it.
std::string cause_of(const kj::Exception& error);

// A broken connection, as the network's seam throws it.
kj::Exception disconnected(const std::string& why);

// "DOING: cause", unless the cause says itself what was being done.
std::string failure_while(const std::string& doing, const kj::Exception& error);

}  // namespace varve
