// What a peer may do, and what each connection and each request asks for. Pure.
#pragma once

#include <optional>
#include <string>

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

}  // namespace varve
