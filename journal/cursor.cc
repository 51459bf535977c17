#include "journal/cursor.h"

#include <fmt/format.h>

#include <chrono>
#include <vector>

#include "base/result.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kFramePollInterval{50};

class LogCursor final : public FrameReader {
 public:
  LogCursor(kj::Own<FrameReader> frames, CursorRange range, WaitForFrames wait)
      : frames_(kj::mv(frames)), rest_(range), wait_(std::move(wait)) {}
  ~LogCursor() noexcept(false) override = default;

  kj::Promise<Result<std::vector<FrameView>>> next() override { return read(); }

 private:
  Task<Result<std::vector<FrameView>>> read() {
    while (!is_at_bound()) {
      CO_ASSIGN_OR_RETURN(std::vector<FrameView> frames, co_await frames_->next());
      if (!frames.empty()) co_return take(std::move(frames));
      if (!wait_) break;
      kj::Promise<Result<void>> waiting = wait_();
      CO_TRY(co_await kj::mv(waiting));
    }
    co_return std::vector<FrameView>();
  }

  // Drops the frames beyond the bound.
  Result<std::vector<FrameView>> take(std::vector<FrameView> frames) {
    auto frame = frames.begin();
    for (; frame != frames.end() && !is_at_bound(); ++frame) {
      const FrameHeader& header = *frame->header;
      if (rest_.digest) TRY(check_chain(header, *rest_.digest));
      rest_.after = header.last();
      rest_.digest = header.self;
    }
    frames.erase(frame, frames.end());
    return frames;
  }

  Result<void> check_chain(const FrameHeader& header, Digest previous) const {
    const TxId after = rest_.after;
    if (header.first() != after.next())
      return fail(ErrorCode::kDamaged,
                  fmt::format("reading the log after txid {}: the log's frame there begins at "
                              "txid {}, so {} is not the end of a frame; use an "
                              "image that belongs to this journal",
                              after.value, header.first_txid, after.value));
    if (header.previous != previous)
      return fail(other_history({after, Epoch{}, previous}, header.previous));
    return ok();
  }

  bool is_at_bound() const { return rest_.upto && rest_.after >= *rest_.upto; }

  kj::Own<FrameReader> frames_;
  CursorRange rest_;  // the part that was not given out yet
  const WaitForFrames wait_;
};

}  // namespace

WaitForFrames poll_for_frames(Clock& clock) {
  return [&clock] { return clock.after(kFramePollInterval).then([] { return ok(); }); };
}

kj::Own<FrameReader> open_cursor(kj::Own<FrameReader> frames, CursorRange range,
                                 WaitForFrames wait) {
  return kj::heap<LogCursor>(kj::mv(frames), range, std::move(wait));
}

Result<void> check_position(std::string_view log, LogPosition after, LogPosition start,
                            LogPosition end) {
  if (after.txid < start.txid) return fail(log_purged(log, after.txid, start.txid));
  if (after.txid > end.txid)
    return fail(ErrorCode::kNotFound, fmt::format("reading {} after txid {}: it ends at txid {}",
                                                  log, after.txid.value, end.txid.value));
  // The cursor compares the digest with the next frame, but the log may have none.
  for (const LogPosition& known : {end, start})
    if (after.txid == known.txid && after.digest != known.digest)
      return fail(other_history(after, known.digest));
  return ok();
}

Error other_history(LogPosition after, Digest found) {
  return {ErrorCode::kDamaged,
          fmt::format("reading the log after txid {}: the log continues a frame with checksum "
                      "{}, the image or reader has {} there: they are of "
                      "different histories; use an image that belongs to this journal",
                      after.txid.value, to_hex(found), to_hex(after.digest))};
}

Task<Result<kj::Own<FrameReader>>> read_local_log(LocalLog& log, LogPosition after) {
  CO_TRY(check_position("the log", after, log.start().position, log.end()));
  CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> frames, co_await log.read(after.txid.next()));
  co_return open_cursor(kj::mv(frames), {after.txid, after.digest});
}

Task<bool> is_overtaken(Journal& journal, TxId reached, Error failure) {
  if (failure.cause() != ErrorCause::kPurged) co_return false;
  const Result<void> refreshed = co_await journal.refresh();
  co_return refreshed.has_value() && reached < journal.start().txid;
}

bool PurgeRace::allows_another_attempt(const Error& failure, TxId from) {
  const std::pair lost(from, failure.cause() == ErrorCause::kPurged);
  if (failure.code() != ErrorCode::kNotFound || (furthest_ && lost <= *furthest_)) return false;
  furthest_ = lost;
  return true;
}

}  // namespace varve
