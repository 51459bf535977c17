// Finds the user who owns the other end of a TCP connection on this machine. Without TLS that user
// is all that a port knows of a peer.
//
// Threads: any. A call asks only the kernel, and holds one descriptor meanwhile.
#pragma once

#include <kj/async-io.h>
#include <sys/types.h>

#include <cstdint>

#include "base/peer_address.h"
#include "varve/error.h"

namespace varve {

// The kernel answers on netlink at once. Sandboxes and emulators may have only the tables in /proc,
// which list all sockets.
enum class SocketTable : std::uint8_t { kNetlink, kProc };

// Errors: kClosed: the peer has closed its socket; kNotFound: this network namespace does not have
// that socket; kIo: the table cannot be read.
Result<uid_t> user_of_peer(kj::AsyncIoStream& stream, SocketTable table);

// The check for a port that serves data: only this process's user and root pass. Null: the port
// needs no such check.
UserCheck user_check_of_port(bool has_tls, bool allow_insecure);

}  // namespace varve
