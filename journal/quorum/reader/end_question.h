// Asks the members of a quorum where its log ends now: protocol R44 and R75.
//
// Owns:    a standing connection to each node, from the first question on. At most one request is
//          under way on it, and that one serves all questions that came before it was sent.
// Threads: the event loop's.
// Errors:  kBusy: no majority answered in time; kDamaged: acknowledged transactions are lost.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/journal_identity.h"
#include "journal/quorum/rules/log_choice.h"
#include "journal/wire/node_connection.h"

namespace varve {

class EndQuestion {
 public:
  // `journal` outlives it.
  EndQuestion(Seams seams, const JournalIdentity& journal, std::chrono::nanoseconds patience)
      : seams_(seams), journal_(journal), patience_(patience) {}
  ~EndQuestion() noexcept(false) {}
  KJ_DISALLOW_COPY(EndQuestion);

  // Asks the members at `addresses`, and those that they name. No transaction that was acknowledged
  // before the call is above the answer, by epoch and txid. This object outlives the task.
  Task<Result<LogPosition>> ask(std::vector<std::string> addresses);

 private:
  // Questions are numbered from 1.
  struct Link {
    std::uint64_t wanted = 0;  // by this question last
    std::chrono::nanoseconds wanted_at{0};
    std::uint64_t answered = 0;  // `state` serves the questions up to this one
    wire::CopyState state;
    std::string problem;
    kj::Own<NodeConnection> connection;
    Tasks tasks;  // destroyed first
  };

  void want(const std::string& address, std::uint64_t question);
  Task<void> serve(std::string address, Link& link);
  std::vector<PromiseAnswer> answers_to(std::uint64_t question) const;
  Error no_majority(std::uint64_t question) const;

  Seams seams_;
  const JournalIdentity& journal_;
  const std::chrono::nanoseconds patience_;
  std::uint64_t questions_ = 0;  // so far
  std::uint64_t waiting_ = 0;    // of these
  Signal wanted_;
  Signal answered_;
  std::map<std::string, Link> links_;  // by address; destroyed first
};

}  // namespace varve
