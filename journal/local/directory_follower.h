// Follows the committed frames in the directory of one log, while its writer may be at work. Takes
// no lock and changes nothing.
//
// A frame that can be read may not be durable yet. It is committed when the header of a later frame
// says so, or when its segment is finalized. The mark in the slots says only what is durable on
// this disk. So the mark counts when this disk is the only member, and in a copy that has promised
// nothing: `fetch` and `backup` make those, of committed frames.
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

class DirectoryFollower final : public FrameReader {
 public:
  DirectoryFollower(Seams seams, std::string path, FollowFrom from = {})
      : seams_(seams),
        path_(std::move(path)),
        from_(from),
        given_{from.after.value_or(LogPosition())} {}
  // For a caller who knows that `committed` is. The caller compares the digest of `after` itself.
  DirectoryFollower(Seams seams, std::string path, Uuid namespace_id, TxId after, TxId committed)
      : DirectoryFollower(seams, std::move(path), {namespace_id, LogPosition{after, {}, {}}}) {
    has_digest_ = false;
    proven_ = committed;
  }
  ~DirectoryFollower() noexcept(false) override {}

  // To be called first. Returns what JournalFollower::status says.
  Task<Result<JournalStatus>> begin();
  Task<Result<std::vector<FrameView>>> next() override;

  // As of the last look. The namespace is nil before the first.
  const SlotState& slots() const { return slots_; }
  // The newest one in the frames that were read. Empty: they had none.
  const std::string& configuration() const { return configuration_; }
  // Of the whole log. Precondition: begin() has returned `status`, and has begun at the end.
  Task<Result<std::string>> newest_configuration(JournalStatus status);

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
  Task<Result<TxId>> find_end();
  Task<Result<TxId>> sweep_to_end();
  void begin_at_segment_of(TxId txid);
  Task<Result<void>> enter(SegmentName name);
  Task<Result<std::vector<FrameView>>> read_on();
  Task<Result<void>> leave();
  void note_proofs(const FrameHeader& header, Bytes body);
  Result<void> hold(std::vector<FrameView> frames, std::uint64_t offset);
  std::vector<FrameView> take_committed();
  Result<void> check_end() const;
  TxId committed() const;

  Seams seams_;
  const std::string path_;
  FollowFrom from_;
  kj::Own<Directory> directory_;
  Place given_;
  bool has_digest_ = true;       // false: of given_ only the txid is known
  TxId proven_;                  // as committed, by headers and by finalized segments
  TxId configured_at_;           // the newest frame with a configuration that was read
  std::string configuration_;    // of that frame
  bool is_only_member_ = false;  // by that configuration

  // One pass over the files, from given_ to the end of the log.
  SlotState slots_;
  std::deque<SegmentName> segments_;  // not entered yet
  std::deque<HeldFrame> held_;        // read, and not known to be committed
  SegmentName segment_;
  std::string stop_;  // why the last segment gave no more
  kj::Own<File> file_;
  std::optional<SegmentReader> reader_;
  std::shared_ptr<BufferCache> cache_ = SegmentReader::new_cache();
};

}  // namespace varve
