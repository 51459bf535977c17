// What the replication to one member needs of its writer, and tells it.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/task.h"
#include "journal/journal_identity.h"
#include "journal/lease_times.h"
#include "journal/quorum/writer/frame_window.h"
#include "journal/wire/wire.h"

namespace varve {

class ReplicatedLog {
 public:
  virtual ~ReplicatedLog() noexcept(false) {}

  virtual const JournalIdentity& journal() const = 0;
  // How the writer introduces itself to a member.
  virtual const wire::OpenAppend& introduction() const = 0;
  virtual const FrameWindow& window() const = 0;
  virtual LogPosition committed() const = 0;
  // The address of another member that answers and holds everything up to committed(); nullopt when
  // no member does. Each attempt names a different member if there are several.
  virtual std::optional<std::string> source_for(Uuid disk, std::uint64_t attempt) const = 0;
  // The same for the writer's own reading. The members that are furthest come first.
  virtual std::optional<std::string> relay_source_for(Uuid disk, std::uint64_t attempt) const {
    return source_for(disk, attempt);
  }
  // The writer is cut off, and lets its lease run out (protocol R69). It gives no sign of life, and
  // sends no frame behind this txid.
  virtual std::optional<TxId> silent_behind() const { return std::nullopt; }
  // True: a frame will probably tell of committed() soon. If none does, the members are woken.
  virtual bool notice_may_wait() { return false; }
  // By the newest configuration.
  virtual std::chrono::nanoseconds lease() const { return kLease; }
  // The first txid of this writer's epoch.
  virtual TxId first_own() const = 0;
  // A member knows more to be committed than this writer has framed: the writer made a mistake, and
  // must stop.
  virtual void on_contradiction(const std::string& text) = 0;
  // A member's acknowledged position has risen.
  virtual void on_acknowledged() = 0;
  // A member has heard a newer sign of life.
  virtual void on_heard() = 0;
  // An attempt to connect to a member has failed.
  virtual void on_unreachable() {}
  // That member is one of a pair, or may become one. Protocol R65 applies to it.
  virtual bool is_partner(Uuid /*disk*/) const { return false; }
  // A voter promised a higher epoch: the reign is over.
  virtual void on_fenced(Epoch promised, const std::string& node) = 0;
  virtual Task<wire::Answer> change_members(wire::ChangeRequest request) = 0;
};

struct ReplicationOptions {
  std::uint64_t window_bytes = 8u << 20;   // sent to one member and not acknowledged
  std::uint64_t message_bytes = 1u << 20;  // of one append, unless a single frame is larger
  // A frame is sent as soon as it is made when it has this size, or no other one is under way. The
  // others are sent at the end of the turn.
  std::uint64_t at_once_bytes = 64u << 10;
  std::chrono::nanoseconds patience = std::chrono::seconds(5);  // for a connection and its opening
  // A member that says nothing for this long is connected to again.
  std::chrono::nanoseconds silence_max = std::chrono::seconds(30);
  std::chrono::nanoseconds heartbeat = std::chrono::milliseconds(500);
  // Between signs of life that tell whether the reign holds; 0: none, and it never does.
  std::chrono::nanoseconds sign_interval{0};
  // Between attempts to connect; doubled each time, up to retry_max.
  std::chrono::nanoseconds retry_min = std::chrono::milliseconds(20);
  std::chrono::nanoseconds retry_max = std::chrono::seconds(2);
};

}  // namespace varve
