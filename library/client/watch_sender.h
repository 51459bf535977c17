// Keeps each request of a client's watches at one replica. It prefers the leader, which knows a
// change first. A request moves on when its replica is silent, cut off or full (W4).
//
// A replica sends several answers to one request, so most requests of a watch need no message. Of
// the answers that come together, the watch gets only the newest (W3).
//
// Threads:   the event loop's.
// Errors:    kBusy: no replica has kept the request within `patience`.
// Invariant: a watch has at most one request on a connection (W6).
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "library/client/replica_connections.h"
#include "library/query/watches.h"

namespace varve {

class WatchSender final : public ChangeSource {
 public:
  // `connections` outlives it.
  WatchSender(Seams seams, ReplicaConnections& connections, std::chrono::nanoseconds patience);
  ~WatchSender() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw
  KJ_DISALLOW_COPY(WatchSender);

  std::uint64_t add(ChangeWait wait) override;
  void remove(std::uint64_t number) override;

 private:
  struct Open {
    ChangeWait wait;
    std::chrono::nanoseconds since;  // it has looked for a replica
    std::chrono::nanoseconds sent_at{0};
    std::uint64_t connection = 0;  // 0: none
    std::vector<std::uint64_t> tried{};
    std::optional<Error> problem{};
    std::uint64_t sent_as = 0;  // its number in sent_, while answers may come
    unsigned answers_left = 0;
    std::optional<Answer> newest{};  // has come, and the watch has not got it
  };
  using Replicas = std::vector<ReplicaConnections::Leading>;

  Task<void> follow_lines();
  void send_soon();
  void send();
  void cancel(const Open& open);
  void send_cancellations();
  void pause(std::uint64_t number);

  std::optional<Error> why_to_give_up(const Open& open) const;
  void on_answers(submit_wire::QueryAnswers answers);
  void pass_newest(std::uint64_t number);
  void take_back(std::uint64_t number, Error why);
  void finish(std::uint64_t number, const Error& why);

  Seams seams_;
  ReplicaConnections& connections_;
  const std::chrono::nanoseconds timeout_;
  std::map<std::uint64_t, Open> open_;
  // Each message has a new number, because a silent replica may still answer the last one.
  std::map<std::uint64_t, std::uint64_t> sent_;  // from that number to the one in open_
  std::map<std::uint64_t, std::vector<std::uint64_t>> cancelled_;  // such numbers, by connection
  std::set<std::uint64_t> unsent_;
  std::set<std::uint64_t> pausing_;
  std::vector<std::uint64_t> answered_;  // those that may have a `newest`
  std::uint64_t last_number_ = 0;
  bool will_send_ = false;
  bool pause_runs_ = false;

  Tasks tasks_;  // destroyed first
};

}  // namespace varve
