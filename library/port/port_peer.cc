#include "library/port/port_peer.h"

#include <utility>

#include "base/confidential.h"
#include "base/result.h"

namespace varve {

PortPeer::PortPeer(Accepted& accepted, const PeerRoles& roles, Clock& clock, PeerLogs& logs,
                   bool takes_proxies)
    : roles_(roles),
      clock_(clock),
      logs_(logs),
      takes_proxies_(takes_proxies),
      user_(roles.check_user == nullptr ? ok() : roles.check_user(*accepted.stream)) {
  if (user_) look_up(accepted.identity.get());
  label_ = peer_label(accepted, permissions_.name);
  identity_ = kj::mv(accepted.identity);
}

void PortPeer::look_up(const PeerIdentity* identity) {
  std::optional<PeerRoles::Proxy> proxy = takes_proxies_ ? roles_.proxy_of(identity) : std::nullopt;
  permissions_ = proxy ? proxy->rights : roles_.of_client(identity);
  proxy_domain_ = proxy ? proxy->domain : "";
  reads_log_ = identity == nullptr
                   ? !roles_.secured
                   : !proxy && roles_.log_readers.find(identity->names()) != nullptr;
}

bool PortPeer::keeps_rights() {
  const PeerRights before = permissions_;
  const bool read_log = reads_log_;
  const std::string domain = proxy_domain_;
  look_up(identity());
  return permissions_.includes(before) && (reads_log_ || !read_log) &&
         (before.name.empty() || (permissions_.name == before.name && proxy_domain_ == domain));
}

void PortPeer::note_refusal(std::string_view why) const {
  logs_.refusals.note(clock_.now(), label_, why);
}

Error PortPeer::shown(const Error& error) const {
  if (!is_confidential(error.text())) return error;
  if (reads_log_) return revealed(error);
  // The replica logs its own failures, but not the exception of a query or a call.
  if (error.code() == ErrorCode::kRefused && error.cause() != ErrorCause::kSkipped)
    logs_.withheld.note(clock_.now(), label_, error.text());
  return {error.code(), withheld(error.text()), error.cause()};
}

}  // namespace varve
