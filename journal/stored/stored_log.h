// What one process knows of a log in a store. The log consists of packed segments, followed by a
// tail with one object per commit, named by its first txid. catch_up() lists the tail and the
// segments to find the end, step() asks for the next object, and commit() creates the next object.
// Each object must continue the digest of the one before. A fence, the first object of a term,
// counts as committed only when an ordinary object continues it.
//
// Readers, the writer and the keeper share one StoredLog. The rules are in
// docs/internals/store-protocol.md.
//
// Owns:      the store, and the frames of the newest 12 MiB of the tail.
// Threads:   the event loop's. Tasks may run concurrently, and may be dropped.
// Invariant: start() <= packed() <= end() <= tip(). All frames up to end() are committed. Between
//            end() and tip() are only fences, which may be stale.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/signal.h"
#include "base/turns.h"
#include "editlog/format/frame.h"
#include "journal/journal.h"
#include "journal/stored/stored_images.h"
#include "journal/stored/stored_objects.h"
#include "journal/stored/stored_opening.h"

namespace varve {

// One commit.
struct TailObject {
  LogPosition last;
  std::uint64_t bytes = 0;
  bool rolls = false;
  bool fence = false;
  std::vector<FramePtr> frames;    // empty: no longer in memory
  std::optional<ObjectHead> head;  // set if the object is split into parts
};

struct ObjectRange {
  TxId first;
  LogPosition last;
};

struct StoredSegment {
  TxId last;
  std::optional<ObjectHead> head;  // nullopt: not read yet
};

class StoredLog {
 public:
  // Reads VERSION and finds the end of the log. Writes nothing. kNotFound: there is no journal.
  static Task<Result<kj::Own<StoredLog>>> open(Seams seams, StoredPlace place);
  // Opens or creates the journal, as read_or_make_stored_version() does. The caller must check that
  // the journal is the expected one.
  static Task<Result<kj::Own<StoredLog>>> open_to_write(Seams seams, StoredPlace place,
                                                        std::optional<StoredVersion> fresh);
  StoredLog(Seams seams, kj::Own<AsyncStore> store, std::chrono::nanoseconds patience);

  Seams seams() const { return objects_.seams(); }
  StoredObjects& objects() { return objects_; }
  StoredImages& images() { return images_; }
  const std::string& address() { return objects_.store().address(); }
  const StoredVersion& version() const { return version_; }
  // A listing of the segments that takes longer does not count, because it could miss both a purged
  // segment and all newer ones (S19).
  std::chrono::nanoseconds listing_time_max() const;

  const LogStart& start() const { return start_; }
  const LogStart& packed() const { return packed_; }  // the end of the newest segment
  const LogPosition& end() const { return end_.position; }
  const LogPosition& tip() const { return fences_.empty() ? end() : fences_.back().last; }
  const std::string& configuration() const { return end_.configuration; }
  // The configuration at tip(), not at end(): the last object of a copied log may be a fence that
  // has a configuration.
  std::string tip_configuration() const;
  // Both maps are keyed by first txid. The tail has all objects after packed(), and some before.
  const std::map<TxId, StoredSegment>& packed_segments() const { return segments_; }
  const std::map<TxId, TailObject>& tail() const { return tail_; }
  // The objects from packed() to tip().
  std::vector<ObjectRange> unpacked_objects() const;
  std::uint64_t unpacked_bytes() const { return unpacked_bytes_; }
  // Includes the segments that are still in the tail. A packed segment reports 0 bytes until its
  // head is read.
  std::vector<SegmentInfo> segments() const;
  JournalStatus status() const;
  // Why the store or the archive could lose this log. Only a log from open_to_write() keeps testing
  // its stores for that (S27).
  std::vector<std::string> store_problems() const { return watched_.problems(); }
  bool is_store_checked() const { return watched_.are_checked(); }
  // kRefused: the log has such a problem, and must take no more transactions. The first function
  // waits for the first test of the stores.
  Task<Result<void>> require_safe_stores();
  Result<void> check_known_problems() const { return watched_.verdict(); }
  // Set when the store has lost data of this log. The error is final: only a reopened log can
  // succeed again.
  const std::optional<Error>& lost() const { return lost_; }
  void note_lost(const Error& why) { lost_ = lost_.value_or(why); }

