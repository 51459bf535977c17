// How a journal node runs.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "base/network.h"
#include "base/peer_address.h"
#include "editlog/recovery/local_log_options.h"
#include "journal/node/append_session.h"
#include "journal/node/copy/node_status.h"
#include "journal/node/peer_rights.h"
#include "journal/node/upkeep/image_keeper.h"
#include "journal/node/upkeep/repair_options.h"
#include "varve/version.h"

namespace varve {

struct NodeOptions {
  std::string name;       // for people
  std::string directory;  // root; made when it is missing (its parent must exist)
  std::string listen;     // host:port; port 0: any
  std::string version = VARVE_VERSION;
  LocalLogOptions log;
  SessionLimits session;
  // A batch up to this is written on the loop itself, while there is one journal only.
  std::uint64_t inline_bytes_max = 1u << 20;
  RepairOptions repair;
  ImageKeeperOptions images;
  unsigned connections_max = 256;
  // For the first message of a new connection.
  std::chrono::nanoseconds open_patience = std::chrono::seconds(10);
  // Between attempts at journals that could not be opened.
  std::chrono::nanoseconds open_again = std::chrono::seconds(5);
  // By the certificate of the peer; null without certificates.
  std::function<PeerRights(const PeerIdentity*)> rights = [](const PeerIdentity*) {
    return PeerRights();
  };
  UserCheck check_user = nullptr;  // null: the peer's user does not matter
  // The status as text, for `varve journal status`.
  std::function<std::string(const NodeStatus&)> render_status = [](const NodeStatus&) {
    return std::string("{}");
  };
};

}  // namespace varve
