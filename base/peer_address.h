// The address at the other end of a connection.
#pragma once

#include <kj/async-io.h>

#include <string>

namespace varve {

// Without its port. Empty: the system cannot tell it.
std::string address_of_peer(kj::AsyncIoStream& stream);

}  // namespace varve
