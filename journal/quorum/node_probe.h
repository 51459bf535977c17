// Measures again and again how soon one node answers a large message: protocol R68. The probe has a
// connection of its own, because a lost packet holds up all that follows it.
//
// Threads: the event loop's.
// Times:   in which this process ran. A busy loop does not make the network look slow.
// Errors:  after a probe that failed, all times are wire::Reach::kNever until one is answered.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <deque>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/journal_identity.h"
#include "journal/wire/node_connection.h"

namespace varve {

class NodeProbe {
 public:
  // The journal outlives the probe.
  NodeProbe(Seams seams, const JournalIdentity& journal, std::string address);
  ~NodeProbe() noexcept(false) {}
  KJ_DISALLOW_COPY(NodeProbe);

  // The last probe was answered, and the next one is not overdue.
  bool passes() const;
  // The median of the last round trips.
  std::chrono::nanoseconds usual() const;
  // The longest of them; wire::Reach::kNever while they are too few.
  std::chrono::nanoseconds worst() const;

  // The next probe is sent now, unless one is under way.
  void hurry() { hurry_.raise(); }
  // Null while there is no connection, or a probe is under way.
  kj::Own<NodeConnection> take_connection() { return kj::mv(idle_); }

 private:
  Task<void> run();
  Task<bool> probe();
  Task<bool> count_until_given_up();
  void count();
  std::vector<std::chrono::nanoseconds> sorted_times() const;

  Seams seams_;
  const JournalIdentity& journal_;
  const std::string address_;
  kj::Own<NodeConnection> idle_;
  std::deque<std::chrono::nanoseconds> times_;  // oldest first
  std::chrono::nanoseconds answered_in_{0};     // by the last probe that had an answer
  std::chrono::nanoseconds waited_{0};          // by the probe under way
  std::chrono::nanoseconds counted_at_{0};
  bool failed_ = false;  // the last probe
  Signal hurry_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
