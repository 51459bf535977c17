// Tells one member again and again that the writer lives. It has a connection of its own, where
// frames cannot delay it. What the member has heard decides whether the reign holds (protocol R35).
//
// Threads: the event loop's. The writer's own loop sends the signs, so a process that hangs gives
//          none.
// Errors:  a member that fails is tried again for ever. Why it fails is for MemberReplication to
//          say.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "editlog/format/control.h"
#include "journal/quorum/writer/replication.h"
#include "journal/quorum/writer/signs_of_life.h"
#include "journal/wire/stream_channel.h"

namespace varve {

class MemberSigns {
 public:
  // The log and the member outlive it.
  MemberSigns(Seams seams, ReplicatedLog& log, const Member& member, ReplicationOptions options);
  ~MemberSigns() noexcept(false) {}
  KJ_DISALLOW_COPY(MemberSigns);

  // When the newest sign that the member has heard began to be sent, by Clock::since_boot(); 0: it
  // has heard none.
  std::chrono::nanoseconds heard() const { return heard_; }
  // Until then the member's answers count for the hold.
  std::chrono::nanoseconds held_until() const { return held_until_; }

 private:
  Task<void> run();
  Task<void> connect();
  Task<void> receive_all(StreamChannel& channel);
  Task<void> send_all(StreamChannel& channel);
  Task<void> when_silent();

  Seams seams_;
  ReplicatedLog& log_;
  const Member& member_;
  const ReplicationOptions options_;
  std::chrono::nanoseconds heard_{0};
  std::chrono::nanoseconds held_until_{0};
  std::chrono::nanoseconds round_trip_{0};  // of the newest answer
  SignsOfLife signs_;  // of this connection
  Tasks tasks_;        // destroyed first
};

}  // namespace varve
