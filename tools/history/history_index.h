// What one pass over a log tells about its past: which parts can be read, which images belong to
// it, and which transactions are skipped. Does no I/O.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "editlog/format/control.h"
#include "editlog/format/frame.h"
#include "library/state/apply/later_records.h"

namespace varve {

struct KeptImage {
  std::string name;
  LogPosition position;
  bool on_log = false;        // the log has this position, with the same digest
  std::uint64_t wall_us = 0;  // of the frame there
};

// Transactions that can be read without a gap.
struct LogStretch {
  TxId first;
  TxId last;
};

class HistoryIndex {
 public:
  // Precondition: all images come before the first frame.
  void add_image(std::string name, LogPosition position);
  // Frames come in the order of the log. Errors: kDamaged for a malformed control record.
  Result<void> add_frame(const FrameHeader& header, TransactionCursor transactions);

  const std::map<TxId, KeptImage>& images() const { return images_; }
  TxId end() const { return stretches_.empty() ? TxId{} : stretches_.back().last; }
  // Of the newest segment that a program has written. A command, such as `journal close`, knows no
  // schema and writes no data. nullopt: only commands have written the log that is left.
  const std::optional<SegmentStart>& opening() const { return opening_; }
  // Empty when the beginning of the epoch is purged.
  std::string writer_of(Epoch epoch) const;
  bool is_skipped(TxId txid) const { return skipped_.contains(txid); }
  const Skip& skip_of(TxId txid) const { return skipped_.at(txid).skip; }

  // The states from which the log leads to `target`, oldest first. Each is the txid of an image,
  // or 0 for the empty state. Errors: kNotFound, with the txids that can be reached.
  Result<std::vector<TxId>> bases_for(TxId target) const;

 private:
  void prove_image(TxId txid, Digest digest, std::uint64_t wall_us);
  std::vector<TxId> bases_in(LogStretch stretch) const;

  std::vector<LogStretch> stretches_;
  std::map<TxId, KeptImage> images_;
  std::map<Epoch, std::string> writers_;
  SkippedTransactions skipped_;
  std::optional<SegmentStart> opening_;
  std::optional<SegmentStart> nameless_;  // of the newest segment, until its first data
};

}  // namespace varve
