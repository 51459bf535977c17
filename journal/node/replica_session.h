// A replica's connection to one copy, at the node's end. The replica tells how it is, and hears who
// else there is and whether a writer lives.
//
// Threads: the event loop's. The journal outlives the session.
// Bounds:  ends when the replica has been silent for a whole lease.
#pragma once

#include <cstdint>
#include <functional>

#include "base/seams.h"
#include "base/task.h"
#include "journal/node/hosted_journal.h"
#include "journal/node/lease/passed_questions.h"
#include "journal/node/lease/replica_table.h"
#include "journal/wire/stream_channel.h"

namespace varve {

class ReplicaSession {
 public:
  // Precondition: !journal.replicas().has_namesake(replica). `would_take` says whether the copy and
  // the replica's rights would let it in as a writer now.
  ReplicaSession(Seams seams, HostedJournal& journal, kj::Own<StreamChannel> channel,
                 wire::ReplicaInfo replica, std::function<bool()> would_take);
  ~ReplicaSession() noexcept(false) {}

  // Answers the opening, and serves until the connection ends. Returns the reason of its end.
  Task<Error> run();

 private:
  Task<Error> receive_all();
  Result<void> take(const StreamMessage& message);
  Task<Error> send_all();
  Task<Error> when_silent();
  Task<Error> watch_conditions();

  Seams seams_;
  HostedJournal& journal_;
  kj::Own<StreamChannel> channel_;
  PassedQuestions questions_;
  ReplicaTable::Row row_;
  const std::function<bool()> would_take_;
  std::uint64_t changes_ = 1;  // of what decides a try as a writer
  bool heard_ = false;
};

}  // namespace varve
