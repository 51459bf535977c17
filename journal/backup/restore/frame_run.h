// A run is a sequence of good frames that chain to each other, in one segment of one copy. A
// recovery keeps runs in memory, and reads their frames again when it needs them.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "editlog/format/control.h"
#include "editlog/segment/frame_reader.h"
#include "editlog/verify/segment_sweep.h"
#include "journal/kinds/journal_folders.h"

namespace varve {

inline bool same_frame(const LogPosition& a, const LogPosition& b) {
  return a.txid == b.txid && a.digest == b.digest;
}
// The order in which the protocol prefers logs: by the epoch, then by the txid.
inline bool is_later(const LogPosition& a, const LogPosition& b) {
  return std::tie(a.epoch, a.txid) > std::tie(b.epoch, b.txid);
}

struct FrameRun {
  FilePath file;  // with `remote`: only the folder is set, to its address
  // Reads the frames behind a position, when they are in no file here.
  std::function<kj::Promise<Result<kj::Own<FrameReader>>>(LogPosition)> remote;
  bool own = false;         // of the copy that is recovered
  bool whole_file = false;  // the file has no damage
  std::uint64_t offset = 0;
  std::uint64_t end_offset = 0;

  LogPosition before;  // its epoch is not known
  LogPosition last;
  Epoch first_epoch;
  std::uint64_t wall_us_first = 0;
  std::uint64_t wall_us_max = 0;
  bool steps_back = false;               // a frame has an earlier time than a frame before it
  bool has_transactions = false;         // of the program
  TxId committed;                        // the highest that a header says
  std::optional<Configuration> opening;  // of its first frame, if that opens a segment
  std::vector<LogPosition> stops;        // inner frames that an image or another run refers to

  // Knows `last` and the stops only.
  bool holds(const LogPosition& frame) const;
};

// What the control frames of all runs say.
struct ControlFacts {
  std::map<TxId, SegmentStart> schemas;  // where the schema changes
  Configuration newest;

  void note(const Configuration& configuration);
  SegmentStart schema_at(TxId txid) const;
};

// Adds the frame to the last of `runs`, or begins a new run with the origin of `like`.
void add_to_runs(std::vector<FrameRun>& runs, const FrameRun& like, std::uint64_t offset,
                 const Frame& frame, ControlFacts& facts);

// The record of a control frame.
std::string control_record(const Frame& frame);

// Reads the frames of a run up to `last`. Errors: kDamaged: they are not what they were.
class RunReader {
 public:
  RunReader(Disk& disk, const FrameRun& run, LogPosition last)
      : disk_(disk), run_(run), at_(run.before), last_(last) {}
  ~RunReader() noexcept {}

  bool done() const { return same_frame(at_, last_); }
  // Precondition: !done().
  Task<Result<std::vector<FramePtr>>> next();

 private:
  Result<std::vector<FramePtr>> chained(std::vector<FramePtr> frames);

  Disk& disk_;
  const FrameRun& run_;
  LogPosition at_;
  LogPosition last_;
  kj::Own<File> file_;
  std::optional<SegmentSweep> sweep_;
  kj::Own<FrameReader> remote_;
};

}  // namespace varve
