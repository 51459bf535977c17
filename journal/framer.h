// Makes the frames of one reign. Each frame continues the one before, and a new segment begins when
// it is time to roll.
//
// Threads:   the event loop's.
// Invariant: end() is the position of the newest frame that was made.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/clock.h"
#include "editlog/format/frame.h"
#include "journal/roll_policy.h"
#include "varve/state_machine.h"
#include "varve/types.h"

namespace varve {

class Framer {
 public:
  // What all frames of the reign have in common.
  struct Reign {
    Epoch epoch;
    Uuid namespace_id;
    std::uint64_t lineage = 0;
  };
  // The segment in progress.
  struct Segment {
    std::uint64_t space = 0;  // bytes that are left for frames
    std::uint64_t transactions = 0;
  };

  // `segment_space`: of a new segment. The clock outlives the framer.
  Framer(const Clock& clock, Reign reign, RollPolicy roll, std::uint64_t segment_space);

  // The next frame follows `end`, in `segment`; nullopt: it needs a new segment.
  void continue_behind(const LogPosition& end, std::optional<Segment> segment);
  // The body of each SegmentStart from now on (control.capnp).
  void set_segment_start(std::string body) { segment_start_ = std::move(body); }
  // Puts another schema into that body. No frame goes into a segment with the old one any more.
  void set_schema(const SchemaInfo& schema);
  // The next frame opens a new segment.
  void roll() { roll_asked_ = true; }

  const LogPosition& end() const { return end_; }

  // To be called before seal(). Makes the SegmentStart of a new segment when it is time to roll or
  // the next frame, with a body of `body_bytes`, has no room in the old one; else returns nullptr.
  FramePtr open_segment_for(std::uint64_t body_bytes, TxId committed);
  FramePtr seal(FrameBuilder&& transactions, FrameKind kind, TxId committed);

 private:
  bool must_roll(std::uint64_t frame_bytes) const;
  FramePtr seal(FrameBuilder&& transactions, FrameKind kind, TxId committed, bool roll);

  const Clock& clock_;
  const Reign reign_;
  const RollPolicy roll_;
  const std::uint64_t segment_space_;
  std::string segment_start_;
  LogPosition end_;
  std::optional<Segment> segment_;
  std::chrono::nanoseconds segment_opened_;
  bool roll_asked_ = false;
  bool schema_is_new_ = false;
  TxId schema_since_;  // the SegmentStart that brought the last new one
};

}  // namespace varve
