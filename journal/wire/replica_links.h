// The interface through which replicas exchange their state for elections: through journal nodes,
// or by notes (heartbeat objects) in a store. The links regularly send what
// ElectionCallbacks::self() returns, and answer questions from what they last heard of the others.
// They decide only when a replica starts an election. The safety of the log never depends on them.
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/task.h"
#include "journal/wire/wire.h"

namespace varve {

struct Status;
struct WriterClaim;

// The calls that the links make into their replica.
class ElectionCallbacks {
 public:
  virtual ~ElectionCallbacks() noexcept(false) = default;

  virtual wire::ReplicaInfo self() const = 0;
  // Called when an operator asks to transfer the lead to the replica named `to`.
  virtual Task<wire::Answer> transfer(std::string to) = 0;
  virtual Task<wire::Answer> obey(wire::ReplicaOrder order) = 0;
};

// An operator's pause of the elections. While it lasts, no replica campaigns by itself (R51).
struct ElectionPause {
  std::uint64_t id = 0;       // differs from that of the pause before
  std::uint32_t seconds = 0;  // 0: there is no pause
};

class ReplicaLinks {
 public:
  virtual ~ReplicaLinks() noexcept(false) = default;

  // Sends this replica's state to the others at once, ahead of the next regular report.
  virtual void tell() = 0;
  // Resolves when one of the answers below may have changed.
  virtual kj::Promise<void> when_changed() = 0;
  // Resolves when the reports are fresh enough to depose a writer that still counts as alive (R98),
  // or after round_trip().
  virtual kj::Promise<void> refresh() { return kj::READY_NOW; }
  // Tells the others that this replica has closed.
  virtual kj::Promise<void> leave() { return kj::READY_NOW; }

  // True if no writer counts as alive now, as after an election timeout without a heartbeat. A
  // candidate without force waits for that (R33, S17).
  virtual bool nobody_writes() const = 0;
  // All live replicas, including this one, each with its last report.
  virtual std::vector<wire::ReplicaInfo> replicas() const = 0;
  // The replicas that were alive within the last day, and whose names no live replica has. nullopt:
  // the links have heard too little to tell which replicas are alive.
  virtual std::optional<std::vector<wire::ReplicaInfo>> away() const = 0;
  virtual ElectionPause pause() const = 0;
  // The addresses of the journal's nodes, by the newest configuration.
  virtual std::vector<std::string> nodes() const { return {}; }
  // The addresses of the members that have just reported a committed txid above `txid`.
  virtual std::vector<std::string> members_ahead_of(TxId /*txid*/) const { return {}; }
  // Adds what the links know of the last writer.
  virtual void complete(WriterClaim& /*claim*/) const {}
  // Adds what the links know of this replica.
  virtual void describe(wire::ReplicaInfo& /*self*/) const {}
  // Why the journal would not accept this replica as its next writer. Such a replica is ineligible
  // (R92). nullopt: the journal would accept it, or the answer is unknown, or the journal is down
  // for all replicas.
  virtual std::optional<Error> refusal() const { return std::nullopt; }
  // Why this replica does not reach the store at all, or where the journal has gone. That may hold
  // for all replicas, so the replica stays eligible, but it is not ready.
  virtual std::optional<Error> outage() const { return std::nullopt; }
  // Adds what the links know of the journal's copies, unless a writer has already filled that in.
  virtual void report(Status& /*status*/) const {}
  // True if `replica` could commit with the voters that it reports to reach by its probes (R68).
  virtual bool could_commit(const wire::ReplicaInfo& /*replica*/) const { return true; }
  // Sets whether the standbys would elect another leader if this one stepped down. Only then does a
  // leader with bad links stop its heartbeats (R69) or end its term (R70).
  virtual void set_replaceable(bool /*replaceable*/) {}
  // Begins a campaign, and completes `claim` for it. The campaign lasts until the result is
  // dropped.
  virtual std::shared_ptr<const void> stand(WriterClaim& claim) {
    complete(claim);
    return nullptr;
  }

  // The time for a report to reach another replica and for the reply to return. The delays between
  // the replicas' campaigns, and the election's timeouts, grow with this time.
  virtual std::chrono::nanoseconds round_trip() const = 0;
  // The election timeout: a writer that is silent for this long counts as dead.
  virtual std::chrono::nanoseconds lease() const = 0;
  // For error texts, such as "the journal nodes".
  virtual std::string_view meeting_place() const = 0;
};

}  // namespace varve
