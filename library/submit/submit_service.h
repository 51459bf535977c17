// Accepts the connections of submitters and readers at a replica. The service looks up each peer's
// permissions, and runs a SubmitSession for the connection. A connection above the limit is refused
// with kBusy.
//
// Owns:    the listener and the sessions.
// Threads: the event loop's.
// Bounds:  `connections_max` is shared out as at a journal node (journal/node/connection_limits.h).
//          Some connections stay reserved for other replicas.
#pragma once

#include <kj/async-io.h>

#include <chrono>
#include <optional>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/node/connection_limits.h"
#include "journal/node/peer_roles.h"
#include "library/state/port_load.h"
#include "library/submit/submit_session.h"

namespace varve {

class SubmitService {
 public:
  // `ground` must outlive the service.
  SubmitService(Seams seams, SubmitContext& ground, PeerRoles roles, unsigned connections_max,
                DescriptorPool* pool = nullptr)
      : seams_(seams),
        ground_(ground),
        roles_(std::move(roles)),
        limits_(seams.clock, connections_max, pool, 0) {}
  ~SubmitService() noexcept(false) {}
  KJ_DISALLOW_COPY(SubmitService);

  void begin(kj::Own<Listener> listener);
  // Of this port and its sessions.
  CallLoad load() const;
  // A connection in memory, for this replica's own submissions.
  kj::Own<kj::AsyncIoStream> connect_here();
  std::size_t open_connections() const { return limits_.open(); }
  std::uint64_t refused() const { return refused_; }
  // Replaces the permissions. A peer that loses a permission also loses its open connections (Q5).
  void set_roles(PeerRoles roles) {
    roles_ = std::move(roles);
    limits_.review_rights();
  }

 private:
  Task<void> accept_all();
  void admit(Accepted accepted);
  bool is_replica(const PeerIdentity& peer) const;
  Task<void> refuse(kj::Own<kj::AsyncIoStream> stream, Error why);
  Task<void> serve(kj::Own<kj::AsyncIoStream> stream, std::string peer, PeerRights rights,
                   std::function<bool()> is_replica);
  // Logs at most one line a second, and drops the others.
  void warn(const std::string& line);

  Seams seams_;
  SubmitContext& ground_;
  PeerRoles roles_;
  AmbiguousNames ambiguous_names_;
  ConnectionLimits limits_;
  kj::Own<Listener> listener_;
  PortLoad load_;
  std::size_t refusing_ = 0;  // connections that wait for their refusal
  std::uint64_t refused_ = 0;
  std::optional<std::chrono::nanoseconds> warned_at_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
