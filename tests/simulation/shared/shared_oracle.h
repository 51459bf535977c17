// Every frame of one shared journal that a writer has acknowledged or a reader has seen. All
// processes must agree on them for ever.
//
// A frame's digest covers its bytes and, through the frame before, all that precedes it. So two
// processes that agree on the digest at a txid agree on the whole history up to there.
//
// Errors: broken() keeps the first contradiction.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "editlog/format/frame.h"
#include "varve/engine.h"
#include "varve/types.h"

namespace varve {

class SharedOracle {
 public:
  // A writer has acknowledged this frame, or a reader has seen it.
  void known(const FrameHeader& header, const std::string& who);
  // A reign has begun. Its writer has read the log up to `end`.
  void reign(Epoch epoch, LogPosition end, const std::string& who);
  void purged(TxId upto);
  void unknown(Ticket ticket) { tickets_.push_back(ticket); }
  // A journal gave this outcome for a ticket. It is final, and not kUnknownYet.
  void outcome(Ticket ticket, Outcome outcome, const std::string& who);
  // A log begins here. It must not begin behind the highest purge.
  void start(LogPosition start, const std::string& who);
  // Any other broken rule.
  void violate(std::string text) {
    if (broken_.empty()) broken_ = std::move(text);
  }
  const std::string& broken() const { return broken_; }

  TxId last() const { return frames_.empty() ? TxId{0} : frames_.rbegin()->first; }
  Epoch last_epoch() const { return frames_.empty() ? Epoch{0} : frames_.rbegin()->second.epoch; }
  TxId purged() const { return purged_; }
  const std::vector<Ticket>& tickets() const { return tickets_; }
  std::uint64_t frames() const { return frames_.size(); }

 private:
  struct Known {
    TxId first;
    Epoch epoch;
    Digest digest;
    Digest previous;
  };

  struct Told {
    Digest frame;
    Outcome outcome = Outcome::kUnknownYet;
  };
  void check_outcomes(TxId txid, Digest digest, const std::string& who);

  std::map<TxId, Known> frames_;  // by last txid
  std::map<TxId, std::map<Epoch, Told>> outcomes_;
  std::map<Epoch, Digest> epoch_starts_;
  std::set<Epoch> reigns_;
  std::string broken_;
  TxId purged_;
  std::vector<Ticket> tickets_;
};

}  // namespace varve
