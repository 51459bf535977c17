// Tells which process has the other end of a connection on this machine, by the files in /proc.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <vector>

namespace varve {

// The place in `processes` of the one whose socket at 127.0.0.1:`port` is connected to
// 127.0.0.1:`peer_port`; the number of processes when none of them has it.
std::size_t owner_of_connection(std::uint16_t port, std::uint16_t peer_port,
                                const std::vector<pid_t>& processes);

}  // namespace varve