  // --- Reading ---
  // Afterwards end() is at or above all that was committed before the call (S19).
  Task<Result<void>> catch_up();
  // Asks for the object after tip(). False: the store showed none.
  Task<Result<bool>> step(StoreRead read);
  // Resolves when step() is worth calling again, or another task has moved end().
  kj::Promise<void> changed();
  Task<Result<void>> list_segments();
  // Fails with kIo if the newest segment of the last listing could not be read. That segment may
  // hold the frames that seem lost, so no loss is reported (S29).
  Result<void> check_listed_segments();
  Task<Result<ObjectHead>> segment_head(TxId first, TxId last);
  // Reads the heads of all segments, for their sizes.
  Task<Result<void>> measure();
  // Verifies the object's frames, but not that they continue the log. kNotFound: the object is
  // missing.
  Task<Result<TailObject>> read_object(TxId first, StoreRead read = StoreRead::kFresh);
  Task<Result<TailObject>> decode_object(TxId first, StoreBytes bytes);
  // The highest epoch of which the store lists a claim, or else that of tip().
  Task<Result<Epoch>> highest_epoch();
  // Records that this process has created the claim of `epoch`, with the bytes `record`.
  void note_claim(Epoch epoch, std::string record) { claim_ = {epoch, std::move(record)}; }
  // Makes a fencing check, which passes if the next epoch is free and the claim of `own` is still
  // there (S21). Errors: kFenced: the next epoch is claimed; journal_lost(): the claim is gone.
  Task<Result<void>> look(Epoch own);
  // The first half of look(). Errors: kFenced: the next epoch is claimed.
  Task<Result<void>> check_unclaimed(Epoch own);

  // --- Writing ---
  // Creates one object of the tail. Only the first frame may begin a segment. Errors: kExists:
  // another object has the name; else as StoredObjects::create().
  Task<Result<void>> commit(std::vector<FramePtr> frames);

 private:
  // The first and the last time at which an object was listed but could not be read.
  struct Doubt {
    std::chrono::nanoseconds first{0};
    std::chrono::nanoseconds last{0};
  };

  Task<Result<void>> find_end();
  Task<Result<void>> read_listed(std::vector<TxId> listed, LogPosition& stopped_at);
  Task<Result<std::string>> search_claims(Epoch own);
  Result<void> take(TailObject object);
  void confirm(TailObject object);
  Task<Result<bool>> adopt_restart(TxId mark);
  Task<void> drop_damaged_ends(std::map<TxId, StoredSegment>& listed);
  Task<Result<void>> adopt(std::map<TxId, StoredSegment> listed, std::string& missing);
  void forget_packed_objects();
  std::unexpected<Error> listed_but_not_found(const std::string& missing);

  StoredObjects objects_;
  StoredImages images_;
  StoredVersion version_;
  LogStart start_;
  LogStart packed_;
  LogStart end_;
  std::map<TxId, StoredSegment> segments_;
  std::map<TxId, TailObject> tail_;
  std::vector<TailObject> fences_;  // held back until an ordinary object continues them (S9)
  std::uint64_t unpacked_bytes_ = 0;
  std::uint64_t cached_bytes_ = 0;
  TxId cached_from_;  // older objects have no frames in memory
  bool bears_damage_ = false;
  std::pair<Epoch, std::string> claim_;  // the last claim that this process has created
  std::optional<Error> lost_;
  std::string unread_segment_;
  std::map<std::string, Doubt> doubts_;  // keyed by the text that names the missing object
  Turns listing_;
  Signal grown_;
  WatchedStores watched_;
};

// Moves a position, with its configuration, to the end of the next frame.
void advance_over(LogStart& point, const FrameHeader& frame, Bytes body);

}  // namespace varve
