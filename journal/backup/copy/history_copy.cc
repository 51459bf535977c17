#include "journal/backup/copy/history_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "journal/cursor.h"

namespace varve {
namespace {

Error source_ends_early(TxId at) {
  return {ErrorCode::kNotFound,
          fmt::format("the journal does not give txid {}; run the command again", at.next().value)};
}

// A file:// journal that is being written may know only the txid of its end. The digest then comes
// from the last frame, which that journal can read without the digest of the frame before.
Task<Result<Digest>> digest_of_end(JournalSource& source) {
  const LogPosition end = source.end();
  if (end.txid == source.start().position.txid) co_return source.start().position.digest;
  if (end.digest != Digest()) co_return end.digest;
  const LogPosition before{end.txid.previous(), {}, {}};
  CO_ASSIGN_OR_RETURN(const FrameHeader last, co_await header_behind(source, before));
  co_return last.self;
}

Task<Result<Digest>> digest_in_log(LocalLog& log, TxId txid) {
  CO_ASSIGN_OR_RETURN(const std::optional<LogPosition> found, co_await log.find(txid));
  co_return found.value_or(LogPosition()).digest;
}

Task<Result<void>> append_as_committed(LocalLog& log, std::vector<FramePtr> frames) {
  CO_TRY(co_await log.append(std::move(frames)));
  log.set_committed(log.end());
  co_return ok();
}

}  // namespace

Task<Result<FrameHeader>> header_behind(JournalSource& source, LogPosition after) {
  CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> reader, co_await source.read_after(after));
  CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader->next());
  if (frames.empty()) co_return fail(source_ends_early(after.txid));
  co_return *frames.front().header;
}

CopiedLog as_copied_log(LocalLog& log, std::string address) {
  return {std::move(address), log.end(), std::bind_front(append_as_committed, std::ref(log)),
          log.start().position.txid, std::bind_front(digest_in_log, std::ref(log))};
}

Task<Result<void>> check_in_source(JournalSource& source, LogPosition position) {
  const LogPosition start = source.start().position;
  if (position.txid < start.txid || position.txid > source.end().txid)
    co_return fail(ErrorCode::kNotFound,
                   fmt::format("the journal's committed log has no txid {}", position.txid.value));
  Digest found = start.digest;
  if (position.txid == source.end().txid) {
    CO_ASSIGN_OR_RETURN(found, co_await digest_of_end(source));
  } else if (position.txid > start.txid) {
    CO_ASSIGN_OR_RETURN(const FrameHeader next, co_await header_behind(source, position));
    found = next.previous;
  }
  if (found != position.digest) co_return fail(other_history(position, found));
  co_return ok();
}

Task<Result<void>> check_copy(JournalSource& source, CopiedLog copy) {
  CHECK(copy.start <= copy.end.txid, copy.start.value, copy.end.txid.value);
  const TxId end = source.end().txid;
  if (copy.end.txid < end) co_return ok();
  if (copy.start <= end) {
    CO_ASSIGN_OR_RETURN(const Digest wanted, co_await digest_of_end(source));
    Digest held = copy.end.digest;
    if (end < copy.end.txid) {
      CO_ASSIGN_OR_RETURN(held, co_await copy.digest_at(end));
    }
    if (held != wanted) co_return fail(different_histories(copy.address, end));
    // After a restart the journal may not know yet that its last frames are committed.
    if (copy.end.txid <= source.highest_txid()) co_return ok();
  }
  co_return fail(ErrorCode::kBusy,
                 fmt::format("{} extends to txid {}, and the journal ends at txid {}; if the "
                             "journal has gone back, restore it, or name another location",
                             copy.address, copy.end.txid.value, end.value));
}

Task<Result<void>> copy_frames(JournalSource& source, CopiedLog copy, TxId end,
                               WorkWatcher& watcher, std::uint64_t batch_bytes) {
  CHECK(end <= source.end().txid, end.value, source.end().txid.value);
  LogPosition at = copy.end;
  if (at.txid >= end) co_return ok();
  CO_ASSIGN_OR_RETURN(kj::Own<FrameReader> reader, co_await source.read_after(at));
  std::vector<FramePtr> batch;
  for (std::uint64_t bytes = 0; at.txid < end;) {
    CO_ASSIGN_OR_RETURN(const std::vector<FrameView> views, co_await reader->next());
    if (views.empty()) co_return fail(source_ends_early(at.txid));
    for (auto view = views.begin(); view != views.end() && at.txid < end; ++view) {
      const FrameHeader& header = *view->header;
      if (header.previous != at.digest) co_return fail(different_histories(copy.address, at.txid));
      if (header.last() > end) co_return fail(different_histories(copy.address, end));
      batch.push_back(aligned_frame(*view));
      bytes += view->bytes().size();
      at = header.position();
    }
    if (bytes < batch_bytes && at.txid < end) continue;
    CO_TRY(co_await copy.append(std::exchange(batch, {})));
    bytes = 0;
    watcher.reached(at.txid, end);
  }
  CHECK(at.txid == end && batch.empty(), at.txid.value, end.value);
  co_return ok();
}

Task<Result<std::vector<FramePtr>>> frames_between(JournalSource& source, LogPosition after,
                                                   TxId end) {
  std::vector<FramePtr> all;
  CopiedLog copy{.address = "the copy", .end = after};
  copy.append = [&all](const std::vector<FramePtr>& frames) {
    all.insert(all.end(), frames.begin(), frames.end());
    return kj::Promise<Result<void>>(ok());
  };
  UnheardWork watcher;
  CO_TRY(co_await copy_frames(source, copy, end, watcher));
  co_return all;
}

Error different_histories(const std::string& copy, TxId txid) {
  return {ErrorCode::kExists, fmt::format("{} has another txid {} than the journal: they are of "
                                          "different histories; name another location",
                                          copy, txid.value)};
}

FramePtr aligned_frame(const FrameView& view) {
  const Bytes bytes = view.bytes();
  if (reinterpret_cast<std::uintptr_t>(bytes.data()) % kSectorBytes == 0)
    return std::make_shared<Frame>(view.keep, bytes.data());
  const auto buffer = std::make_shared<AlignedBuffer>(bytes.size());
  std::ranges::copy(bytes, buffer->data());
  return std::make_shared<Frame>(buffer, buffer->data());
}

}  // namespace varve
