// A connected socket that is read only when the kernel has said that there is something to read.
//
// KJ's own stream asks the kernel at each read, and waits only when nothing was there. Between two
// appends nothing is there, so half of its reads are in vain (decision 5).
//
// Owns:    the socket.
// Threads: the event loop's.
// Errors:  a read or a write that fails gives a KJ exception of type DISCONNECTED.
#pragma once

#include <kj/async-io.h>
#include <kj/async-unix.h>

namespace varve {

// Takes the socket out of a stream on which no read and no write is under way. Gives the same
// stream back when it has no socket, or when the process has no descriptor to spare. In the second
// case this thread blocks SIGPIPE from then on.
kj::Own<kj::AsyncIoStream> as_socket_stream(kj::UnixEventPort& port,
                                            kj::Own<kj::AsyncIoStream> stream);

}  // namespace varve
