// Counts the clients that have waited long for their TLS handshake, at any port of this process.
// Their heartbeats cannot arrive meanwhile, so a leader lets no lease expire (protocol R107).
#pragma once

#include <atomic>
#include <cstdint>

namespace varve {

inline std::atomic<std::uint64_t> late_handshakes{0};

}  // namespace varve
