#include "tools/repair/live_directory.h"

#include <fmt/format.h>
#include <algorithm>

#include "base/result.h"
#include "editlog/format/directory_survey.h"
#include "editlog/format/segment_format.h"
#include "tools/repair/frame_run.h"
#include "tools/repair/small_files.h"

namespace varve {
namespace {

// Gives the frames behind `at`, up to `end`. Its user checks their digests against each other.
class LiveFrames final : public FrameReader {
 public:
  LiveFrames(Disk& disk, std::string home, TxId at, TxId end)
      : disk_(disk), home_(std::move(home)), at_(at), end_(end) {}
  ~LiveFrames() noexcept override {}

  kj::Promise<Result<std::vector<FrameView>>> next() override { return read(); }

 private:
  Task<Result<std::vector<FrameView>>> read() {
    std::vector<FrameView> views;
    while (views.empty() && at_ < end_) {
      if (!sweep_) CO_TRY(co_await open_next());
      CO_ASSIGN_OR_RETURN(const auto frames, co_await sweep_->next());
      if (frames.empty()) sweep_.reset();
      for (const SweptFrame& found : frames) {
        if (!found.frame || found.header.first() != at_.next() || at_ >= end_) continue;
        views.push_back({&found.frame->header(), found.frame->body(), found.frame});
        at_ = found.header.last();
      }
    }
    co_return views;
  }

  Task<Result<void>> open_next() {
    CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk_, home_));
    const DirectorySurvey found = survey(names);
    FilePath path{home_, ""};
    for (const SegmentName& name : found.segments) {
      if (name.first > at_.next() || name.first <= opened_) continue;
      opened_ = name.first;
      path.name = file_name(name);
    }
    if (path.name.empty())
      co_return fail(
          ErrorCode::kNotFound,
          fmt::format(
              "reading {}: no segment has a good txid {}; look at it with `varve log verify`",
              home_, at_.next().value));
    CO_ASSIGN_OR_RETURN(file_, co_await open_to_read(disk_, path));
    sweep_.emplace(*file_, kFramesOffset);
    co_return ok();
  }

  Disk& disk_;
  std::string home_;
  TxId at_;
  TxId end_;
  TxId opened_;  // where the file begins that was opened last
  kj::Own<File> file_;
  std::optional<SegmentSweep> sweep_;
};

class LiveDirectory final : public JournalSource {
 public:
  LiveDirectory(Disk& disk, std::string home, SlotState slots, TxId committed)
      : disk_(disk), home_(std::move(home)), slots_(std::move(slots)), committed_(committed) {}

  Uuid namespace_id() const override { return slots_.namespace_id; }
  std::uint64_t lineage() const override { return slots_.lineage; }
  const LogStart& start() const override { return slots_.start; }
  // Epoch and digest are known only at the mark.
  LogPosition end() const override {
    return committed_ == slots_.mark.txid ? slots_.mark : LogPosition{committed_, {}, {}};
  }
  TxId highest_txid() const override { return committed_; }
  Epoch highest_epoch() const override { return slots_.promised; }
  kj::Promise<Result<kj::Own<FrameReader>>> read_after(LogPosition after) override {
    return Result<kj::Own<FrameReader>>(kj::heap<LiveFrames>(disk_, home_, after.txid, committed_));
  }
  std::optional<Error> lost() const override { return std::nullopt; }
  LocalLog* log() override { return nullptr; }

 private:
  Disk& disk_;
  std::string home_;
  SlotState slots_;
  TxId committed_;
};

// On a journal node the mark says only that a frame is durable there.
bool mark_is_committed(const SlotState& slots, const Configuration& newest) {
  const bool is_backup = slots.promised.value == 0;
  return is_backup || (newest.members.size() == 1 && newest.members[0].disk == slots.disk_id);
}

}  // namespace

Task<Result<kj::Own<JournalSource>>> open_live_directory(Disk& disk, JournalFolders folders) {
  CO_ASSIGN_OR_RETURN(const SmallFiles small, co_await read_small_files(disk, folders));
  if (small.slots.empty())
    co_return fail(ErrorCode::kNotFound,
                   folders.home + " holds no journal, or its slots are damaged");
  const SlotState& slots = small.slots.begin()->second;
  CO_ASSIGN_OR_RETURN(const auto names, co_await names_in_folder(disk, folders.home));
  const DirectorySurvey found = survey(names);
  TxId committed = slots.start.position.txid;
  ControlFacts facts;
  facts.note(decode_configuration(as_bytes(slots.start.configuration)).value_or(Configuration()));
  std::vector<FrameRun> runs;
  FrameRun like;
  for (const SegmentName& name : found.segments) {
    committed = std::max(committed, name.last.value_or(TxId{}));
    if (name.last) continue;
    like.file = {folders.home, file_name(name)};
    CO_ASSIGN_OR_RETURN(auto file, co_await open_to_read(disk, like.file));
    for (SegmentSweep sweep(*file, kFramesOffset);;) {
      CO_ASSIGN_OR_RETURN(const auto frames, co_await sweep.next());
      if (frames.empty()) break;
      for (const SweptFrame& swept : frames)
        if (swept.frame) add_to_runs(runs, like, swept.offset, *swept.frame, facts);
    }
  }
  for (const FrameRun& run : runs) committed = std::max(committed, run.committed);
  if (mark_is_committed(slots, facts.newest)) committed = std::max(committed, slots.mark.txid);
  co_return kj::Own<JournalSource>(kj::heap<LiveDirectory>(disk, folders.home, slots, committed));
}

}  // namespace varve
