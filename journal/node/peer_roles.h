// The lists of an operator: which names in a certificate give which right.
#pragma once

#include <string>
#include <vector>

#include "base/network.h"
#include "journal/node/peer_rights.h"

namespace varve {

struct PeerRoles {
  bool secured = false;  // every peer must show a certificate
  std::vector<std::string> writers;
  std::vector<std::string> readers;
  std::vector<std::string> admins;
  bool operator==(const PeerRoles&) const = default;

  // `peer` is null for a connection without a certificate. It may do everything when the node asks
  // for no certificates, and nothing when it does.
  PeerRights of(const PeerIdentity* peer) const;
};

}  // namespace varve
