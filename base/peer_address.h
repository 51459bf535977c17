// What the system knows of the other end of a connection.
#pragma once

#include <kj/async-io.h>

#include <string>

#include "varve/error.h"

namespace varve {

// Without its port. Empty: the system cannot tell it.
std::string address_of_peer(kj::AsyncIoStream& stream);

// Decides by the peer's user whether a port serves a connection. After kClosed the peer has left,
// and needs no answer. Each other error is the refusal.
using UserCheck = Result<void> (*)(kj::AsyncIoStream& stream);

}  // namespace varve
