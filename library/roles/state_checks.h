// Compares this replica's state with that of the others at each checkpoint mark of the log, and
// makes the image when the mark names this replica (protocol R42).
//
// Owns:    the work on the newest mark. An older one is given up.
// Threads: the event loop's.
// Errors:  an image that cannot be saved is logged; whoever waits for it makes its own.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/recurring_failure.h"
#include "base/seams.h"
#include "base/task.h"
#include "checkpointer/checkpointer.h"
#include "editlog/format/control.h"
#include "journal/open/host_images.h"
#include "journal/wire/wire.h"

namespace varve {

struct StateChecksOptions {
  std::string name;  // of this replica
  std::size_t chunk_bytes = 1u << 20;
  std::size_t images_kept = 2;
};

class StateChecks {
 public:
  // `log_bytes`: see checkpoint_pace().
  StateChecks(Seams seams, StateChecksOptions options, std::function<std::uint64_t()> log_bytes)
      : seams_(seams), options_(std::move(options)), log_bytes_(std::move(log_bytes)) {}
  ~StateChecks() noexcept(false) {}

  // The state as of a mark. `images` outlives the work on it. Without `votes` this replica tells
  // no digest (R100).
  void begin(const CheckpointMark& mark, FrozenState frozen, HostImages& images, bool votes = true);
  // Gives up the work that is under way.
  void stop() {
    work_ = nullptr;
    own_.pending = TxId{0};
    votes_are_missing_ = false;
  }

  // What this replica says of its state.
  const wire::CheckedState& own() const { return own_; }
  // When it has computed that.
  std::chrono::nanoseconds checked_at() const { return checked_at_; }
  // Why it has not done its part at the last mark; empty: it has.
  const std::string& problem() const { return failure_.text(); }

  // What the others say of theirs. True: the own one is found to be wrong by that, see doubt().
  bool compare(const std::vector<wire::ReplicaInfo>& others, bool leads);
  // Why the state is to be made anew, from the log.
  const std::optional<Error>& doubt() const { return doubt_; }
  // The newest mark at which others had the same state.
  TxId agreed() const { return agreed_; }
  // It was made anew, from this image and the log behind it; 0: from the log alone.
  void note_made_anew(TxId image);
  // Why the state is wrong, although it was made anew.
  const std::optional<Error>& contradiction() const { return contradiction_; }
  // Before the active one makes an image of its own state: waits for what the others say of theirs,
  // but not for ever. kBusy: as many have another state as have this one.
  Task<Result<void>> confirm();

 private:
  Task<void> check(bool makes_image, bool votes, FrozenState frozen, HostImages& images);
  Task<Result<SavedImage>> digest(FrozenState frozen);
  Task<Result<SavedImage>> save(FrozenState frozen, HostImages& images);
  std::string differing_sections(const std::vector<wire::ReplicaInfo>& others) const;

  Seams seams_;
  const StateChecksOptions options_;
  const std::function<std::uint64_t()> log_bytes_;
  wire::CheckedState own_;
  std::vector<SectionDigest> sections_;  // of that
  std::optional<Error> doubt_;
  std::optional<Error> contradiction_;
  RecurringFailure failure_;
  TxId agreed_;
  bool votes_are_missing_ = false;  // at the newest mark
  bool disputed_ = false;           // by the votes so far
  unsigned remakes_ = 0;            // since it agreed last
  std::chrono::nanoseconds checked_at_{0};
  TxId said_;  // of the last difference that was logged
  kj::Promise<void> work_ = nullptr;
};

}  // namespace varve
