// Puts the best log together that the runs of an inventory allow. No I/O.
//
// The search begins at the latest frame and walks back by digests, from run to run, so a frame of
// another history never gets in. A chain is usable when it reaches the first transaction or a good
// image. If it does not, the search begins again at the next latest frame.
#pragma once

#include <optional>
#include <vector>

#include "journal/backup/restore/inventory.h"

namespace varve {

struct ChainPiece {
  const FrameRun* run = nullptr;  // from its first frame
  LogPosition last;
};

struct TxidRange {
  TxId first;
  TxId last;
};

// Points into the inventory.
struct LogChain {
  LogPosition start;
  LogPosition end;
  std::vector<ChainPiece> pieces;

  // The txids before and between the pieces that no piece has. Placeholders must fill them.
  std::vector<TxidRange> holes() const;
  bool holds(const LogPosition& frame) const;
  // Call after each change of `start`, whose epoch a run does not know. A node learns the journal's
  // age from that epoch, and refuses 0 for any log but a new one.
  void give_start_an_epoch();
};

struct ChainRules {
  // The copy is one of several: it gets no hole, and no end that it did not have before.
  bool one_of_several = false;
  // Allows holes in which changes of the state are lost.
  bool skip_lost = false;
  TxId end_max{UINT64_MAX};
};

std::optional<LogChain> best_chain(const Inventory& all, const ChainRules& rules);

}  // namespace varve
