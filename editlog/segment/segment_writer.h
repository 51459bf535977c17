// Appends frames to one segment in progress, and finalizes it.
//
// Owns:      the file handle; the running index; the tables of a reused file (old_sectors.h).
// Threads:   the event loop's. One operation at a time.
// Durable:   append(): its frames, when it resolves. publish(), finalize(): content and name, when
//            they resolve.
// Errors:    an I/O error is final (failure()), and so is dropping an operation that is under way:
//            the writer refuses all further work until the log is reopened.
// Invariant: contents().end() + footer fits into the preallocated space, so finalizing never needs
//            new space.
//
//   new segment:    open_new(), which is begin(), append() and publish()
//   recovery copy:  begin(), append()..., publish(), which replaces the old file of that name
//   reopened:       resume()
#pragma once

#include <kj/memory.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk.h"
#include "base/task.h"
#include "editlog/format/frame.h"
#include "editlog/format/old_sectors.h"
#include "editlog/format/segment_format.h"
#include "editlog/segment/frame_reader.h"
#include "editlog/segment/prepared_segment.h"
#include "editlog/segment/segment_contents.h"

namespace varve {

// How the unused space of a segment is freed. Appends to other files may have to wait for a step.
struct CutSteps {
  std::uint64_t bytes = UINT64_MAX;
  std::function<Task<void>()> rest;  // between two steps
};

class SegmentWriter {
 public:
  // Writes the header into the prepared file, durably. The file keeps its temporary name until
  // publish().
  // Precondition: prepared.namespace_id() == header.namespace_id.
  static Task<Result<kj::Own<SegmentWriter>>> begin(PreparedSegment prepared, SegmentHeader header);

  // begin(), append() and publish(). Precondition: frames is not empty and its first frame rolls.
  static Task<Result<kj::Own<SegmentWriter>>> open_new(Directory& directory,
                                                       PreparedSegment prepared,
                                                       SegmentHeader header,
                                                       std::vector<FramePtr> frames,
                                                       RunOn where = RunOn::kDiskThread);

  // Goes on behind contents.end() in a file that a scan has verified, and whose every sector from
  // there on is unwritten (or the footer of an unfinished finalize: then only finalize() may
  // follow). `name` is the file's name in its directory. `old_sectors` is its table, if it has one.
  static kj::Own<SegmentWriter> resume(kj::Own<File> file, std::string name,
                                       SegmentContents contents, std::uint64_t file_bytes,
                                       std::shared_ptr<OldSectors> old_sectors = nullptr);

  // Writes the frames behind end(), in order, with one sync for all. If one is above
  // kBlockBytesMax, they are written in blocks of that size. Precondition: they chain to last(),
  // and take at most space() bytes.
  Task<Result<void>> append(std::vector<FramePtr> frames, RunOn where = RunOn::kDiskThread);
  // append() as a plain call. nullopt: the file declines (File::write_durably_now()), or the
  // frames repeat old sectors.
  std::optional<Result<void>> append_now(const std::vector<FramePtr>& frames);
  Task<Result<void>> append_views(std::vector<FrameView> frames);

  // Renames the file to edits_inprogress_<first>, replacing an older one, and syncs the directory.
  Task<Result<void>> publish(Directory& directory);

  // Four steps, each durable before the next: writes index and trailer; cuts the file behind the
  // trailer; zeros the preallocation record; renames it to edits_<first>-<last>. After a crash
  // on the way the same steps can be taken again. Precondition: published, not empty. Afterwards
  // only file() is of use.
  Task<Result<void>> finalize(Directory& directory, CutSteps steps = {});

  const SegmentContents& contents() const { return contents_; }
  const std::string& name() const { return name_; }
  const LogPosition& last() const { return contents_.last(); }
  std::uint64_t end() const { return contents_.end(); }  // offset behind the last durable frame
  std::uint64_t file_bytes() const { return file_bytes_; }
  std::uint64_t salt() const { return salt_; }  // of the file; 0: it was not made by this writer
  std::uint64_t space() const;                  // bytes that frames may still take
  // Has all frames of the file; see PreparedSegment::next_table().
  const std::shared_ptr<OldSectors>& next_table() const { return next_table_; }
  bool finalized() const { return finalized_; }
  const std::optional<Error>& failure() const { return failure_; }
  File& file() { return *file_; }
  // Readers that outlive the writer share the handle.
  std::shared_ptr<File> share_file() const { return file_; }

  void check_invariants() const;

  SegmentWriter(kj::Own<File> file, std::string name, SegmentContents contents,
                std::uint64_t file_bytes, std::shared_ptr<OldSectors> old_sectors);

 private:
  Task<Result<void>> write_frames(const std::vector<const FrameHeader*>& headers,
                                  const std::vector<Bytes>& pieces, RunOn where);
  Task<Result<void>> write_pieces(const std::vector<Bytes>& pieces, RunOn where);
  void add_written(const std::vector<const FrameHeader*>& headers,
                   const std::vector<Bytes>& pieces);
  std::vector<std::uint64_t> repeated_by(const std::vector<Bytes>& pieces) const;
  Task<Result<void>> write_footer();
  Task<Result<void>> clear_preallocation(const CutSteps& steps);
  Task<Result<void>> rename_to_final(Directory& directory);
  std::optional<Error> refusal() const;
  // The file is in doubt: an operation was dropped.
  void give_up(std::string_view doing);
  Result<void> note(std::string_view doing, Result<void> result);
  void check_chain(const std::vector<const FrameHeader*>& headers) const;

  std::shared_ptr<File> file_;
  std::string name_;
  SegmentContents contents_;
  std::uint64_t file_bytes_;  // without the table
  std::shared_ptr<OldSectors> old_sectors_;
  std::shared_ptr<OldSectors> next_table_;
  std::uint64_t salt_ = 0;
  bool under_way_ = false;
  bool finalized_ = false;
  std::optional<Error> failure_;
};

}  // namespace varve
