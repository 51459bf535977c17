// The way of transactions from the user's threads to the event loop.
//
// A submitter copies its transaction straight into the memory that becomes the frame, under a short
// lock; the loop takes whole batches. While the log syncs one frame the next one fills here: group
// commit grows by itself.
//
// A refused transaction keeps its place here until its completion is called, so that completions
// come in the order of submission, and always on the loop.
//
// Owns:      transactions not yet taken, and refused ones not yet told, with their completions.
// Threads:   submit(), close(): any. All others: the loop's.
// Bound:     bytes submitted and not yet released stay at or below queue_bytes_max, but for one
//            transaction when the queue is empty and for submissions from the loop's own thread,
//            which must never block.
// Invariant: after break_line(), what was submitted before the last completion of a refused
//            transaction has returned is refused too, but for what those completions themselves
//            submit.
// Progress:  each of those refusals keeps the line broken in turn. When that goes on for long,
//            submitters that may block wait for a moment, so that the last refusal can be told.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "editlog/format/frame.h"
#include "library/records/residue_note.h"
#include "library/state/program/submission_gate.h"
#include "library/state/submit/answer_record.h"
#include "library/state/submit/user_completion.h"
#include "varve/engine.h"

namespace varve {

// The transaction is unfit in itself, and those behind it are not.
bool concerns_one(ErrorCode code);
inline bool is_valid(const SubmissionId& id) {
  return id.number > 0 && !id.client.id.is_nil();
}
// The answer to a transaction that was for this reign only.
Error reign_is_over(Epoch reign);

// One transaction on its way into a queue: from the program, from a client, or over HTTP.
struct Submission {
  Bytes transaction{};
  const SubmissionId* id = nullptr;  // of a numbered transaction
  Epoch reign{0};                    // unless it is 0, only that term may take it (R95)
  // The name of the client that submits it. Null: a replica submits it, or has checked the name.
  const std::string* peer = nullptr;
  std::string_view forwarded_name{};     // of the client of a replica; counts without a `peer`
  RequestDigest digest{};                // of a numbered one that comes without its bytes
  std::optional<Error> unfit{};          // what is wrong with the transaction in itself
  const SubmissionGate* gate = nullptr;  // that has looked at it
  bool wakes_later = false;              // its submitter will call wake_if_wanted()
  std::optional<ResidueNote> residue{};  // nullopt: the queue looks for a note of this process
  std::shared_ptr<const void> cleared{};  // owns `transaction` once the gate has cleared it
};

struct SubmitQueueOptions {
  std::uint64_t transaction_bytes_max = 64ull << 20;
  // Of a whole frame; a larger transaction is alone in its frame.
  std::uint64_t frame_bytes_max = 1u << 20;
  std::uint64_t queue_bytes_max = 8ull << 20;
};

class SubmitQueue {
 public:
  struct Numbered {
    std::size_t index = 0;  // in its batch
    SubmissionId id;
    RequestDigest digest{};
  };
  // Transactions that become one frame.
  struct Batch {
    FrameBuilder builder;
    std::vector<UserCompletion> completions;  // one for each transaction
    std::uint64_t bytes = 0;                  // counted against the bound until released
    std::vector<Error> refused;               // why, one for each completion; empty: to be appended
    bool breaks_line = false;                 // some were refused by break_line()
    std::vector<Numbered> numbered{};
    // Numbered ones that must not be framed, and why. Each still needs the leader's answer (U5).
    std::map<std::size_t, Error> unfit{};
    std::map<std::size_t, ResidueNote> residues{};  // by index; for a Submitter (U18)
  };
  enum class Full : std::uint8_t { kBlock, kRefuse, kPass };

  // `wake` is called, outside the lock and on the submitter's thread, when there is something to
  // take and the loop may be idle.
  SubmitQueue(SubmitQueueOptions options, std::function<void()> wake);

  // False: it is full and `full` is kRefuse; `done` is left alone. Else `done` is called later, on
  // the loop, also when the transaction is refused. An unfit transaction with a valid id may be a
  // repeat, so it is queued without its bytes.
  bool submit(Submission submission, Engine::Completion& done, Full full);
  bool submit(Bytes transaction, Engine::Completion& done, Full full) {
    return submit(Submission{transaction}, done, full);
  }
  void wake_if_wanted();

  // Later submissions must pass this gate; null: none.
  void set_gate(std::shared_ptr<const SubmissionGate> gate, bool forwards = false);
  // Lets the present gate look at the submission, unless that gate has done so. The gate may
  // replace the transaction by a copy without residue. Any thread.
  void show_to_gate(Submission& submission) const;

