// Takes the transactions of a queue, numbers them, and sends them to the leader. A round is a run
// of transactions to one term, on one connection. When the leader or the connection changes, or a
// replica ends the round, a new round sends the unanswered transactions again. The replicas
// recognize a repeat by its number, so each transaction takes effect at most once. The rules are in
// docs/internals/submission-protocol.md.
//
// Owns:      the transactions that it has taken, and their completions.
// Threads:   the event loop's.
// Errors:    when a transaction times out (`patience`), it fails together with all later ones.
//            Those that were sent end with kOutcomeUnknown. A full journal ends them sooner, with
//            kNoSpace.
// Invariant: completions come in the order of the queue. At most kWindow transactions are in
//            flight, and the first one that the submitter has numbered has the number next_.number.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/backoff.h"
#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "library/client/replica_connections.h"
#include "library/state/submit/submit_queue.h"

namespace varve {

class Submitter {
 public:
  // Whether this replica's view shows the transaction. A replica that forwards calls a completion
  // only then (U9).
  using Shows = std::function<bool(TxId)>;

  // `queue` and `connections` must outlive the submitter. `shows` may be empty.
  Submitter(Seams seams, SubmitQueue& queue, ReplicaConnections& connections,
            std::chrono::nanoseconds patience, Shows shows = {});
  ~Submitter() noexcept(false) {}
  KJ_DISALLOW_COPY(Submitter);

  // Call this when the queue has new transactions, or the result of `shows` may have changed.
  void pump();

  // Closes the queue, and calls every completion. Waits at most 5 s for outstanding answers.
  Task<void> close();

 private:
  struct Taken {
    UserCompletion done;
    std::uint64_t bytes = 0;  // charged against the queue's limit
    std::chrono::nanoseconds since;
  };
  struct Open {
    Taken taken;
    Bytes transaction;
    std::shared_ptr<const void> keep;
    std::optional<SubmissionId> id;  // set if the user has numbered the transaction
    std::uint64_t sends = 0;
    std::optional<Error> unfit{};  // its answer, unless it is a repeat (U5)
    std::string_view submitter{};  // in `keep`
    RequestDigest digest{};        // of one that has an `id`
    TxId sent_after{};             // was committed when it was first sent
    ResidueNote residue{};
  };
  struct Answered {
    Taken taken;
    Result<Committed> result;
    bool is_repeat = false;
  };

  Task<void> follow_lines();
  void take();
  void send();
  bool begin_round(const ReplicaConnections::Leading& leader);
  void send_batch(const ReplicaConnections::Leading& leader);
  void on_answers(submit_wire::Answers answers);
  void on_result(Result<Committed> result, bool is_marked);
  void tell_answered();
  void watch_timeout();
  void give_up(const Error& why, bool first_is_refused = false);
  std::string what_is_wrong() const;

  Seams seams_;
  SubmitQueue& queue_;
  ReplicaConnections& connections_;
  std::chrono::nanoseconds timeout_;
  const Shows shows_;

  std::deque<Answered> answered_;     // their completions are not called yet
  std::deque<Open> open_;             // without an answer; all are later than answered_
  std::optional<SubmissionId> next_;  // nullopt: a new identity is needed
  TxId committed_;                    // as far as this submitter has heard

  // The current round.
  std::uint64_t round_ = 0;
  bool in_round_ = false;
  Epoch reign_;
  std::uint64_t connection_ = 0;
  std::size_t sent_ = 0;      // entries of open_ that this round has sent
  std::uint64_t number_ = 0;  // of the next transaction to be sent
  bool pauses_ = false;       // a backoff delays the next round in the same term
  std::string problem_;       // why the last round ended
  Backoff round_pauses_;

  bool pumping_ = false;
  bool timer_runs_ = false;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
