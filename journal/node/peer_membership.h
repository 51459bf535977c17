// Whether a peer is a member of a journal. It is when the journal's configuration has an address on
// the host that the peer's certificate names.
//
// A node shows the same certificate to those that connect to it and when it connects to others. So
// members may read each other's copies without being listed as readers (docs/operating/tls.md).
#pragma once

#include <string>

#include "base/network.h"

namespace varve {

// The host by which the configuration names the peer; empty: the peer is no member.
// `configuration` is encoded. One that does not decode names no member.
std::string member_host(const std::string& configuration, const PeerIdentity& peer);

}  // namespace varve
