// What a writer asks a copy to store, and what the copy answers.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <variant>
#include <vector>

#include "editlog/format/frame.h"
#include "editlog/log/local_log.h"
#include "editlog/segment/incoming_segment.h"
#include "journal/wire/wire.h"
#include "varve/types.h"

namespace varve {

// Positions are equal when their digests are: a digest stands for the whole log below it.
inline bool same_place(const LogPosition& a, const LogPosition& b) {
  return a.txid == b.txid && a.digest == b.digest;
}

// A segment of a pull, in a file beside the log (segment_intake.h).
struct PulledSegment {
  std::shared_ptr<LocalLog> log;  // outlives the file
  kj::Own<IncomingSegment> file;
  LogPosition end;  // of the frames that the file has
};

// Extends the log of `writer`, the writer of `epoch`.
struct AppendRequest {
  Epoch epoch;
  Uuid writer;
  LogPosition prev;              // its epoch is not compared
  std::vector<FramePtr> frames;  // verified; the first one follows `prev`, each other its neighbour
  TxId committed;
  // Not null: all of this whole segment is appended, and `frames` has only its first frame. All of
  // it is committed.
  std::shared_ptr<PulledSegment> segment;

  // What is proven equal to the writer's log when all of this is stored.
  LogPosition end() const {
    if (segment) return segment->end;
    return frames.empty() ? prev : frames.back()->header().position();
  }

  bool is_continued_by(const AppendRequest& next) const {
    if (segment || next.segment) return false;
    return next.epoch == epoch && next.writer == writer && same_place(next.prev, end());
  }
  // Precondition: is_continued_by(next).
  void extend(const AppendRequest& next) {
    frames.insert(frames.end(), next.frames.begin(), next.frames.end());
    committed = std::max(committed, next.committed);
  }
};

struct Stored {
  LogPosition proven;  // durable, and equal to the writer's log by this very request
};
struct Mismatch {};  // the copy has no frame that ends at `prev` with that digest
// The copy is to begin anew, and there is no image at or above that place on its disk (protocol
// R40).
struct NeedsImage {};
using StoreAnswer = std::variant<Stored, Mismatch, NeedsImage, wire::Refusal>;

inline std::uint64_t total_bytes(const std::vector<FramePtr>& frames) {
  std::uint64_t bytes = 0;
  for (const FramePtr& frame : frames) bytes += frame->header().frame_bytes();
  return bytes;
}

}  // namespace varve
