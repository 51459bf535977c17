// What replicas write down for the process that started them. It survives a replica that is killed.
//
// Threads: any, of any process that maps it. What a reign writes is written by its replica only.
// Positions are numbers of transactions in a fixed sequence, counted from the first one.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "bench/cluster/shared_counters.h"
#include "varve/types.h"

namespace varve {

// A state as a replica had it in its memory.
struct NotedState {
  std::atomic<std::uint64_t> position{0};
  std::atomic<std::uint64_t> hash_low{0};
  std::atomic<std::uint64_t> hash_high{0};
  std::atomic<bool> is_hashed{false};

  void note(const Digest& hash);
  Digest hash() const { return {hash_low, hash_high}; }
};

struct ReignRecord {
  std::atomic<std::uint64_t> replica{0};  // from 0
  NotedState start;                       // the state with which it began
  Counters counters;
  std::atomic<std::int64_t> first_ns{0};  // steady_clock at its first acknowledgement; 0: none yet
  std::atomic<bool> is_over{false};       // nothing is under way any more
  std::atomic<std::uint64_t> epoch{0};
  // By steady_clock, Reign::holds() was true at or before the first time, and at or after the
  // second one. 0: never.
  std::atomic<std::int64_t> held_first_ns{0};
  std::atomic<std::int64_t> held_last_ns{0};

  void acknowledge(std::uint64_t position);
};

struct ReplicaRecord {
  std::atomic<std::uint64_t> applied{0};       // txid
  std::atomic<std::uint64_t> behind{0};        // transactions, as far as the replica knows
  std::atomic<std::uint64_t> first_in_log{0};  // txid
  NotedState last;                             // when all work is over
};

// How far the work was at one moment.
struct WorkMark {
  const ReignRecord* reign = nullptr;
  std::uint64_t submitted = 0;
};

struct ReplicaBoard {
  static constexpr std::size_t kReplicas = 3;
  static constexpr std::size_t kReignsMax = 1000;

  std::array<ReplicaRecord, kReplicas> replicas;
  std::array<ReignRecord, kReignsMax> reigns;
  std::atomic<std::uint64_t> reigns_begun{0};
  std::atomic<bool> is_over{false};             // nobody submits anything more
  std::atomic<std::size_t> replicas_unused{0};  // the last ones

  std::size_t replicas_used() const { return kReplicas - replicas_unused; }

  // For the replica that has become the active one.
  ReignRecord& begin_reign(std::uint64_t replica, std::uint64_t position);

  // The last reign that has acknowledged anything; null: there is none yet.
  const ReignRecord* newest_reign() const;
  // Transactions that a reign acknowledged, and that the next one did not begin with.
  std::uint64_t lost() const;
  // Reigns that still held after one of a higher epoch had held.
  std::uint64_t overlapping_holds() const;

  // Precondition: there is a newest reign.
  WorkMark mark() const;
  // A transaction was acknowledged that was submitted after the mark, or in a newer reign.
  bool has_gone_on_since(const WorkMark& mark) const;

  // The last txid that any replica has applied.
  std::uint64_t furthest() const;
  // Transactions that this replica has not applied and another one has.
  std::uint64_t behind(std::size_t replica) const;
  // None of them is far behind.
  bool all_follow() const;
};

}  // namespace varve
