#include "library/port/port_peer.h"

#include <utility>

#include "base/confidential.h"
#include "base/result.h"

namespace varve {

PortPeer::PortPeer(Accepted& accepted, const PeerRoles& roles, Clock& clock, PeerLogs& logs)
    : roles_(roles),
      clock_(clock),
      logs_(logs),
      user_(roles.check_user == nullptr ? ok() : roles.check_user(*accepted.stream)),
      permissions_(user_ ? roles.of_client(accepted.identity.get())
                         : PeerRights{false, false, false, ""}),
      label_(peer_label(accepted, permissions_.name)),
      identity_(kj::mv(accepted.identity)) {}

bool PortPeer::keeps_rights() {
  const PeerRights before = std::exchange(permissions_, roles_.of_client(identity()));
  return permissions_.includes(before) && (before.name.empty() || permissions_.name == before.name);
}

void PortPeer::note_refusal(std::string_view why) const {
  logs_.refusals.note(clock_.now(), label_, why);
}

Error PortPeer::shown(const Error& error) const {
  if (!is_confidential(error.text())) return error;
  if (identity() == nullptr || roles_.log_readers.find(identity()->names()) != nullptr)
    return revealed(error);
  // The replica logs its own failures, but not the exception of a query or a call.
  if (error.code() == ErrorCode::kRefused && error.cause() != ErrorCause::kSkipped)
    logs_.withheld.note(clock_.now(), label_, error.text());
  return {error.code(), withheld(error.text()), error.cause()};
}

}  // namespace varve
