// What one process has read of the notes in a store, and when each of them changed last.
//
// Owns:      a connection of its own to the store, so that no note waits behind an image.
// Threads:   the event loop's. One read at a time; writes may run beside it.
// Errors:    those of the store, which is asked once; kIo also after a lease without an answer.
// Invariant: the counter of a note never falls. All times are of this process's monotonic clock.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/turns.h"
#include "journal/notes/note.h"
#include "store/store.h"

namespace varve {

// Where the replicas of a journal meet. The store has the folders "replicas" and "epochs".
struct NotePlace {
  StoreAddress store;
  Uuid namespace_id;  // nil: of any journal
  std::uint64_t lineage = 0;
  std::chrono::milliseconds lease{0};  // 0: each note is judged by its own lease alone
  std::chrono::nanoseconds hold{0};    // of a writer after one look
  Epoch unused;                        // no writer ever has an epoch up to this one
  // A claim takes a few small requests, so a candidate that needs long is stalled (R91).
  bool has_quick_claims = false;
};

struct HeardNote {
  Note note;
  std::chrono::nanoseconds heard_at{0};  // when this counter was first read
  bool has_changed = false;              // so its process has lived since the first read
};

class NoteBoard {
 public:
  NoteBoard(Seams seams, NotePlace place) : seams_(seams), place_(std::move(place)) {}

  const NotePlace& place() const { return place_; }
  std::chrono::nanoseconds poll_interval() const;
  // The least time between two reads of the writer's note while nothing happens. `is_idle`: the
  // log has not grown for a lease either.
  std::chrono::nanoseconds quiet_time(bool is_idle) const;

  Task<Result<void>> read_all();
  // Reads one note again. Precondition: it is in notes().
  Task<Result<void>> read_again(Uuid process);
  Task<Result<void>> write(std::string name, std::string text);
  // The note of this process. It is known afterwards, and is not read back.
  Task<Result<void>> write_own(Note note);
  Task<Result<void>> remove(std::string name);

  const std::map<Uuid, HeardNote>& notes() const { return notes_; }
  Epoch claimed() const { return claimed_; }  // the highest epoch
  const ElectionPause& pause() const { return pause_; }
  const std::optional<TransferWish>& wish() const { return wish_; }

  std::chrono::nanoseconds lease_of(const HeardNote& heard) const;
  // Its process has not closed, and has not been silent for a lease.
  bool is_there(const HeardNote& heard) const;
  // The note of the process that has, or had, the reign of the highest epoch. May be null.
  const HeardNote* writer() const;
  // The replicas that are there, by name. Of two with one name, the one heard last comes first.
  std::vector<const HeardNote*> replicas() const;
  // For each name the last note of a replica that is not there. `since_wall_us`: when it was
  // written.
  std::vector<wire::ReplicaInfo> away() const;

 private:
  kj::Promise<Result<void>> in_time(kj::Promise<Result<void>> call);
  Task<Result<void>> connect();
  Task<Result<void>> read_folder();
  Task<Result<void>> read_object(std::string name);
  Task<Result<void>> read_epochs();
  bool may_miss_an_epoch() const;
  void hear(Note note);

  Seams seams_;
  const NotePlace place_;
  Turns connecting_;
  kj::Own<AsyncStore> store_;
  std::map<Uuid, HeardNote> notes_;
  Uuid own_;  // nil: this process has written no note
  Epoch claimed_;
  ElectionPause pause_;
  std::optional<TransferWish> wish_;
};

}  // namespace varve
