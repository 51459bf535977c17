// Keeps one member's copy level with the writer's log: connects to the member again and again, and
// looks whether it is still the disk that it was.
//
// Owns:      the session with the member, while there is one.
// Threads:   the event loop's.
// Errors:    only a fence reaches the caller. A member that fails is tried again for ever, and
//            problem() says why it lags.
// Invariant: acknowledged() is a position of the writer's own log that this member proved and
//            synced in this reign.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "editlog/format/control.h"
#include "journal/quorum/writer/boot_history.h"
#include "journal/quorum/writer/member_session.h"
#include "journal/quorum/writer/member_signs.h"
#include "journal/quorum/writer/replication.h"
#include "journal/wire/outage_log.h"

namespace varve {

class MemberReplication {
 public:
  // `joined` is the txid of the configuration that names the member.
  MemberReplication(Seams seams, ReplicatedLog& log, Member member, TxId joined,
                    ReplicationOptions options);
  ~MemberReplication() noexcept(false);
  KJ_DISALLOW_COPY(MemberReplication);

  const Member& member() const { return member_; }
  void set_role(MemberRole role) { member_.role = role; }
  // The configuration no longer names the member, so its failures are no news for the operator.
  void note_removal() { is_removed_ = true; }

  // Begins, and goes on until destroyed.
  void start();
  // There is something new to send: a frame, or committed has risen. It goes out at the end of the
  // turn, with all that has gathered by then.
  void wake() {
    if (connected()) session_->wake();
  }
  // The same, at once.
  void send_now() {
    if (connected()) session_->send_now();
  }
  // Commits wait for this member. If it lags, the writer brings it the frames (protocol R73).
  void hurry() {
    if (connected()) session_->hurry();
  }

  // Txid 0: the member has acknowledged nothing yet.
  const LogPosition& acknowledged() const { return progress_.acknowledged; }
  // See MemberSigns.
  std::chrono::nanoseconds heard() const {
    return signs_.get() == nullptr ? std::chrono::nanoseconds(0) : signs_->heard();
  }
  std::chrono::nanoseconds held_until() const {
    return signs_.get() == nullptr ? std::chrono::nanoseconds(0) : signs_->held_until();
  }
  bool connected() const { return session_.get() != nullptr; }
  bool streaming() const { return connected() && session_->streaming(); }
  // The member knows where its log ends, so its answer counts for the next candidate.
  bool certain() const { return connected() && session_->certain(); }
  // The member has acknowledged everything, and knows what is committed.
  bool level() const { return connected() && session_->level(); }
  // The highest feature version that its release reads, as of the last connection.
  std::uint32_t level_it_reads() const { return level_it_reads_; }
  // The member showed less than it had acknowledged, as an old copy of its disk does; or two live
  // nodes answer in turn, each with that disk. It never counts again in this reign.
  bool lost() const { return lost_because_.has_value(); }
  // The last attempt to connect has failed.
  bool unreachable() const { return unreachable_; }
  // Its disk has no room for the next segment.
  bool is_full() const { return progress_.is_full && !unreachable_; }
  // A large frame is on its way to the member, and its bytes keep arriving.
  bool is_receiving() const { return connected() && seams_.clock.now() < progress_.receives_until; }
  // Why the member does not keep up, for people; empty when it does.
  const std::string& problem() const { return progress_.problem; }

 private:
  Task<void> run();
  Task<Error> connect();
  Error error(ErrorCode code, const std::string& text) const;
  Error refuse(Uuid disk, const std::string& why);
  std::optional<std::string> why_lost(const wire::CopyState& state);

  Seams seams_;
  ReplicatedLog& log_;
  Member member_;
  const ReplicationOptions options_;
  MemberProgress progress_;
  BootHistory boots_;
  std::optional<std::string> lost_because_;
  Uuid refused_disk_;  // the last one that has answered, and does not count
  std::string refusal_;
  std::chrono::nanoseconds retry_;  // between attempts to connect
  std::uint32_t level_it_reads_ = 0;
  bool unreachable_ = false;
  bool is_removed_ = false;
  OutageLog outage_;
  kj::Own<MemberSession> session_;
  kj::Own<MemberSigns> signs_;  // null: nobody asks whether the reign holds
  Tasks tasks_;                 // destroyed first
};

}  // namespace varve
