#include "ha/submit/submit_service.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "base/kj_error.h"

namespace varve {

kj::Own<kj::AsyncIoStream> SubmitService::connect_here() {
  kj::TwoWayPipe pipe = kj::newTwoWayPipe();
  tasks_.add(serve(kj::mv(pipe.ends[0]), "this replica", PeerRights()));
  return kj::mv(pipe.ends[1]);
}

Task<void> SubmitService::accept_all(kj::Own<Listener> listener) {
  while (true) {
    const bool accepted = co_await listener->accept().then(
        [this](Accepted&& connection) {
          admit(kj::mv(connection));
          return true;
        },
        [this](kj::Exception&& cause) {
          warn(fmt::format("accepting a submitter: {}", cause_of(cause)));
          return false;
        });
    // Out of descriptors, say.
    if (!accepted) co_await seams_.clock.after(std::chrono::milliseconds(10));
  }
}

void SubmitService::admit(Accepted accepted) {
  using Standing = ConnectionLimits::Standing;
  const PeerRights rights = roles_.of(accepted.identity.get());
  std::string peer = rights.name.empty() ? address_of_peer(*accepted.stream) : rights.name;
  const Standing standing = rights.write  ? Standing::kNeeded
                            : rights.read ? Standing::kReader
                                          : Standing::kStranger;
  kj::Own<kj::AsyncIoStream> stream = limits_.admit(kj::mv(accepted.stream), peer, standing);
  if (rights.name.empty() && accepted.identity.get() != nullptr)
    peer += " with " + accepted.identity->title();
  if (stream.get() != nullptr) return tasks_.add(serve(kj::mv(stream), peer, rights));
  warn(fmt::format("the submitter {} is refused: {} connections are open (connections_max)", peer,
                   limits_.open()));
}

Task<void> SubmitService::serve(kj::Own<kj::AsyncIoStream> stream, std::string peer,
                                PeerRights rights) {
  const auto session = std::make_shared<SubmitSession>(ground_, kj::mv(stream));
  const Error ended = co_await session->run(std::move(rights));
  if (ended.code() != ErrorCode::kClosed)
    warn(fmt::format("the submitter {} is refused: {}", peer, ended.text()));
}

void SubmitService::warn(const std::string& line) {
  const std::chrono::nanoseconds now = seams_.clock.now();
  if (warned_at_ && now - *warned_at_ < std::chrono::seconds(1)) return;
  warned_at_ = now;
  seams_.log(LogLevel::kWarning, line);
}

}  // namespace varve
