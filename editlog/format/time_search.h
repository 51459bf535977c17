// Finds the place of a time in a log, although the writers' clocks may have stepped (R135 in
// docs/internals/backup-protocol.md). Each command that takes a time uses this. Does no I/O.
//
// A *crossing* is a place where a frame at or before the time is followed by a later frame. The two
// ends of the log count as frames of the distant past and future. A steady clock leaves exactly one
// crossing. A clock that is wrong for a while steps once in each direction, and the forward step
// may leave a false crossing. That crossing is about as wide as the backward step, or wider.
//
// Memory: a few words for each backward step.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "editlog/format/frame.h"

namespace varve {

struct TimeBorder {
  TxId last;                 // of the frames up to the time; 0: there are none
  std::optional<TxId> next;  // the first txid after the time; nullopt: the log ends before
  std::uint64_t next_us = 0;
  // A clock has stepped, and the time could also mean the state of this txid.
  std::optional<TxId> other;
  bool is_in_doubt = false;  // `other` is as likely as `last`

  // False: the frames before `next` are purged or lost.
  bool is_in_log() const { return !next || (last != TxId() && last.next() == *next); }
  // The bounds of the doubt, for a viewer that must hide no frame. Without doubt both are `last`.
  TxId lowest() const { return is_in_doubt ? std::min(last, other.value_or(last)) : last; }
  TxId highest() const { return is_in_doubt ? std::max(last, other.value_or(last)) : last; }
  // One line for people. Precondition: `other` is set.
  std::string clock_note() const;
};

class TimeSearch {
 public:
  explicit TimeSearch(std::uint64_t wall_us) : wall_us_(wall_us) {}

  std::uint64_t wall_us() const { return wall_us_; }
  // Takes all frames of the log, in the order of their txids.
  void add(TxId first, TxId last, std::uint64_t frame_us);
  void add(const FrameHeader& frame) { add(frame.first(), frame.last(), frame.wall_us); }
  TimeBorder border() const;

 private:
  struct BackwardStep {
    TxId last;  // before the step
    std::uint64_t from_us = 0;
    std::uint64_t to_us = 0;
  };
  struct Crossing {
    TimeBorder border;
    std::uint64_t last_us = 0;
    std::size_t steps_before = 0;

    std::uint64_t width_us() const;
  };

  std::uint64_t largest_step_between(const Crossing& earlier, const Crossing& later) const;
  Crossing choose(Crossing earlier, Crossing later) const;
  std::optional<TxId> far_end_of_wrong_times(const Crossing& crossing) const;

  std::uint64_t wall_us_;
  TxId last_;  // of the frames so far
  std::uint64_t last_us_ = 0;
  std::vector<BackwardStep> steps_;
  std::vector<Crossing> crossings_;  // but for the end of the log
};

}  // namespace varve
