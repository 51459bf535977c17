// Goes through the frames of a log in order, over all its segments and directories. Each frame must
// continue the one before it.
//
// Errors: kDamaged also where transactions are missing between two segments. A torn tail is the
//         log's end.
#pragma once

#include <kj/memory.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "journal/view/found_log.h"
#include "tools/view/segment_view.h"

namespace varve {

class LogWalk {
 public:
  struct Segment {
    Directory* directory;
    std::string name;
    std::optional<TxId> upto;  // the log continues elsewhere behind this txid
    // Its `previous` is the digest of all that stands before. Journal nodes tell it only for the
    // oldest segment; for the others it is zero.
    SegmentHeader header;
    std::uint64_t file_bytes = 0;
    std::optional<std::uint64_t> salt;  // of a file in progress
  };
  using OnDamage = std::function<void(const Error&)>;

  // The place is any that `varve log cat` takes. At least one segment is there. The log of a quorum
  // ends with what is committed now.
  static Task<Result<kj::Own<LogWalk>>> open(Seams seams, std::string place);
  // The same, but damage in files is no error: the walk tells it, and goes on with the next good
  // frame.
  static Task<Result<kj::Own<LogWalk>>> open(Seams seams, std::string place, OnDamage on_damage);
  LogWalk(FoundLog log, std::vector<Segment> segments, std::string path, OnDamage on_damage)
      : log_(kj::mv(log)),
        segments_(std::move(segments)),
        path_(std::move(path)),
        on_damage_(std::move(on_damage)) {}

  const FoundLog& found() const { return log_; }
  const std::string& path() const { return path_; }
  const std::vector<Segment>& segments() const { return segments_; }  // by txid

  // Begins at the segment that holds this txid, or else at the first one.
  void seek(TxId txid);
  // The size of the files from there on.
  std::uint64_t bytes_ahead() const;
  // nullopt: the log ends here.
  Task<Result<std::optional<FrameView>>> next();
  // The first frame of the segment that next() reads: it has the schema.
  const FrameView& opening() const { return opening_; }

 private:
  Task<Result<void>> read_from_nodes();
  Task<Result<void>> read_from_files();
  Task<Result<void>> enter();
  Task<Result<void>> leave();
  Task<Result<void>> go_on_behind(const SegmentStop& stop);

  FoundLog log_;
  std::vector<Segment> segments_;
  std::string path_;
  OnDamage on_damage_;
  kj::Own<FrameReader> nodes_;
  std::size_t next_segment_ = 0;
  std::optional<LogPosition> last_;  // the last frame that was given out
  kj::Own<SegmentView> segment_;     // null: none is open
  std::optional<SegmentReader> reader_;
  std::vector<FrameView> frames_;  // that were read and not given out yet, from `given_` on
  std::size_t given_ = 0;
  FrameView opening_;
};

}  // namespace varve
