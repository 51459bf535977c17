// One process's view of the notes (heartbeat objects) in a store. read_all() lists the folder
// "replicas" and reads its objects. For each note the board records when the note's counter last
// rose. A process counts as alive until it closes, or its note stays unchanged for an election
// timeout. The board also tracks the highest claimed epoch, which identifies the writer's note.
//
// Owns:      a separate connection to the store, so that no note waits behind an image.
// Threads:   the event loop's. One read at a time; writes may run concurrently with the read.
// Errors:    those of the store, without a retry; kIo also when the store does not answer within an
//            election timeout. An object that stays unreadable in a store that works is skipped
//            with a warning, so it costs only what it holds.
// Invariant: the counter of a note never falls. All times are of this process's monotonic clock.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/tasks.h"
#include "base/turns.h"
#include "journal/heartbeats/heartbeat_files.h"
#include "journal/heartbeats/heartbeat_object.h"
#include "store/store.h"

namespace varve {

// Where the replicas of a journal meet. The store has the folders "replicas" and "epochs".
struct NotePlace {
  StoreAddress store;
  Uuid namespace_id;  // nil: accept the notes of any journal
  std::uint64_t lineage = 0;
  // The election timeout. 0: each note is judged only by the timeout that the note names.
  std::chrono::milliseconds lease{0};
  std::chrono::nanoseconds hold{0};  // how long one fencing check grants the leader lease
  Epoch unused;                      // no writer ever has this epoch or a lower one
  // A failover takes only a few small requests here. So a candidate that makes no progress for long
  // is stalled, and its note stops counting as a heartbeat (R91).
  bool has_quick_claims = false;
  bool elects = true;  // false: only the commands of an operator use the notes
  // A lock admits only one replica, so there is no folder "epochs", and no takeover.
  bool has_one_process = false;
};

struct SeenHeartbeat {
  HeartbeatObject note;
  std::chrono::nanoseconds heard_at{0};  // when this counter was first read
  // The counter has risen since the first read, which proves that the process was alive since.
  bool has_changed = false;
};

class HeartbeatBoard {
 public:
  HeartbeatBoard(Seams seams, NotePlace place) : seams_(seams), place_(std::move(place)) {}

  const NotePlace& place() const { return place_; }
  std::chrono::nanoseconds poll_interval() const;
  // The minimum time between two reads of the writer's note while no election is expected.
  // `is_idle`: the log has not grown for an election timeout either.
  std::chrono::nanoseconds quiet_time(bool is_idle) const;

  Task<Result<void>> read_all();
  // Reads one note again. Precondition: `process` is in notes().
  Task<Result<void>> read_again(Uuid process);
  Task<Result<void>> write(std::string name, std::string text);
  // Writes the note of this process and adds it to notes(). The board never reads that note back.
  Task<Result<void>> write_own(HeartbeatObject note);
  Task<Result<void>> remove(std::string name);
  // Set if the last write has succeeded although the disk is full.
  std::optional<Error> lack_of_space() const;

  const std::map<Uuid, SeenHeartbeat>& notes() const { return notes_; }
  Epoch claimed() const { return claimed_; }  // the highest epoch that is claimed in the store
  const ElectionPause& pause() const { return pause_; }
  const std::optional<OperatorRequest>& wish() const { return operator_request_; }

  std::chrono::nanoseconds lease_of(const SeenHeartbeat& heard) const;
  // True if the note's process has not closed, and has not been silent for an election timeout.
  bool is_there(const SeenHeartbeat& heard) const;
  // The note of the current or former writer of the highest claimed epoch. May be null.
  const SeenHeartbeat* writer() const;
  // The live replicas, sorted by name. Of two with the same name, the one heard last comes first.
  std::vector<const SeenHeartbeat*> replicas() const;
  // For each name, the last note of a replica that has closed or timed out. `since_wall_us` is set
  // to the time at which that note was written.
  std::vector<wire::ReplicaInfo> away() const;

 private:
  using FailedReads = std::map<std::string, Error>;  // by the object's name

  struct UnreadableObject {
    std::chrono::nanoseconds since{0};
    bool is_skipped = false;
  };

  std::chrono::milliseconds timeout() const;
  kj::Promise<Result<void>> in_time(kj::Promise<Result<void>> call);
  Task<Result<void>> connect();
  Task<Result<void>> overwrite_in_turn(std::string name, std::string text);
  Task<Result<void>> overwrite(std::string name, std::string text, Turns::Turn turn);
  Task<Result<void>> read_folder();
  Task<Result<void>> read_object(std::string name);
  Task<Result<void>> skip_unreadable(FailedReads failed);
  Task<bool> can_read_another_note(const FailedReads& failed);
  Task<Result<void>> read_epochs();
  bool may_miss_an_epoch() const;
  void hear(HeartbeatObject note);

  Seams seams_;
  const NotePlace place_;
  Turns connecting_;
  kj::Own<AsyncStore> store_;
  std::optional<HeartbeatFiles> files_;  // only if the store is a directory
  std::map<Uuid, SeenHeartbeat> notes_;
  Uuid own_;  // nil: this process has written no note
  Epoch claimed_;
  ElectionPause pause_;
  std::optional<OperatorRequest> operator_request_;
  std::map<std::string, UnreadableObject> unreadable_;  // in the last read of the folder
  Turns writing_;
  Tasks writes_;  // destroyed first
};

}  // namespace varve
