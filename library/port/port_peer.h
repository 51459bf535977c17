// The other end of one connection at either port of a replica: its permissions, the log of its
// refusals, and what it may see of an error.
//
// Threads: that of the connection.
#pragma once

#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/network.h"
#include "journal/node/peer_roles.h"
#include "journal/node/refusal_log.h"
#include "varve/error.h"

namespace varve {

// Of all peers of a port. The exceptions of queries must not use up the lines of the refusals.
struct PeerLogs {
  explicit PeerLogs(const LogSink& log)
      : refusals(log),
        withheld(log, "a peer gets only a part of this error", RefusalLog::kLinesMax) {}

  RefusalLog refusals;
  RefusalLog withheld;
};

class PortPeer {
 public:
  // Takes the identity out of `accepted`. The other three outlive this object. `roles` may change.
  // Only the HTTP port takes proxies.
  PortPeer(Accepted& accepted, const PeerRoles& roles, Clock& clock, PeerLogs& logs,
           bool takes_proxies = false);
  ~PortPeer() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw
  KJ_DISALLOW_COPY(PortPeer);

  // Null: the peer has no certificate.
  const PeerIdentity* identity() const { return identity_.get(); }
  // An error: the port refuses the peer's user, and must serve nothing. See UserCheck.
  const Result<void>& user() const { return user_; }
  bool has_left() const { return !user_ && user_.error().code() == ErrorCode::kClosed; }
  const PeerRights& rights() const { return permissions_; }
  // Whether the peer may see the records of all users. A proxy never may.
  bool reads_log() const { return reads_log_; }
  // Of the people for whom the peer speaks, with rights(). Empty: the peer is no proxy.
  const std::string& proxy_domain() const { return proxy_domain_; }
  const std::string& label() const { return label_; }

  // After a change of the roles. False: the connection must end. The program must not see a name
  // that has left the lists, so another name ends the connection too (Q5).
  bool keeps_rights();
  void note_refusal(std::string_view why) const;

  // What the peer gets in place of this error (Q13).
  Error shown(const Error& error) const;

 private:
  void look_up(const PeerIdentity* identity);

  const PeerRoles& roles_;
  Clock& clock_;
  PeerLogs& logs_;
  const bool takes_proxies_;
  const Result<void> user_;
  PeerRights permissions_{false, false, false, ""};
  bool reads_log_ = false;
  std::string proxy_domain_;
  std::string label_;
  kj::Own<PeerIdentity> identity_;
};

}  // namespace varve