  // The oldest batch to be appended, or nothing: the queue is empty, and wake() is called for the
  // next transaction, or a refused one stands before the rest and waits for tell_refused().
  std::optional<Batch> take();
  // The oldest batch if no more goes into it, or it has `enough` bytes.
  std::optional<Batch> take_full(std::uint64_t enough = UINT64_MAX);
  // The bytes of a batch are durable and applied, or failed.
  void release(std::uint64_t bytes);
  // Bytes of transactions in the queue that could be taken now.
  std::uint64_t waiting_bytes() const;
  std::uint64_t held_bytes() const;

  // Refuses every later submission with `why`, and those that block; what is in the queue stays.
  // The first reason counts.
  void close(Error why);
  // The same, also when it is closed already: from now on for this reason.
  void refuse(Error why);
  // Takes submissions again, for this reign. Precondition: nothing of an older reign is left to be
  // taken.
  void accept(Epoch reign = Epoch{0});

  // A batch that was taken comes back refused, with an error for each transaction. Batches come
  // back in the order in which they were taken.
  void give_back(std::vector<UserCompletion> completions, std::vector<Error> refused,
                 std::uint64_t bytes);
  // The batch that was taken last is not appended. tell_refused() calls its completions, with
  // `why`. It breaks no line.
  void put_back(Batch batch, const Error& why);
  // Refuses with `why` all that is in the queue, the submitters that block, and what is submitted
  // until all of these have been told.
  void break_line(const Error& why);
  // Calls the completions of the refused transactions that stand first; false when there are none.
  // Precondition: all that was taken before has been completed or given back. Calls wake() when
  // there is more to do.
  bool tell_refused();

  // True within the completion of a transaction that an earlier submission has committed (U19).
  // Whoever calls the completion sets it. Committed has no such field, because programs unpack it.
  bool tells_repeat = false;
  // Notes when each transaction was submitted. It must live until close().
  std::atomic<const Clock*> clock = nullptr;
  // See ApplyCost. No new batch has more transactions.
  std::atomic<std::size_t> soon_applied{UINT32_MAX};
  // apply() needs over a second for what waits here.
  bool is_backed_up() const { return waiting_count_ > 4 * soon_applied; }

 private:
  void wait_for_whole_line();
  Batch pop();
  Batch& last_batch_for(std::uint64_t transaction_bytes);
  void add(const Submission& submission, std::string_view name, Engine::Completion& done);
  void add_refused(Engine::Completion& done, Error why, bool breaks_line);
  void note_break(Batch& batch);
  // Why a transaction is refused whose submission began when the line had been broken `breaks`
  // times.
  std::optional<Error> objection(std::uint64_t breaks) const;
  std::optional<Error> refusal_of_size(std::uint64_t transaction_bytes) const;
  bool line_is_broken() const {
    return broken_batches_ > 0 && teller_ != std::this_thread::get_id();
  }
  FrameBuilder new_builder(std::uint64_t transaction_bytes) const;

  const SubmitQueueOptions options_;
  const std::function<void()> wake_;
  const std::shared_ptr<BufferCache> buffers_;
  mutable std::mutex mutex_;
  std::condition_variable room_;
  std::deque<Batch> batches_;  // the last one is being filled
  std::uint64_t waiting_bytes_ = 0;
  std::atomic<std::size_t> waiting_count_{0};
  std::uint64_t held_bytes_ = 0;
  // Guide the size of the next batch's memory.
  std::uint64_t last_taken_bytes_ = 0;
  std::size_t last_taken_transactions_ = 0;
  bool wake_wanted_ = true;
  std::optional<Error> closed_;
  Epoch reign_;  // that takes submissions, unless it is closed
  // A submitter passes the gate without the lock, so each gate stays. They change with the schema.
  std::atomic<const SubmissionGate*> gate_ = nullptr;
  std::atomic<bool> forwards_{false};  // the leader has the last word
  std::vector<std::shared_ptr<const SubmissionGate>> gates_;
  std::size_t given_back_ = 0;  // batches at the head of the queue
  std::size_t untold_ = 0;      // refused transactions

  std::optional<Error> broken_by_;  // the newest reason
  std::uint64_t breaks_ = 0;
  std::size_t broken_batches_ = 0;  // that break the line and are not yet told
  std::size_t broken_rounds_ = 0;   // batches told since the line was whole, or a wait was in vain
  std::thread::id teller_;          // the loop's thread while it tells the refused
};

}  // namespace varve
