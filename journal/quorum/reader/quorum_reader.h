// Reads committed frames from one member. When that one fails, the reader goes on with another one.
//
// Threads: the event loop's.
// Errors:  kNotFound: all members that answered have purged the next frames; kDamaged: the members
//          have another history than the reader, or the next frames are damaged on all of them;
//          kIo: no member gave them for QuorumOptions::open_patience. The text says what each
//          member said.
#pragma once

#include <kj/memory.h>

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "editlog/segment/frame_reader.h"
#include "journal/quorum/reader/member_directory.h"
#include "journal/wire/frame_stream.h"

namespace varve {

class QuorumReader final : public FrameReader {
 public:
  // `members` outlives the reader.
  QuorumReader(MemberDirectory& members, LogPosition after)
      : seams_(members.seams()), members_(members), options_(members.options()), at_(after) {}
  ~QuorumReader() noexcept(false) override {}

  // Up to what is known to be committed; no frames when the reader has reached that.
  Task<Result<std::vector<FrameView>>> next() override;
  // Waits for frames.
  Task<Result<std::vector<FrameView>>> follow();

  // The member that is asked first. Precondition: nothing was read yet.
  void begin_with(const std::string& address);
  // The address of the member that it reads from; empty: it looks for one.
  std::string source() const { return stream_.get() == nullptr ? "" : stream_->address(); }

  // Whether another member may have committed more than the txid. While it says no, an idle reader
  // keeps its connection. Empty: the reader finds out by asking the members in turn.
  std::function<bool(TxId)> may_be_behind;

  const LogPosition& position() const { return at_; }
  std::uint64_t changes_of_member() const { return changes_; }

 private:
  Task<Result<void>> ensure_stream(std::chrono::nanoseconds until);
  Task<Result<std::vector<FrameView>>> take(bool wait);
  Task<void> leave(Error why);
  void note_trouble(const std::string& address, const Error& why);
  Error nobody_gives_it() const;

  Seams seams_;
  MemberDirectory& members_;
  const QuorumOptions& options_;
  LogPosition at_;
  kj::Own<FrameStream> stream_;
  std::size_t next_member_ = 0;
  std::uint64_t changes_ = 0;
  std::chrono::nanoseconds heard_{0};  // when frames came last
  // The next two fields are cleared when frames arrive.
  std::optional<Error> purged_;  // of a member that has purged the next frames, or has no copy
  // By address: why this member gave no frames.
  std::map<std::string, Error> troubles_;
};

}  // namespace varve
