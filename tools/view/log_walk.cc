#include "tools/view/log_walk.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "base/result.h"
#include "editlog/format/directory_survey.h"
#include "editlog/recovery/sector_sweep.h"
#include "journal/kinds/place.h"
#include "tools/view/segment_tail.h"

namespace varve {

namespace {

std::vector<LogWalk::Segment> segments_on(const RemoteLog& remote, Directory& directory) {
  std::vector<LogWalk::Segment> segments;
  const LogPosition start = remote.start();
  for (const SegmentInfo& info : remote.segments()) {
    const Digest previous = info.name.first == start.txid.next() ? start.digest : Digest{};
    segments.push_back(
        {.directory = &directory,
         .name = file_name(info.name),
         .header = make_segment_header(remote.journal.namespace_id, remote.journal.lineage,
                                       info.name.first, previous),
         .file_bytes = info.bytes});
  }
  return segments;
}

// A writer may have finalized the segment since its name was read.
Task<Result<kj::Own<SegmentView>>> open_perhaps_renamed(Directory& directory, std::string name) {
  auto opened = co_await SegmentView::open(directory, name);
  const auto old = parse_segment_name(name);
  if (opened || opened.error().code() != ErrorCode::kNotFound || !old || old->last)
    co_return kj::mv(opened);
  CO_ASSIGN_OR_RETURN(const auto names, co_await directory.list());
  for (const SegmentName& now : survey(names).segments) {
    if (now.first == old->first) name = file_name(now);
  }
  co_return co_await SegmentView::open(directory, name);
}

// A writer may purge a segment, and use its file again while a walk has it open. It overwrites the
// header first. So all that was read before this call belongs to the segment.
Task<Result<void>> check_not_purged(File& file, const SegmentHeader& expected) {
  SegmentHeader header{};
  CO_TRY(co_await file.read(0, std::as_writable_bytes(std::span(&header, 1))));
  if (header.first() == expected.first()) co_return ok();
  co_return fail(ErrorCode::kNotFound, fmt::format("{} was purged while it was read", file.path()));
}

Result<void> tell_or_fail(const LogWalk::OnDamage& on_damage, const Error& error) {
  if (!on_damage || error.code() != ErrorCode::kDamaged) return fail(error);
  on_damage(error);
  return ok();
}

}  // namespace

Task<Result<kj::Own<LogWalk>>> LogWalk::open(Seams seams, std::string place) {
  return open(seams, std::move(place), nullptr);
}

Task<Result<kj::Own<LogWalk>>> LogWalk::open(Seams seams, std::string place, OnDamage on_damage) {
  CO_ASSIGN_OR_RETURN(FoundLog log, co_await find_log(seams, place));
  std::vector<Segment> segments;
  if (log.remote) segments = segments_on(*log.remote, *log.parts.front().files.directory);
  for (LogPart& part : log.parts) {
    for (const std::string& name : part.files.names) {
      const auto segment = co_await open_perhaps_renamed(*part.files.directory, name);
      if (!segment) {
        CO_TRY(tell_or_fail(on_damage, segment.error()));
        continue;
      }
      const SegmentHead& head = (*segment)->head();
      segments.push_back(
          {part.files.directory.get(), name, part.upto, head.header, head.file_bytes});
      if (head.preallocation) segments.back().salt = head.preallocation->salt;
    }
  }
  if (segments.empty()) co_return fail(ErrorCode::kNotFound, place + " holds no segment");
  co_return kj::heap<LogWalk>(kj::mv(log), std::move(segments), std::move(place),
                              std::move(on_damage));
}

void LogWalk::seek(TxId txid) {
  const auto behind = std::ranges::upper_bound(segments_, txid, {},
                                               [](const Segment& s) { return s.header.first(); });
  next_segment_ =
      static_cast<std::size_t>(std::max(behind - segments_.begin(), std::ptrdiff_t{1}) - 1);
  last_.reset();
  reader_.reset();
  nodes_ = nullptr;
  frames_.clear();
  given_ = 0;
}

std::uint64_t LogWalk::bytes_ahead() const {
  std::uint64_t bytes = 0;
  for (std::size_t i = next_segment_; i < segments_.size(); ++i) bytes += segments_[i].file_bytes;
  return bytes;
}

Task<Result<std::optional<FrameView>>> LogWalk::next() {
  if (given_ == frames_.size()) {
    given_ = 0;
    frames_.clear();
    Task<Result<void>> reading = log_.remote ? read_from_nodes() : read_from_files();
    CO_TRY(co_await kj::mv(reading));
    if (frames_.empty()) co_return std::optional<FrameView>();
  }
  const FrameView& frame = frames_[given_++];
  last_ = frame.header->position();
  if (frame.header->rolls()) opening_ = frame;
  co_return std::optional(frame);
}

Task<Result<void>> LogWalk::read_from_nodes() {
  if (nodes_.get() == nullptr) {
    const TxId first = next_segment_ == 0 ? TxId{} : segments_[next_segment_].header.first();
    nodes_ = log_.remote->read(*log_.remote, first);
  }
  CO_ASSIGN_OR_RETURN(frames_, co_await nodes_->next());
  co_return ok();
}

Task<Result<void>> LogWalk::read_from_files() {
  while (frames_.empty()) {
    if (!reader_) {
      if (next_segment_ == segments_.size()) break;
      CO_TRY(co_await enter());
    } else if (reader_->stop()) {
      CO_TRY(co_await leave());
    } else {
      CO_ASSIGN_OR_RETURN(frames_, co_await reader_->next());
      const std::optional<TxId> upto = segments_[next_segment_ - 1].upto;
      if (!upto || reader_->next_txid() <= *upto) continue;
      std::erase_if(frames_, [&](const FrameView& frame) { return frame.header->last() > *upto; });
      reader_.reset();
    }
  }
  co_return ok();
}

Task<Result<void>> LogWalk::enter() {
  const Segment& next = segments_[next_segment_];
  if (last_ &&
      (last_->txid.next() != next.header.first() || last_->digest != next.header.previous)) {
    const Error gap(ErrorCode::kDamaged,
                    fmt::format("{}/{} does not continue the log, which ends at txid {} before it",
                                next.directory->path(), next.name, last_->txid.value));
    CO_TRY(tell_or_fail(on_damage_, gap));
  }
  CO_ASSIGN_OR_RETURN(segment_, co_await open_perhaps_renamed(*next.directory, next.name));
  CO_TRY(co_await check_not_purged(segment_->file(), next.header));
  if (segment_->footer_damage()) CO_TRY(tell_or_fail(on_damage_, *segment_->footer_damage()));
  reader_.emplace(segment_->file(), segment_->frames());
  ++next_segment_;
  co_return ok();
}

// Judges what stands behind the last good frame of the segment.
Task<Result<void>> LogWalk::leave() {
  const SegmentStop stop = *reader_->stop();
  const bool is_last = next_segment_ == segments_.size();
  reader_.reset();
  if (stop.kind != SegmentStop::Kind::kDefect) co_return ok();
  CO_TRY(co_await check_not_purged(segment_->file(), segment_->head().header));
  // No frame is missing: the bytes are those of a footer.
  if (!is_last && segments_[next_segment_].header.first() == stop.expected) co_return ok();
  Error damage(ErrorCode::kDamaged, stop.text);
  if (is_last && segment_->in_progress()) {
    const auto tail = co_await judge_tail(*segments_.back().directory, *segment_);
    if (tail) co_return ok();
    damage = tail.error();
  }
  CO_TRY(tell_or_fail(on_damage_, damage));
  co_return co_await go_on_behind(stop);
}

// Looks for the next header that proves itself. No sector of a body can pass for one.
Task<Result<void>> LogWalk::go_on_behind(const SegmentStop& stop) {
  SegmentRange rest = segment_->frames();
  bool found = false;
  const auto look = [&](std::uint64_t offset, Bytes sector) {
    if (found || sector.size() < kSectorBytes) return;
    const auto header = load_as<FrameHeader>(sector);
    if (check_header(header, rest.namespace_id) || header.first() < stop.expected) return;
    rest.offset = offset;
    rest.before = {header.first().previous(), Epoch{}, std::nullopt};
    found = true;
  };
  for (auto at = stop.offset + kSectorBytes; !found && at < rest.end_offset; at += kBlockBytesMax) {
    const std::uint64_t end = std::min<std::uint64_t>(at + kBlockBytesMax, rest.end_offset);
    CO_TRY(co_await sweep_sectors(segment_->file(), at, end, look));
  }
  CO_TRY(co_await check_not_purged(segment_->file(), segment_->head().header));
  last_.reset();  // this gap is told
  if (found) reader_.emplace(segment_->file(), rest);
  co_return ok();
}

}  // namespace varve
