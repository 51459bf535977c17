// What a candidate won (candidacy.h): the right to append behind `tail`, and the log up to there.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "editlog/format/frame.h"
#include "editlog/log/local_log.h"
#include "journal/framer.h"
#include "journal/journal_identity.h"
#include "varve/state_machine.h"
#include "varve/types.h"

namespace varve {

struct WonReign {
  JournalIdentity journal;
  Epoch epoch;
  Uuid writer;
  std::string name;
  std::string host;
  SchemaInfo schema;
  Configuration configuration;        // newest at or below the end of the tail
  LogPosition base;                   // committed
  std::vector<FramePtr> tail;         // the frames behind `base`, to the end of the chosen log
  std::vector<SegmentInfo> segments;  // of the chosen log
  // In which the reign goes on; nullopt: it needs a new one.
  std::optional<Framer::Segment> segment;
  // On Clock::since_boot(): no older writer holds any more (protocol R36).
  std::chrono::nanoseconds older_holds_until{0};

  LogPosition end() const { return tail.empty() ? base : tail.back()->header().position(); }
};

}  // namespace varve
