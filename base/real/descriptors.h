// Shares the file descriptors of the process, so that connections never take those of the log.
//
// The first 1,024 are for files and for the program. Of the rest, clients may take six eighths, the
// connections of an embedded node one eighth, and the handshakes of three listeners one eighth. A
// replica's two ports share the clients' part by need.
#pragma once

#include <cstdint>

#include "varve/log_sink.h"

namespace varve {

enum class DescriptorShare : std::uint8_t { kEmbeddedNode = 1, kMainListener = 6 };

// How many of the `wanted` connections the process can have; at least 256 if as many are wanted. It
// first raises the soft limit, if that is needed and the hard limit permits it. A smaller result
// is logged, unless `log` is empty.
std::uint32_t connections_that_fit(std::uint32_t wanted, DescriptorShare share, const LogSink& log);
// How many connections of one listener may wait for the end of their handshake: 64 to 4,096.
std::uint32_t handshakes_that_fit();
// Raises the soft limit by `count`, as far as the hard limit permits.
void allow_more_descriptors(std::uint32_t count);

}  // namespace varve
