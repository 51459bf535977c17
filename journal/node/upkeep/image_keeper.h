// Sees to it that one copy has the newest image that any member has: asks the others, fetches what
// is newer or what was found damaged here, and tells them when a new one has come (protocol R40,
// R41).
//
// Owns:    the fetch under way.
// Threads: the event loop's. The copy outlives it.
// Errors:  none reaches the copy's writer: what fails is said once, and tried again.
#pragma once

#include <kj/async.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/seams.h"
#include "base/signal.h"
#include "base/tasks.h"
#include "fsimage/image_directory.h"
#include "journal/journal_identity.h"
#include "journal/node/copy/journal_copy.h"
#include "journal/purge_gate.h"
#include "journal/wire/wire.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

// Images that came from a peer and were not taken. Each travels whole again when it is fetched
// again, so the wait before that doubles with each failure.
//
// Threads: the event loop's.
// Bounds:  a failure is forgotten after two waits of the longest kind.
class FailedFetches {
 public:
  static constexpr std::chrono::nanoseconds kLongestWait = std::chrono::minutes(10);

  // `wait`: after the first failure. The clock outlives this.
  FailedFetches(const Clock& clock, std::chrono::nanoseconds wait) : clock_(clock), wait_(wait) {}

  // Why this image is not fetched from there now: the last failure. nullopt: it can be fetched.
  std::optional<Error> objection(const std::string& address, TxId image) const {
    const auto failed = failures_.find({address, image});
    if (failed == failures_.end() || clock_.now() >= failed->second.until) return std::nullopt;
    return failed->second.error;
  }

  void note(const std::string& address, TxId image, Error error) {
    const auto now = clock_.now();
    std::erase_if(failures_,
                  [now](const auto& failed) { return now - failed.second.until >= kLongestWait; });
    const auto before = failures_.find({address, image});
    const auto wait =
        before == failures_.end() ? wait_ : std::min(2 * before->second.wait, kLongestWait);
    failures_.insert_or_assign({address, image}, Failure{std::move(error), wait, now + wait});
  }

 private:
  struct Failure {
    Error error;
    std::chrono::nanoseconds wait;
    std::chrono::nanoseconds until;
  };

  const Clock& clock_;
  const std::chrono::nanoseconds wait_;
  std::map<std::pair<std::string, TxId>, Failure> failures_;
};

struct ImageKeeperOptions {
  std::chrono::nanoseconds interval = std::chrono::minutes(1);  // between looks at the others
  std::chrono::nanoseconds retry = std::chrono::seconds(2);     // after one that failed
  std::chrono::nanoseconds patience = std::chrono::seconds(5);  // with a peer
};

class ImageKeeper {
 public:
  // `backups` outlives it too.
  ImageKeeper(Seams seams, JournalCopy& copy, BackupRegistry& backups, ImageKeeperOptions options);
  ~ImageKeeper() noexcept(false);
  KJ_DISALLOW_COPY(ImageKeeper);

  // Those on this disk, after it has made the room that the peer asks for.
  Task<std::vector<wire::HeldImage>> offers(wire::ImagesRequest request);
  // Lists the disk, and fetches what it has lost (protocol R114). The promise does not wait for a
  // disk that hangs.
  kj::Promise<void> refresh();

  // Stores an image that somebody brings, if its frame is committed here. kBusy: it is not known to
  // be; kForeign: another frame is. `offered` takes the place of the pieces: see
  // CopyImages::adopt().
  Task<Result<void>> take_in(wire::HeldImage image, ImagePieces pieces, File* offered = nullptr);

  // `configuration`: the newest that a writer knows. The members that the beginning of this log
  // names may have left.
  void hear_of_members(std::string configuration) {
    writers_configuration_ = std::move(configuration);
  }

  // What the connected replicas say of their states. An image that is disputed counts for nothing
  // (protocol R42).
  void hear_of_states(std::vector<wire::ReplicaInfo> replicas);

  // For a copy that is to begin anew behind `start`, as others do: when it resolves without an
  // error an image at or above that place is here. The fetch goes on when the promise is dropped.
  kj::Promise<Result<void>> cover(LogStart start);

  // A reader may have met corruption. Reads all images, and replaces a corrupt one (protocol R41).
  void check_images();
  bool lacks_image() const;

  // Why the last look has not brought an image that this copy lacks; empty: it lacks none.
  const std::string& problem() const { return problem_; }

 private:
  Task<void> look_again_and_again();
  kj::Promise<void> when_due();
  void wake();
  Task<void> check_while_asked();
  Task<void> list_disk();
  Task<void> end_contests_below(TxId txid);
  Task<Result<void>> look();
  Task<Result<void>> take_if_newer(std::string address, wire::HeldImage image);
  Task<void> look_for_disputes();
  Task<Result<void>> do_cover(LogStart start);
  std::vector<std::string> members_for(const LogStart& start) const;
  Task<Result<void>> cover_from(std::string address, TxId least);
  Task<Result<void>> fetch(std::string address, wire::HeldImage image);
  Task<Result<void>> copy_from_replica(wire::HeldImage image);
  Task<Result<void>> store(wire::HeldImage image, ImagePieces pieces, File* offered = nullptr);
  JournalIdentity journal() const;

  Seams seams_;
  JournalCopy& copy_;
  const ImageKeeperOptions options_;
  FailedFetches failed_fetches_;
  PurgeGate purge_gate_;
  std::vector<wire::ReplicaInfo> replicas_;
  std::string writers_configuration_;  // empty: no writer has named one
  std::string problem_;
  TxId announced_;  // the newest image that a peer has named since a member last listed its images
  bool has_unheard_member_ = false;  // in the last look, a member has refused or timed out
  bool woken_;
  bool is_check_asked_ = false;
  bool is_checking_ = false;
  bool is_listing_ = false;
  Signal listed_;
  kj::Own<kj::PromiseFulfiller<void>> waiting_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
