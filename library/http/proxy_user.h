// People behind a proxy: the name under which such a request acts, and the pages that may send one.
// docs/operating/proxy.md has the rules.
#pragma once

#include <string>
#include <vector>

#include "base/http/http_stream.h"
#include "journal/node/peer_roles.h"
#include "library/port/port_peer.h"
#include "varve/error.h"

namespace varve {

// The person that a proxy names, or else the peer's own name. `origins` are those of the pages that
// may send requests through a proxy. Errors: kPermission.
Result<std::string> caller_of(const HttpHead& head, const PortPeer& peer, const PeerRoles& roles,
                              const std::vector<std::string>& origins);

}  // namespace varve
