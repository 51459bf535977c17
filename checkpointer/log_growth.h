// Counts the log that a state has applied, in each role. So a new leader knows how far the bounds
// of a checkpoint were reached before its term (protocol R121).
//
// Threads: the event loop's.
#pragma once

#include <cstdint>
#include <vector>

#include "checkpointer/checkpoint_policy.h"
#include "editlog/format/frame.h"

namespace varve {

class LogGrowth {
 public:
  // `loaded`: the txid of the image that the state begins with, or 0.
  explicit LogGrowth(TxId loaded = {}) : places_{Place{loaded}} {}

  void add(const FrameHeader& frame);
  // An image may be made of `txid`, at which the last frame ends.
  void mark(TxId txid);
  // Bytes and time count from the last mark at or below `image`. The time is by the wall clock,
  // because no other clock outlives a process. A wrong clock shifts only one checkpoint.
  SinceCheckpoint since(TxId image, TxId applied, std::uint64_t now_us) const;

 private:
  struct Place {
    TxId txid;
    std::uint64_t bytes = 0;
    std::uint64_t wall_us = 0;  // of the next frame; 0: none has come
  };

  std::vector<Place> places_;  // oldest first, and never empty
  std::uint64_t bytes_ = 0;
};

}  // namespace varve
