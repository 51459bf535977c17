// Lies between TLS and its socket. KJ's TLS reads and writes at most 8 KiB at a time, and each of
// these would be a system call and a packet. This stream reads ahead, and joins such writes.
//
// A write of 8 KiB or more is held back, because more is likely to follow. It leaves with the next
// shorter write, when 128 KiB are held, or when the event loop has nothing else to do.
//
// Owns:    the stream below it.
// Threads: the event loop's.
// Errors:  those of the stream below. The failure of a held write shows at the next write.
#pragma once

#include <kj/async-io.h>

namespace varve {

kj::Own<kj::AsyncIoStream> as_batching_stream(kj::Own<kj::AsyncIoStream> stream);

}  // namespace varve
