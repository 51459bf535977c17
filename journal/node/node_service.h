// Takes the connections of a journal node, and hands each to the session that its first message
// asks for.
//
// Owns:    the listener, and every connection.
// Threads: the event loop's.
// Errors:  an error on a connection ends that connection only.
// Bounds:  connections (connection_limits.h), and the time until the first message.
#pragma once

#include <kj/memory.h>

#include <cstdint>
#include <memory>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/node/connection_limits.h"
#include "journal/node/control_session.h"
#include "journal/node/hosted_journals.h"
#include "journal/node/node_options.h"
#include "journal/node/refusal_log.h"
#include "journal/wire/stream_channel.h"
#include "journal/wire/wire.h"

namespace varve {

class NodeService {
 public:
  using StatusOf = std::function<NodeStatus(const std::string& journal)>;

  // `options` and `journals` outlive this object. `status`: see ControlSession::Node.
  NodeService(Seams seams, const NodeOptions& options, Uuid boot, HostedJournals& journals,
              StatusOf status);
  ~NodeService() noexcept(false);
  KJ_DISALLOW_COPY(NodeService);

  void begin(kj::Own<Listener> listener);
  // Takes no more connections, and ends those there are.
  void stop();
  // Ends the connections of each peer to which NodeOptions::rights gives less than before.
  void review_rights() { limits_.review_rights(); }

  // Precondition: begin(), no stop().
  unsigned port() const { return listener_->port(); }
  std::size_t connections() const { return limits_.open(); }
  std::uint64_t refused_connections() const { return refused_connections_; }

 private:
  // What the peer of one connection may do.
  struct Grant {
    kj::Own<PeerIdentity> peer;  // null: it has no certificate
    PeerRights rights;
    std::string member_of;  // the journal that it may read only as a member; empty: none
    std::string label;      // for the log
    std::string journal{};  // that the connection has named
    Result<void> user{};    // the error refuses the peer's user
  };
  using SharedGrant = std::shared_ptr<Grant>;

  Task<void> accept_all();
  bool admit(Accepted accepted);
  bool holds(const Grant& grant) const;
  Task<void> watch_membership(SharedGrant grant);
  std::string member_name(const PeerIdentity& peer) const;
  bool is_member(const std::string& journal, const PeerIdentity* peer) const;
  Task<void> serve(kj::Own<StreamChannel> channel, SharedGrant grant);
  Task<void> serve_append(HostedJournal& journal, kj::Own<StreamChannel> channel,
                          wire::OpenAppend open);
  Task<void> serve_signs(HostedJournal& journal, kj::Own<StreamChannel> channel,
                         wire::OpenSigns writer);
  Task<void> serve_replica(HostedJournal& journal, kj::Own<StreamChannel> channel,
                           wire::ReplicaInfo replica, const PeerIdentity* peer);
  Task<void> refuse(kj::Own<StreamChannel> channel, wire::Refusal refusal);

  Seams seams_;
  const NodeOptions& options_;
  HostedJournals& journals_;
  RefusalLog refusals_;
  const ControlSession::Node node_;
  ConnectionLimits limits_;
  std::uint64_t refused_connections_ = 0;
  kj::Own<Listener> listener_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
