// One connection to a member: finds the highest point that its copy and the writer's log have in
// common, and sends the frames behind it, within a window of bytes. When the writer's memory does
// not reach back to that point, it orders a pull or relays the frames (protocol R17, R24, R25,
// R73).
//
// Owns:      the connection; the frames that are being sent.
// Threads:   the event loop's.
// Errors:    any error ends the session, and when_over() resolves with it.
// Invariant: an answer counts only for the message that it names.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/patience.h"
#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "editlog/format/control.h"
#include "journal/quorum/writer/replication.h"
#include "journal/quorum/writer/send_window.h"
#include "journal/wire/stream_channel.h"
#include "journal/wire/wire.h"

namespace varve {

// What outlasts a connection.
struct MemberProgress {
  // A position of the writer's own log that the member proved and synced in this reign. Txid 0: it
  // has acknowledged nothing yet.
  LogPosition acknowledged;
  // Of the configuration with which the writer began to count for it. It may have been a member
  // before that one.
  TxId joined;
  std::uint64_t pulls = 0;  // ordered
  std::string problem;      // why the member does not keep up, for people; empty when it does
  bool relays = false;      // the writer brings the missing frames, and orders no pull
  std::uint64_t failed_relays = 0;  // in a row
  bool is_full = false;             // as its last answer says
  // Until then the member counts as busy with a large frame whose bytes keep arriving (R161).
  std::chrono::nanoseconds receives_until{0};
};

// Tells the writer that its reign is over when this refusal proves it (protocol R14).
void note_fence(ReplicatedLog& log, const Member& member, const wire::Refusal& refusal);

class MemberSession {
 public:
  // The log, the member and its progress outlive the session.
  MemberSession(Seams seams, ReplicatedLog& log, const Member& member, MemberProgress& progress,
                const ReplicationOptions& options, kj::Own<StreamChannel> channel);
  ~MemberSession() noexcept(false) {}
  KJ_DISALLOW_COPY(MemberSession);

  // Goes on from where the member stands. To be called again when it stands elsewhere.
  Result<void> match(const wire::CopyState& state);
  // To be called once, after match().
  kj::Promise<Error> when_over();

  // See MemberReplication.
  void wake();
  void send_now();
  void hurry();
  bool streaming() const { return state_ == State::kStreaming; }
  bool certain() const { return !mending_ && settling_ == 0; }
  bool level() const;

  // The member has proved an append.
  bool has_worked() const { return has_worked_; }

 private:
  enum class State : std::uint8_t {
    kStuck,  // no member has what this one misses: asked again with each heartbeat
    kStreaming,
    kOrdered,    // an order is under way
    kLookingUp,  // asks another member where its log begins: this one will begin there too
    kRelaying,   // sends frames that it reads from another member
  };

  Task<Error> receive_all();
  Task<Error> keep_alive();
  Result<void> take(const StreamMessage& message);
  Result<void> take_stored(const StreamHead& head);
  Result<void> take_refusal(const StreamHead& head, const wire::Refusal& refusal);
  Result<void> take_request(std::uint64_t number, wire::Request request);
  void acknowledge(const LogPosition& position);
  void settle_if_due();
  Result<void> order_pull();
  void try_to_order_pull();
  Task<void> order_restart(std::string source);
  void order(wire::Order order);
  void forget_sent();
  Task<void> relay(std::string source);
  Task<Result<void>> relay_frames(std::string source, std::uint64_t begun);
  bool has_sent_all() const;
  void send_more();
  void send_append(const std::vector<FramePtr>& frames);
  Error error(ErrorCode code, const std::string& text) const;

  Seams seams_;
  ReplicatedLog& log_;
  const Member& member_;
  MemberProgress& progress_;
  const ReplicationOptions& options_;
  kj::Own<StreamChannel> channel_;
  State state_ = State::kStuck;
  SendWindow window_;
  std::uint64_t ordered_ = 0;  // number of the order under way
  LogPosition next_;           // sent up to here
  TxId proven_;                // since it said where it stands
  TxId told_committed_;
  bool holed_ = false;          // its newest segment is damaged below its end: it takes no frames
  std::vector<LogPosition> held_;  // by the member, when it was found to lag
  bool pulls_ = false;             // the order under way is a pull
  Signal pull_given_up_;
  Signal answered_;
  std::string source_;          // of the newest pull
  bool mending_ = false;        // its tail is not certain: it takes only what is committed
  TxId settle_at_;              // when it holds this its tail is certain again
  std::uint64_t settling_ = 0;  // number of the order to settle that is not answered; 0: none
  bool has_worked_ = false;
  bool wake_scheduled_ = false;
  Patience silence_;               // since the member said something
  std::chrono::nanoseconds said_;  // when an append was sent last
  Tasks tasks_;                    // destroyed first
};

}  // namespace varve
