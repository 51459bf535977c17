// The one history that all of a cluster must agree on: what was committed, who appended in which
// epoch, what users were told.
//
// Errors: a contradiction to what was noted before is thrown as a Violation.
//         docs/internals/protocol.md has the invariants 1 to 9.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "editlog/format/frame.h"
#include "tests/simulation/cluster/hold_watch.h"
#include "tests/simulation/violation.h"
#include "varve/types.h"

namespace varve {

// By epoch, and then by txid: the order in which a candidate compares the ends of logs.
inline bool is_lower(const LogPosition& a, const LogPosition& b) {
  return a.epoch != b.epoch ? a.epoch < b.epoch : a.txid < b.txid;
}

class ClusterHistory {
 public:
  // --- Frames ---
  // `by` says that this frame is committed. No other frame may ever stand in its place.
  void committed(const LogPosition& frame, const std::string& by);
  // The node `by` holds this frame. There is only one for each epoch and txid.
  void stored(const LogPosition& frame, const std::string& by);
  // A writer counts that this disk has the frame.
  void count(Uuid disk, const LogPosition& frame);
  // The highest of them, by epoch and then by txid.
  LogPosition counted(Uuid disk) const;
  // The highest txid that was ever committed. The log of a new writer must reach it.
  TxId highest_committed() const { return highest_; }
  // Counts each check of an invariant. `text` says what is wrong, and is called only then.
  static constexpr unsigned kInvariants = 9;
  template <typename Text>
  void demand(unsigned invariant, bool holds, Text&& text) {
    ++checks_.at(invariant - 1);
    if (!holds) throw Violation{text()};
  }
  std::uint64_t checks(unsigned invariant) const { return checks_.at(invariant - 1); }

  // --- Purging ---
  // There is an image at or above this txid.
  void may_purge(TxId upto) { purgeable_ = std::max(purgeable_, upto); }
  void begins(TxId start, const std::string& by);

  // --- Reigns ---
  HoldWatch& holds() { return holds_; }

  // --- State ---
  // What an image holds: all transactions up to `txid`, folded into a digest.
  Digest state_at(TxId txid) const;
  // A reader applies this transaction to the state `before`. Returns the state after it.
  Digest fold(const Digest& before, TxId txid, Bytes payload, const std::string& by);

  // --- Transactions ---
  enum class Fate : std::uint8_t { kPending, kAcknowledged, kRefused, kUnknown };
  struct Submission {
    Digest payload;
    Fate fate = Fate::kPending;
    TxId txid;  // kAcknowledged
    std::optional<Ticket> ticket;
    bool in_log = false;  // a reader saw it
    TxId seen_at;
  };
  // Returns the payload with the submission's number in its first 8 bytes, so no two are alike.
  std::string submit(std::string payload);
  static std::uint64_t id_of(Bytes payload);
  void acknowledge(std::uint64_t id, TxId txid);
  void refuse(std::uint64_t id);
  void leave_unknown(std::uint64_t id, Ticket ticket);
  // A reader saw this transaction committed.
  void saw(TxId txid, Bytes payload, const std::string& by);
  // Readers have seen the whole log. They must have seen every acknowledged transaction.
  void check_complete(TxId read_up_to);

  const std::vector<Submission>& submissions() const { return submissions_; }
  std::uint64_t acknowledged() const { return acknowledged_; }

 private:
  struct Place {
    LogPosition frame;
    std::string by;
  };

  HoldWatch holds_;
  std::map<std::uint64_t, Place> committed_;                         // by txid
  std::map<std::pair<std::uint64_t, std::uint64_t>, Place> stored_;  // by epoch, txid
  std::map<std::uint64_t, Digest> states_;                           // by txid
  std::map<Uuid, LogPosition> counted_;                              // by disk
  TxId highest_;
  TxId purgeable_;
  std::vector<Submission> submissions_;
  std::uint64_t acknowledged_ = 0;
  std::array<std::uint64_t, kInvariants> checks_{};
};

}  // namespace varve
