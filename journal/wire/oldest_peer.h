// The oldest release that may run beside this one. A rolling upgrade leads here only from that
// release, and a peer of an older release is refused (protocol R46).
#pragma once

#include <string_view>

#include "varve/error.h"

namespace varve {

// The refusal of `peer`, with what the operator can do.
Error peer_is_too_old(std::string_view peer);

// Fails with that refusal if `release`, such as "1.2.3", is too old.
Result<void> check_release_of(std::string_view peer, std::string_view release);

}  // namespace varve
