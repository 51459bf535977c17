#include "journal/stored/stored_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/check.h"
#include "base/result.h"
#include "editlog/format/frame_parser.h"
#include "editlog/format/segment_format.h"
#include "journal/cursor.h"

namespace varve {
namespace {

using StoredFrames = Result<std::vector<FramePtr>>;

// A follower that finds this many objects in a row is behind, and asks for several at a time.
constexpr int kStepsInARowMax = 32;
constexpr std::size_t kObjectsAskedAgainMax = 8;

// Reads the frames of one packed segment, from its first frame on.
class PackedFrames {
 public:
  PackedFrames(StoredLog& log, const ObjectHead& head, std::string where)
      : version_(log.version()),
        parts_(log.objects(), head),
        at_(head.before.position),
        where_(std::move(where)) {}

  bool at_end() const { return at_.txid >= parts_.head().last.position.txid; }

  Task<StoredFrames> next() {
    if (parts_.bytes_left() == parts_.head().bytes) {
      StoreBytes page(kFramesOffset);
      CO_TRY(co_await parts_.read(page));
      const auto header = load_as<SegmentHeader>(page);
      if (auto error = check_segment_header(header, version_.namespace_id, where_))
        co_return fail(*error);
    }
    std::vector<FramePtr> frames;
    for (std::uint64_t bytes = 0; !at_end() && bytes < kBlockBytesMax;) {
      CO_ASSIGN_OR_RETURN(FramePtr frame, co_await next_frame());
      bytes += round_up(frame->bytes().size(), kPageBytes);
      frames.push_back(std::move(frame));
    }
    if (!at_end()) co_return frames;
    if (at_ != parts_.head().last.position) co_return damaged("its head names another end");
    while (parts_.bytes_left() > 0) CO_TRY(co_await parts_.next(kPartBytesMax));
    co_return frames;
  }

 private:
  Task<Result<FramePtr>> next_frame() {
    FrameHeader header;
    CO_TRY(co_await parts_.read(std::as_writable_bytes(std::span(&header, 1))));
    if (const auto defect = check_header(header, version_.namespace_id))
      co_return damaged(to_string(*defect));
    const std::uint64_t size = header.frame_bytes();
    if (header.first() != at_.txid.next() || header.previous != at_.digest ||
        size - sizeof(header) > parts_.bytes_left())
      co_return damaged("the next frame does not belong there");
    const auto block = std::make_shared<AlignedBuffer>(size);
    std::memcpy(block->data(), &header, sizeof(header));
    CO_TRY(co_await parts_.read(block->span(sizeof(header), size - sizeof(header))));
    CO_ASSIGN_OR_RETURN(
        const std::vector<FramePtr> frames,
        parse_frames(block->span(0, size), block, version_.namespace_id, version_.lineage, where_));
    at_ = header.position();
    co_return frames.front();
  }

  std::unexpected<Error> damaged(std::string_view what) const {
    return fail(ErrorCode::kDamaged,
                fmt::format("reading {} after txid {}: {}", where_, at_.txid.value, what));
  }

  const StoredVersion& version_;
  PartsReader parts_;
  LogPosition at_;
  const std::string where_;
};

// Gives the frames up to the end that the log knows. wait_for_more() looks for new objects.
class StoredReader final : public FrameReader {
 public:
  StoredReader(StoredLog& log, TxId after)
      : log_(log), clock_(log.seams().clock), at_(after), listed_(clock_.now()), moved_(listed_) {}

  kj::Promise<Result<std::vector<FrameView>>> next() override { return read(); }

  Task<Result<void>> wait_for_more() {
    // The next object may have been trimmed, so list the segments once per election timeout (S9).
    // The listing also lets the log forget the objects that are packed by now.
    if (clock_.now() - listed_ >= log_.version().lease) {
      CO_TRY(co_await log_.list_segments());
      listed_ = clock_.now();
      if (at_ < log_.end().txid) co_return ok();
    }
    CO_ASSIGN_OR_RETURN(const bool found, co_await log_.step(StoreRead::kDurable));
    steps_in_a_row_ = found ? steps_in_a_row_ + 1 : 0;
    if (steps_in_a_row_ == kStepsInARowMax) {
      steps_in_a_row_ = 0;
      co_return co_await log_.catch_up();
    }
    if (!found && at_ >= log_.end().txid) co_await rest();
    co_return ok();
  }

 private:
  Task<Result<std::vector<FrameView>>> read() {
    std::vector<FrameView> views;
    while (views.empty() && at_ < log_.end().txid) {
      CO_ASSIGN_OR_RETURN(const std::vector<FramePtr> frames, co_await read_anywhere());
      for (const FramePtr& frame : frames) {
        if (frame->header().last() <= at_) continue;
        at_ = frame->header().last();
        views.push_back({&frame->header(), frame->body(), frame});
      }
      moved_ = clock_.now();
    }
    co_return views;
  }

