// What a peer may do, and what each connection and each request asks for. Pure.
#pragma once

#include <optional>
#include <string>

#include "base/network.h"
#include "journal/wire/wire.h"

namespace varve {

struct PeerRights {
  bool write = true;
  bool read = true;
  bool admin = true;
  std::string name;  // by which the certificate was found in a list; empty: in none
  bool status = false;  // it may ask for the status and the replicas, as with each other right

  bool any() const { return write || read || admin || status; }
  bool includes(const PeerRights& other) const {
    return (write || !other.write) && (read || !other.read) && (admin || !other.admin) &&
           (any() || !other.status);
  }
};

// Why a peer with these rights may not do this; nullopt: it may.
std::optional<wire::Refusal> objection(const PeerRights& rights, const wire::Open& open);
std::optional<wire::Refusal> objection(const PeerRights& rights, const wire::Request& request);
// True for the steps by which a host replaces its own lost copy (protocol R165). A writer may take
// them, because it could append such a configuration anyway. `members` is that of the node's copy.
bool replaces_own_copy(const PeerIdentity& peer, const wire::Request& request,
                       const std::string& members);

}  // namespace varve
