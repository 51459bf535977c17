// A replica's connection to one copy, at the node's end. The replica tells how it is, and hears who
// else there is and whether a writer lives.
//
// Threads: the event loop's. The journal outlives the session.
// Bounds:  ends when the replica has been silent for a whole lease.
#pragma once

#include "base/seams.h"
#include "base/task.h"
#include "journal/node/hosted_journal.h"
#include "journal/node/lease/passed_questions.h"
#include "journal/node/lease/replica_table.h"
#include "journal/wire/stream_channel.h"

namespace varve {

class ReplicaSession {
 public:
  // Precondition: !journal.replicas().has_namesake(replica).
  ReplicaSession(Seams seams, HostedJournal& journal, kj::Own<StreamChannel> channel,
                 wire::ReplicaInfo replica);
  ~ReplicaSession() noexcept(false) {}

  // Answers the opening, and serves until the connection ends. Returns the reason of its end.
  Task<Error> run();

 private:
  Task<Error> receive_all();
  Result<void> take(const StreamMessage& message);
  Task<Error> send_all();
  Task<Error> when_silent();

  Seams seams_;
  HostedJournal& journal_;
  kj::Own<StreamChannel> channel_;
  PassedQuestions questions_;
  ReplicaTable::Row row_;
  bool heard_ = false;
};

}  // namespace varve
