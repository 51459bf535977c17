// Serves one connection of a client, or of a forwarding replica, at a replica. After the greeting
// the session reads batches of numbered transactions. It puts those of the current term and round
// into the leader's queue, and sends the answers back in order. A second task sends the replica's
// Standing and directory. Queries on the connection go to a QuerySession. The rules are in
// docs/internals/submission-protocol.md.
//
// Owns:    the connection, and the answers that are not sent yet.
// Threads: the event loop's.
// Errors:  a bad message ends this connection with a refusal, and affects no other.
// Bounds:  the session stops reading while kWindow transactions have no answer, or while the
//          submitter does not read its answers (U7).
#pragma once

#include <kj/async-io.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "journal/node/peer_rights.h"
#include "library/state/submit_queue.h"
#include "library/submit/query_session.h"
#include "library/submit/standby_loads.h"
#include "library/submit/submit_wire.h"

namespace varve {

// What the sessions of one replica share.
struct SubmitContext {
  Clock& clock;
  SubmitQueue& queue;
  std::function<submit_wire::Standing()> standing;
  // As ClientTable::answer(). Precondition: the replica leads.
  std::function<std::optional<Result<Committed>>(const SubmissionId&)> remembered;
  QueryTaker& queries;
  const StateMachine& machine;
  std::vector<std::string> named_replicas{};  // beside those of the directory

  struct Rounds {
    std::uint64_t lowest = 0;  // the oldest round that the replica still accepts
    std::size_t sessions = 0;
  };
  std::map<Uuid, Rounds> submitters{};
  Turns large{};       // one transaction at a time comes in pieces
  Turns full_queue{};  // one session at a time polls the full queue for room
  submit_wire::Directory directory{};
  Signal news{};  // the role or the directory has changed
  bool passes_calls = false;
  std::uint32_t greeted = 0;  // the number of sessions so far
  StandbyLoads standbys{};
  std::uint64_t turned_away = 0;                // writes that found the queue full
  std::list<std::chrono::nanoseconds> waits{};  // since when each session owes answers to writes
};

class SubmitSession final : public std::enable_shared_from_this<SubmitSession> {
 public:
  // `ground` must outlive the session.
  SubmitSession(SubmitContext& ground, kj::Own<kj::AsyncIoStream> stream)
      : ground_(ground), channel_(kj::mv(stream), "a submitter", submit_wire::kToReplica) {}
  ~SubmitSession() noexcept;
  KJ_DISALLOW_COPY(SubmitSession);

  // Serves the connection, and returns why it ended. kClosed: the submitter has left.
  // `is_replica` says whether the certificate is that of a replica that is known now.
  Task<Error> run(PeerRights rights, std::function<bool()> is_replica);
  bool is_probe() const { return is_probe_; }

 private:
  struct Large {
    Turns::Turn turn;
    std::uint64_t all = 0;
    std::chrono::nanoseconds until;
    std::string bytes;
  };

  Task<Result<void>> greet(const PeerRights& rights);
  void begin_submitting(const submit_wire::Hello& hello);
  Task<Result<void>> take_all();
  bool is_trusted();
  Result<void> check_rights(const submit_wire::Message& message);
  Task<Result<void>> take(submit_wire::Piece piece);
  Task<Result<void>> take(const submit_wire::Batch& batch);
  bool is_current(const submit_wire::Batch& batch) const;
  bool has_room() const;
  Task<void> wait_for_room(std::optional<Turns::Turn>& turn);
  bool submit(const submit_wire::Batch& batch, const submit_wire::Entry& entry);
  void on_done(Epoch reign, std::uint64_t round, const SubmissionId& id, bool is_unfit,
               Result<Committed> done);
  void note_wait();
  void end_round(std::uint64_t round, submit_wire::Answers::Rest rest, std::string why = {});
  submit_wire::Answers& answers_of(std::uint64_t round);
  void send_answers();
  Task<void> tell_standing();
  bool owes_answers() const;

  SubmitContext& ground_;
  StreamChannel channel_;
  std::shared_ptr<QuerySession> queries_;  // null: the connection carries no queries
  bool is_probe_ = false;
  PeerRights rights_;
  std::function<bool()> is_replica_;
  bool claims_to_be_replica_ = false;
  bool is_trusted_ = false;
  bool knows_directory_ = false;  // the peer is of 0.4.0 or newer
  bool serves_both_ = false;
  bool is_taking_ = false;  // a received message is being handled, or waits for room
  Signal heard_;
  Uuid submitter_;
  SubmitContext::Rounds* rounds_ = nullptr;  // null before Hello
  std::uint64_t bytes_max_ = 0;              // of a transaction
  std::optional<Large> large_;
  std::size_t unanswered_ = 0;
  bool has_answered_ = false;      // since the last heartbeat
  std::uint64_t ended_round_ = 0;  // the newest round that gets no more answers
  std::uint64_t cut_round_ = 0;    // its rest must be sent again, after the last answer
  std::optional<std::list<std::chrono::nanoseconds>::iterator> wait_;
  std::optional<submit_wire::Answers> answers_;
  Signal answered_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
