// Follows the committed frames in the directory of one log, while its writer may be at work. Takes
// no lock and changes nothing.
//
// A frame that can be read may not be durable yet. It is committed when the header of a later frame
// says so, or the mark in the slots. The mark of a journal node's copy proves nothing: what is
// durable on one node may still be cut.
//
// Threads:   the event loop's.
// Invariant: every frame given out chains to the one before.
#pragma once

#include <kj/memory.h>

#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/format/segment_names.h"
#include "editlog/format/slots.h"
#include "editlog/segment/segment_reader.h"
#include "journal/journal_follower.h"

namespace varve {

class DirectoryFollower final : public JournalFollower {
 public:
  // From the start of the log.
  DirectoryFollower(Seams seams, std::string path) : seams_(seams), path_(std::move(path)) {}
  DirectoryFollower(Seams seams, std::string path, Uuid namespace_id, LogPosition after)
      : seams_(seams), path_(std::move(path)), namespace_id_(namespace_id), given_{after} {}
  ~DirectoryFollower() noexcept(false) override {}

  Task<Result<JournalStatus>> begin() override;
  Task<Result<std::vector<FrameView>>> next() override;

 private:
  // The end of a frame, in the log and in its file.
  struct Place {
    LogPosition position;
    TxId segment;  // its first txid; 0: not known
    std::uint64_t offset = 0;
  };
  struct HeldFrame {
    FrameView frame;
    Place end;
  };

  Task<Result<void>> look();
  Task<Result<void>> enter(SegmentName name);
  Task<Result<std::vector<FrameView>>> read_on();
  Result<void> hold(std::vector<FrameView> frames, std::uint64_t offset);
  std::vector<FrameView> take_committed();
  Result<void> check_end() const;
  TxId committed() const;

  Seams seams_;
  const std::string path_;
  Uuid namespace_id_;  // nil: the one that begin() finds
  kj::Own<Directory> directory_;
  Place given_;
  TxId said_committed_;         // by the headers
  bool is_only_voter_ = false;  // by the newest configuration that was read

  // One pass over the files, from given_ to the end of the log.
  SlotState slots_;
  std::deque<SegmentName> segments_;  // not entered yet
  std::deque<HeldFrame> held_;        // read, and not known to be committed
  TxId segment_;
  std::string stop_;  // why the last segment gave no more
  kj::Own<File> file_;
  std::optional<SegmentReader> reader_;
  std::shared_ptr<BufferCache> cache_ = SegmentReader::new_cache();
};

}  // namespace varve
