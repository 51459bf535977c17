// Shares the file descriptors of the process, so that connections never take those of the log.
//
// The first 1,024 are for files and for the program. Of the rest, clients may take six eighths, the
// connections of an embedded node one eighth, and the handshakes of two listeners one eighth. An
// HTTP port takes as much as a node, and leaves four eighths to the other clients.
#pragma once

#include <cstdint>

#include "varve/log_sink.h"

namespace varve {

enum class DescriptorShare : std::uint8_t { kEmbeddedNode = 1, kBesideHttp = 4, kMainListener = 6 };

// How many of the `wanted` connections the process can have; at least 256 if as many are wanted. It
// first raises the soft limit, if that is needed and the hard limit permits it. A smaller result
// is logged, unless `log` is empty.
std::uint32_t connections_that_fit(std::uint32_t wanted, DescriptorShare share, const LogSink& log);
// How many connections of one listener may wait for the end of their handshake: 64 to 4,096.
std::uint32_t handshakes_that_fit();
// Raises the soft limit by `count`, as far as the hard limit permits.
void allow_more_descriptors(std::uint32_t count);

}  // namespace varve
