// Measures the round trip to one node. Every 600 ms the probe sends the node 9,000 bytes and gets
// an answer of that size (R68), so it also detects a link that loses only large packets. The last
// five round trips are kept. The probe has its own connection, because a lost packet delays all
// data behind it.
//
// Threads: the event loop's.
// Times:   a round trip counts only the time in which this process runs, so a busy event loop does
//          not make the network look slow.
// Errors:  after a failed probe, all times are wire::Reach::kNever until a probe is answered.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <deque>
#include <functional>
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
  // Returns true if the answer comes from another node than the expected member. The member's host
  // name can lead to another node after IP addresses have changed (R162).
  using IsStranger = std::function<bool(const wire::CopyState&)>;

  // `journal` must outlive the probe.
  NodeProbe(Seams seams, const JournalIdentity& journal, std::string address,
            IsStranger is_stranger);
  ~NodeProbe() noexcept(false) {}
  KJ_DISALLOW_COPY(NodeProbe);

  // True if the last probe was answered, and the probe in flight is not overdue.
  bool passes() const;
  // The median of the last round trips.
  std::chrono::nanoseconds usual() const;
  // The longest of the last round trips; wire::Reach::kNever until there are five of them.
  std::chrono::nanoseconds worst() const;

  // Sends the next probe now, unless one is in flight.
  void hurry() { hurry_.raise(); }
  // Hands over the probe's connection. Null while there is none, or a probe is in flight.
  kj::Own<NodeConnection> take_connection() { return kj::mv(idle_); }

 private:
  Task<void> run();
  Task<bool> probe();
  Task<bool> count_until_given_up();
  void count();
  std::vector<std::chrono::nanoseconds> sorted_times() const;

  Seams seams_;
  const JournalIdentity& journal_;
  const std::string address_;  // of the node
  const IsStranger is_stranger_;
  // The connection between two probes; null while a probe uses the connection.
  kj::Own<NodeConnection> idle_;
  // The last five round trips, oldest first.
  std::deque<std::chrono::nanoseconds> times_;
  std::chrono::nanoseconds answered_in_{0};  // the round trip of the last answered probe
  std::chrono::nanoseconds waited_{0};       // the age of the probe in flight
  std::chrono::nanoseconds counted_at_{0};   // when count() last added to waited_
  bool failed_ = false;                      // the last probe got no answer
  Signal hurry_;                             // ends the pause before the next probe
  Tasks tasks_;                              // destroyed first
};

}  // namespace varve
