// Brings a state machine to the end of a journal: the newest good image, then the log behind it.
//
// A transaction whose apply() throws stops it. It is passed over only when a record in the log says
// so, the same on every replica (replica-protocol.md, R49): also where apply() could take
// it, and in no image between the two. So when such a record turns up for a transaction that the
// state has, the state is made anew. A state that has undone the transaction just goes on. The
// writer frames the record that a failed leader has left out (R154).
//
// Threads: the event loop's.
// Errors:  of begin() and finish() are final; the state is undefined then.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal.h"
#include "journal/open/host_images.h"
#include "library/state/apply/live_state.h"

namespace varve {

// How a state came to be.
struct RecoveredState {
  TxId image;                  // loaded; 0: none
  std::uint64_t replayed = 0;  // transactions of the log
  std::uint64_t skipped = 0;   // of those, not applied
  std::uint64_t images_passed_over = 0;
};

// Loads the newest image that is good, not below the start of the log, and not from between a
// skipped transaction and the record that skips it. Falls back to older ones, and to an empty state
// when the log goes back to its first transaction, and says so loudly each time. `newest`: no newer
// image is used.
// Errors: kDamaged when nothing is left to start from; kForeign.
Task<Result<RecoveredState>> load_newest_image(Seams seams, HostImages& images, Journal& journal,
                                               LiveState& live, TxId newest = TxId{UINT64_MAX});

// Brings an image at or above `least` to this host, and verifies the image. So a running replica
// keeps its state until it has the next one (R171). False: no such image exists.
Task<Result<bool>> bring_image(Seams seams, HostImages& images, Journal& journal, TxId least);

class StateRecovery {
 public:
  // Whether another replica has applied a transaction.
  using Poll = std::function<kj::Promise<bool>(TxId)>;

  // `skip`: the transaction that an operator wants to be skipped; 0: none. All others outlive this.
  StateRecovery(Seams seams, HostImages& images, Journal& journal, LiveState& live, TxId skip)
      : seams_(seams), images_(images), journal_(journal), live_(live), asked_(skip) {}

  // Newer images may be wrong. To be said before begin().
  void use_images_up_to(TxId newest) { newest_image_ = newest; }
  // Nobody reads this state before finish(), so begin() does not wait for a leader's word (R170).
  void apply_unconfirmed() { applies_unconfirmed_ = true; }

  // Loads an image, unless the state is good already, and applies what is known to be committed.
  // Writes nothing to the journal. kRefused: apply() threw, and neither the log nor the operator
  // says that this transaction is to be skipped, and its leader will not say so either.
  Task<Result<void>> begin();
  // Applies the rest, also to a state that was kept up to date without begin(): with a writer all
  // is committed that stands in the log. Where apply() throws, it records the skip that was asked
  // for, or that the failed leader has left out (R154). If LiveState::awaits_own_skips() after an
  // error, the caller must forget the state.
  Task<Result<void>> finish(JournalWriter& writer, Poll has_another_applied);

  const RecoveredState& state() const { return state_; }

 private:
  Task<Result<void>> load();
  Task<Result<void>> advance();
  Result<void> take_remembered(const JournalWriter& writer);
  Task<Result<bool>> replay();
  bool is_suspect(const FrameHeader& frame) const;
  void count(const FrameView& frame);
  Result<bool> take(const FrameView& frame);
  bool apply(FrameKind kind, const TransactionCursor& transaction);
  Task<Result<void>> look_ahead();
  Task<Result<void>> get_past_failure(JournalWriter& writer, const Poll& has_another_applied);
  Task<Result<void>> record_owed_skips(JournalWriter& writer);
  Task<Result<void>> confirm(JournalWriter& writer);
  Task<Result<void>> record_skip(JournalWriter& writer, bool is_automatic);
  Error refusal() const;
  Result<void> check_asked() const;

  Seams seams_;
  HostImages& images_;
  Journal& journal_;
  LiveState& live_;
  const TxId asked_;
  TxId newest_image_{UINT64_MAX};
  RecoveredState state_;
  bool must_load_ = false;  // a record skips a transaction that the state has
  bool has_looked_ahead_ = false;
  bool applies_unconfirmed_ = false;
  bool succeeds_failed_leader_ = false;  // the poll has found nobody who has applied its failure
  std::vector<Skip> owed_;               // the state has left these out, and the log has no record
  bool recorded_ = false;  // asked_ is skipped from now on
};

}  // namespace varve
