// Finds the numbered transactions of a log that had no effect, for a reader without a state.
// Writers keep them out of the log (protocol R89), but those of Varve 0.2.0 did not.
//
// A reader that begins in the middle does not know what came before. In doubt a transaction counts
// as having had an effect.
#pragma once

#include <cstdint>
#include <map>

#include "editlog/format/frame.h"
#include "editlog/format/txid_limit.h"
#include "varve/submission.h"

namespace varve {

// An idempotency key is number 1 of a client with this birth (protocol R158). Before feature
// version 6 it is such a client.
inline constexpr TxId kBirthOfKey{kTxidMax - 1};
inline bool is_key(const SubmissionId& id) {
  return id.client.born == kBirthOfKey && id.number == 1;
}

class RepeatFinder {
 public:
  // For each frame that is read, before its transactions.
  void begin_frame(const FrameHeader& frame);
  // For each numbered transaction, once.
  bool had_effect(const SubmissionId& id);

 private:
  // All of these were seen.
  struct Numbers {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };

  TxId next_{1};
  bool has_seen_all_ = true;  // since the log's first transaction
  // When the newer map is full, the older one is dropped.
  std::map<Uuid, Numbers> newer_;
  std::map<Uuid, Numbers> older_;
};

}  // namespace varve
