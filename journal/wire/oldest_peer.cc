#include "journal/wire/oldest_peer.h"

#include <fmt/format.h>

#include <cstring>
#include <string>

#include "base/result.h"

namespace varve {
namespace {

constexpr const char* kOldestRelease = "0.9.0";

}  // namespace

Error peer_is_too_old(std::string_view peer) {
  return {ErrorCode::kRefused,
          fmt::format("{0} has a release of Varve before {1}: upgrade to {1} first, or stop all "
                      "processes of the journal and upgrade them together",
                      peer, kOldestRelease)};
}

Result<void> check_release_of(std::string_view peer, std::string_view release) {
  if (::strverscmp(std::string(release).c_str(), kOldestRelease) >= 0) return ok();
  return fail(peer_is_too_old(peer));
}

}  // namespace varve
