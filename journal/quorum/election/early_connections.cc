#include "journal/quorum/election/early_connections.h"

#include <algorithm>
#include <utility>

namespace varve {
namespace {

// A node closes a connection that stays silent for seconds.
constexpr std::chrono::milliseconds kFresh{500};

}  // namespace

void EarlyConnections::prepare(std::string address) {
  auto stream = clock_.after(std::chrono::nanoseconds(0)).then([this, address] {
    return network_.connect(address);
  });
  prepared_.push_back({std::move(address), clock_.now(), stream.eagerlyEvaluate(nullptr)});
}

kj::Promise<kj::Own<kj::AsyncIoStream>> EarlyConnections::connect(std::string address) {
  prepared_.remove_if([this](const Prepared& one) { return clock_.now() - one.since > kFresh; });
  const auto found = std::ranges::find(prepared_, address, &Prepared::address);
  if (found == prepared_.end()) return network_.connect(std::move(address));
  kj::Promise<kj::Own<kj::AsyncIoStream>> stream = kj::mv(found->stream);
  prepared_.erase(found);
  return stream;
}

}  // namespace varve
