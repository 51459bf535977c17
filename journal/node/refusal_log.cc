#include "journal/node/refusal_log.h"

#include <fmt/format.h>

#include "base/peer_address.h"
#include "base/text/printable.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kRefusalPeriod{10};
constexpr std::size_t kRefusalBytesMax = 1200;

}  // namespace

std::string peer_label(Accepted& peer, const std::string& name) {
  std::string label = "a peer without a certificate";
  if (peer.identity.get() != nullptr)
    label = printable(name.empty() ? peer.identity->title() : name);
  const std::string address = address_of_peer(*peer.stream);
  return address.empty() ? label : label + " at " + address;
}

// The peer comes last, so a text that the peer has sent cannot blame another peer.
void RefusalLog::note(Time now, const std::string& peer, std::string_view why) {
  const std::scoped_lock lock(mutex_);
  if (now >= period_end_) {
    period_end_ = now + kRefusalPeriod;
    logged_.clear();
  }
  if (logged_.size() == kLinesMax || logged_.count(peer) == lines_of_peer_max_) {
    ++unlogged_;
    return;
  }
  logged_.insert(peer);
  const std::uint64_t more = std::exchange(unlogged_, 0);
  log_(
      LogLevel::kWarning,
      fmt::format("{}: {}{}; it is {}", what_, printable(why, kRefusalBytesMax),
                  more == 0 ? "" : fmt::format(" ({} more since the last such line)", more), peer));
}

void RefusalLog::note_namesake(Time now, const std::string& journal, const std::string& name,
                               const std::string& peer) {
  const std::scoped_lock lock(mutex_);
  if (namesake_logged_ && now - *namesake_logged_ < std::chrono::minutes(1)) return;
  namesake_logged_ = now;
  log_(LogLevel::kWarning,
       fmt::format("journal {}: a second replica named {} connects from {} and is refused; "
                   "give each its own name",
                   journal, printable(name), peer));
}

}  // namespace varve
