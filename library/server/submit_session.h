// Serves one connection of a client, or of a forwarding replica, at a replica. After the greeting
// the session reads batches of numbered transactions. It puts those of the current term and round
// into the leader's queue, and sends the answers back in order. A second task sends the replica's
// ReplicaState and directory. Queries on the connection go to a QuerySession. The rules are in
// docs/internals/submission-protocol.md.
//
// Owns:    the connection, and the answers that are not sent yet.
// Threads: that of its SessionThread. It puts a transaction into the queue itself, and gets the
//          answer from the loop.
// Errors:  a bad message ends this connection with a refusal, and affects no other.
// Bounds:  the session stops reading while kWindow transactions have no answer, or while the
//          submitter does not read its answers (U7).
#pragma once

#include <kj/async-io.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/node/peer_rights.h"
#include "library/server/query_session.h"
#include "library/server/session_thread.h"
#include "library/wire/submit_wire.h"

namespace varve {

class SubmitSession final : public std::enable_shared_from_this<SubmitSession> {
 public:
  SubmitSession(SessionThread& thread, kj::Own<kj::AsyncIoStream> stream)
      : thread_(thread), channel_(kj::mv(stream), "a submitter", submit_wire::kToReplica) {}
  ~SubmitSession() noexcept;
  KJ_DISALLOW_COPY(SubmitSession);

  // Serves the connection, and returns why it ended. kClosed: the submitter has left.
  // `is_replica` says whether the certificate is that of a replica that is known now.
  // `shown` gives what a client may see of an error (Q13).
  Task<Error> run(PeerRights rights, std::function<bool()> is_replica,
                  QuerySession::Shown shown = std::identity(), bool reads_log = false);
  bool is_probe() const { return is_probe_; }

 private:
  struct Large {
    SharedAsyncMutex::Turn turn;
    std::uint64_t all = 0;
    std::chrono::nanoseconds until;
    std::string bytes;
  };

  struct Sent {
    Epoch reign;
    std::uint64_t round = 0;
    SubmissionId id;
    bool is_unfit = false;
    RequestDigest digest{};
  };
  struct Done {
    std::uint64_t round = 0;
    Result<Committed> result;
    bool is_repeat = false;
    bool is_answer = true;  // false: the submitter must send the transaction again later
    bool is_full = false;   // the journal has refused it, and it has had no effect (U13)
    bool ends_round = false;
  };
  struct WayBack;

  Task<Result<void>> greet(const PeerRights& rights);
  void begin_submitting(const submit_wire::Hello& hello);
  Task<Result<void>> take_all();
  bool is_trusted();
  Result<void> check_permissions(const submit_wire::Message& message);
  Task<Result<void>> take(submit_wire::Piece piece);
  Task<Result<void>> take(const submit_wire::Batch& batch);
  bool is_current(const submit_wire::Batch& batch) const;
  bool has_room() const;
  Task<void> wait_for_room(SharedAsyncMutex::Turn& turn);
  bool submit(const submit_wire::Batch& batch, const submit_wire::Entry& entry);
  void on_done(Done done);
  void end_round(std::uint64_t round, submit_wire::Answers::Rest rest, std::string why = {});
  submit_wire::Answers& answers_of(std::uint64_t round);
  void send_answers();
  Task<void> send_state();
  bool owes_answers() const;

  SessionThread& thread_;
  SubmitContext& context_ = thread_.shared;
  StreamChannel channel_;
  std::shared_ptr<QuerySession> queries_;  // null before the greeting, and after the end
  bool is_probe_ = false;
  PeerRights permissions_;
  bool reads_log_ = false;
  std::function<bool()> is_replica_;
  QuerySession::Shown shown_;
  bool claims_to_be_replica_ = false;
  bool is_trusted_ = false;
  bool serves_both_ = false;  // the peer may submit and query
  bool is_taking_ = false;    // a received message is being handled, or waits for room
  Signal heard_;
  Uuid submitter_;
  std::shared_ptr<Rounds> rounds_;  // null before Hello
  std::shared_ptr<const WayBack> way_back_;
  std::uint64_t bytes_max_ = 0;  // of a transaction
  std::optional<Large> large_;
  std::size_t unanswered_ = 0;
  bool has_answered_ = false;      // since the last heartbeat
  std::uint64_t ended_round_ = 0;  // the newest round that gets no more answers
  std::uint64_t cut_round_ = 0;    // its rest must be sent again, after the last answer
  SessionThread::Wait wait_;       // a worker may send no heartbeat while its write waits (R107)
  std::optional<submit_wire::Answers> answers_;
  Signal answered_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
