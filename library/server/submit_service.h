// The port at which a replica serves submitters and readers. On each thread of the port, the
// service looks up a new peer's permissions, and runs a SubmitSession for the connection. A
// connection above the limit is refused with kBusy.
//
// Owns:    the port and the sessions.
// Threads: the loop's.
// Bounds:  `connections_max` is shared out as at a journal node (journal/node/connection_limits.h).
//          Some connections stay reserved for other replicas.
#pragma once

#include <kj/async-io.h>

#include <atomic>
#include <chrono>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/node/connection_limits.h"
#include "journal/node/peer_roles.h"
#include "library/port/io_port.h"
#include "library/port/port_peer.h"
#include "library/server/submit_context.h"

namespace varve {

class SubmitService {
 public:
  // `threads`, `context` and `pool` must outlive the service. `listener` is from threads.listen().
  SubmitService(Seams seams, IoThreads& threads, kj::Own<Listener> listener, SubmitContext& context,
                const PeerRoles& roles, unsigned connections_max, DescriptorPool* pool = nullptr);
  ~SubmitService() noexcept(false) {}
  KJ_DISALLOW_COPY(SubmitService);

  // Tells the sessions that the role or the directory has changed.
  void announce();
  // Replaces the permissions. A peer that loses a permission also loses its open connections (Q5).
  // The result resolves when all threads have done that; the change needs no wait for it.
  Task<void> set_roles(const PeerRoles& roles);
  // Sends the last answers, and ends all connections.
  Task<void> stop() { return port_->stop(); }

  // Of this port and its sessions.
  CallLoad load() const;
  // A connection in memory, for this replica's own submissions.
  kj::Own<kj::AsyncIoStream> connect_here();
  std::size_t open_connections() const { return limits_.open(); }
  // For want of room, or in the handshake.
  std::uint64_t refused() const { return refused_; }

 private:
  class OnThread;

  // Logs at most one line a second, and drops the others. Any thread.
  void warn(const std::string& line);

  Seams seams_;
  SubmitContext& context_;
  OnThread* on_loop_ = nullptr;  // null after stop()

  // All threads use these.
  ConnectionLimits limits_;
  PortLoad load_;
  std::vector<std::atomic<std::chrono::nanoseconds>> oldest_waits_;  // see SessionThread
  std::atomic<std::size_t> refusing_ = 0;  // connections that wait for their refusal
  std::atomic<std::uint64_t> refused_ = 0;
  PeerLogs logs_{seams_.log};
  std::mutex logging_;  // for the next two
  AmbiguousNames ambiguous_names_;
  std::optional<std::chrono::nanoseconds> warned_at_;

  std::optional<IoPort> port_;  // destroyed first
};

}  // namespace varve