  // The reader of an idle log polls only ten times per election timeout. A watch still wakes the
  // reader at once.
  Task<void> rest() {
    const std::chrono::nanoseconds lease = log_.version().lease;
    const StoreTraits traits = log_.objects().store().traits();
    const bool is_idle = clock_.now() - moved_ >= lease;
    const bool only_polls = traits.watched_poll_interval.count() == 0;
    for (auto polls = is_idle && only_polls ? lease / 10 / traits.poll_interval : 1;; --polls) {
      const std::chrono::nanoseconds began = clock_.now();
      co_await log_.changed();
      const bool was_woken = clock_.now() - began < traits.poll_interval / 2;
      if (polls <= 1 || was_woken || at_ < log_.end().txid) co_return;
    }
  }

  // Reads from the tail or from a segment. Returns no frames if the writer has packed or purged
  // them meanwhile: the next call then looks in the new place.
  Task<StoredFrames> read_anywhere() {
    const auto holder = log_.tail().upper_bound(at_.next());
    const TailObject* object = holder == log_.tail().begin() ? nullptr : &std::prev(holder)->second;
    if (object != nullptr && object->last.txid > at_ && !object->frames.empty()) {
      segment_ = nullptr;
      co_return object->frames;
    }
    if (const TxId start = log_.start().position.txid; at_ < start)
      co_return fail(log_purged(log_.address(), at_, start));
    const bool packed = at_ < log_.packed().position.txid;
    CHECK(packed || object != nullptr, at_.value);
    Task<StoredFrames> reading =
        packed ? read_segment() : read_again(std::prev(holder)->first, object->last);
    StoredFrames frames = co_await std::move(reading);
    if (frames || !is_lost_object(frames.error())) co_return frames;
    CO_TRY(co_await log_.list_segments());
    if (at_ < (packed ? log_.start() : log_.packed()).position.txid) co_return StoredFrames();
    co_return fail(ErrorCode::kDamaged, frames.error().text());
  }

  // Rereads a tail object that is no longer cached. A backlog has many such small objects, so the
  // next ones are prefetched.
  Task<Result<TailObject>> ask_again(TxId first) {
    asked_.erase(asked_.begin(), asked_.lower_bound(first));
    std::uint64_t bytes = 0;
    for (auto at = log_.tail().find(first); at != log_.tail().end() && at->second.frames.empty();
         ++at) {
      if (!asked_.contains(at->first)) asked_.emplace(at->first, log_.read_object(at->first));
      bytes += at->second.bytes;
      if (asked_.size() >= kObjectsAskedAgainMax || bytes >= kPartBytesMax) break;
    }
    CHECK(asked_.contains(first), first.value);
    return std::move(asked_.extract(first).mapped());
  }

  Task<StoredFrames> read_again(TxId first, LogPosition last) {
    CO_ASSIGN_OR_RETURN(TailObject object, co_await ask_again(first));
    if (object.last == last) co_return std::move(object.frames);
    co_return fail(ErrorCode::kDamaged, log_.objects().where(tail_object(first)) + " has changed");
  }

  // After an error, or when the task is dropped, the segment is read from its beginning again.
  Task<StoredFrames> read_segment() {
    kj::Own<PackedFrames> segment = kj::mv(segment_);
    if (segment.get() == nullptr) {
      const auto holder = std::prev(log_.packed_segments().upper_bound(at_.next()));
      const TxId first = holder->first;
      const TxId last = holder->second.last;
      CO_ASSIGN_OR_RETURN(const ObjectHead head, co_await log_.segment_head(first, last));
      segment =
          kj::heap<PackedFrames>(log_, head, log_.objects().where(segment_object(first, last)));
    }
    StoredFrames frames = co_await segment->next();
    if (frames && !segment->at_end()) segment_ = kj::mv(segment);
    co_return frames;
  }

  StoredLog& log_;
  Clock& clock_;
  TxId at_;
  kj::Own<PackedFrames> segment_;
  std::map<TxId, Task<Result<TailObject>>> asked_;
  std::chrono::nanoseconds listed_;
  std::chrono::nanoseconds moved_;  // when frames were last given out
  int steps_in_a_row_ = 0;
};

kj::Own<FrameReader> open_stored_cursor(StoredLog& log, CursorRange range) {
  CHECK(!range.upto || *range.upto <= log.end().txid, log.end().txid.value);
  auto frames = kj::heap<StoredReader>(log, range.after);
  WaitForFrames wait = [&reader = *frames] { return reader.wait_for_more(); };
  return open_cursor(kj::mv(frames), range, std::move(wait));
}

}  // namespace

kj::Own<FrameReader> read_stored(StoredLog& log, TxId after, std::optional<TxId> upto) {
  return open_stored_cursor(log, {.after = after, .upto = upto});
}

Task<Result<kj::Own<FrameReader>>> read_stored_after(StoredLog& log, LogPosition after,
                                                     std::optional<TxId> upto) {
  if (after.txid > log.end().txid) CO_TRY(co_await log.catch_up());
  CO_TRY(check_position(log.address(), after, log.start().position, log.end()));
  co_return open_stored_cursor(log, {after.txid, after.digest, upto});
}

}  // namespace varve
