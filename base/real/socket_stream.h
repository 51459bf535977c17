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

#include <cstddef>
#include <optional>

namespace varve {

// A second base class of that stream, for a layer that needs a promise only when it must wait.
// Precondition: no read, or no write, of the stream itself is under way.
class DirectSocket {
 public:
  virtual kj::Promise<void> when_readable() = 0;
  // 0: the stream has ended; nullopt: nothing has come.
  virtual std::optional<std::size_t> read_now(kj::ArrayPtr<kj::byte> room) = 0;
  // Returns how many bytes the kernel has taken. The next write of the stream reports an error.
  virtual std::size_t write_now(const void* bytes, std::size_t size) = 0;
  // About how many bytes the kernel would take now.
  virtual std::size_t room_to_write() = 0;

 protected:
  ~DirectSocket() = default;
};

// `socket` must not block.
kj::Own<kj::AsyncIoStream> socket_stream_of(kj::UnixEventPort& port, kj::AutoCloseFd socket);

// Takes the socket out of a stream on which no read and no write is under way. Gives the same
// stream back when it has no socket, or when the process has no descriptor to spare. In the second
// case this thread blocks SIGPIPE from then on.
kj::Own<kj::AsyncIoStream> as_socket_stream(kj::UnixEventPort& port,
                                            kj::Own<kj::AsyncIoStream> stream);

}  // namespace varve
