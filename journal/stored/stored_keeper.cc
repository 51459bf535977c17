#include "journal/stored/stored_keeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>

#include "base/check.h"
#include "base/result.h"
#include "editlog/format/frame_chain.h"
#include "editlog/segment/segment_contents.h"
#include "journal/lease_times.h"
#include "journal/stored/stored_reader.h"

namespace varve {
namespace {

// The bytes of a finalized segment's file, made from its frames.
class SegmentPieces {
 public:
  SegmentPieces(const StoredVersion& version, const LogStart& before, FrameReader& reader)
      : reader_(reader),
        contents_(make_segment_header(version.namespace_id, version.lineage,
                                      before.position.txid.next(), before.position.digest)),
        last_(before) {
    const auto page = std::make_shared<StoreBytes>(kFramesOffset);
    std::memcpy(page->data(), &contents_.header(), sizeof(SegmentHeader));
    ready_.push_back({*page, page});
  }

  const LogStart& last() const { return last_; }

  Task<Result<ImagePiece>> next() {
    if (ready_.empty()) {
      CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader_.next());
      CO_TRY(frames.empty() ? add_footer() : add(frames));
    }
    ImagePiece piece = std::move(ready_.front());
    ready_.pop_front();
    co_return piece;
  }

 private:
  Result<void> add(const std::vector<FrameView>& frames) {
    for (const FrameView& frame : frames) {
      const FrameChain chain(last_.position, contents_.header().lineage);
      if (const auto objection = chain.objection(*frame.header))
        return fail(ErrorCode::kDamaged, "compacting commits into a segment: " + *objection);
      contents_.add(*frame.header);
      advance_over(last_, *frame.header, frame.body);
      ready_.push_back({frame.bytes(), frame.keep});
    }
    return ok();
  }

  Result<void> add_footer() {
    if (contents_.empty())
      return fail(ErrorCode::kInvalidArgument, "compacting commits into a segment: no frames");
    const auto footer = std::make_shared<AlignedBuffer>(contents_.footer());
    ready_.push_back({footer->span(0, contents_.footer_bytes()), footer});
    ready_.emplace_back();
    return ok();
  }

  FrameReader& reader_;
  SegmentContents contents_;
  LogStart last_;
  std::deque<ImagePiece> ready_;
};

}  // namespace

// --- Packing ---

Task<Result<void>> StoredKeeper::pack() {
  const Turns::Turn turn = co_await packing_.take();
  const TxId end = log_.end().txid;
  while (true) {
    const TxId packed = log_.packed().position.txid;
    const auto& tail = log_.tail();
    const auto next = std::find_if(tail.upper_bound(packed.next()), tail.end(),
                                   [](const auto& object) { return object.second.rolls; });
    if (next == tail.end() || next->first > end) co_return ok();
    for (auto object = tail.upper_bound(packed); object != next; ++object)
      if (!object->second.fence) commits_.insert(object->first);
    const LogPosition last = std::prev(next)->second.last;
    kj::Own<FrameReader> frames = read_stored(log_, packed, last.txid);
    CO_TRY(co_await put_segment(*frames, last.digest));
    packed_.raise();
  }
}

Task<Result<ObjectHead>> StoredKeeper::store_segment(LogStart before, FrameReader& frames,
                                                     Digest id) {
  const TxId first = before.position.txid.next();
  SegmentPieces segment(log_.version(), before, frames);
  const ObjectPieces pieces = [&segment] { return segment.next(); };
  CO_ASSIGN_OR_RETURN(ObjectHead head,
                      co_await log_.objects().put_parts(kSegmentsFolder, first, id, pieces));
  head.before = before;
  head.last = segment.last();
  CHECK(head.last.position.txid >= first, first.value, head.last.position.txid.value);
  const std::string name = segment_object(first, head.last.position.txid);
  co_return co_await log_.objects().put_head(name, head);
}

Task<Result<void>> StoredKeeper::put_segment(FrameReader& frames, Digest id) {
  const TxId first = log_.packed().position.txid.next();
  CO_ASSIGN_OR_RETURN(const ObjectHead head, co_await store_segment(log_.packed(), frames, id));
  const std::string name = segment_object(first, head.last.position.txid);
  is_whole_[first] = true;
  CO_TRY(co_await log_.list_segments());
  if (log_.packed().position.txid >= head.last.position.txid) co_return ok();
  co_return fail(ErrorCode::kIo, log_.objects().where(name) + " was created, and is not listed");
}

// --- Trimming ---

Task<Result<void>> StoredKeeper::trim() {
  const TxId wanted = log_.packed().position.txid;
  const Turns::Turn turn = co_await trimming_.take();
  if (wanted <= trimmed_) co_return ok();
  const TxId upto = log_.packed().position.txid;
  // The wait lets standbys read the last objects. It also outlasts each listing that could miss the
  // newest segment, so the older segments may be purged afterwards (S19).
  co_await log_.seams().clock.after(longest(log_.listing_time_max()));
  CO_ASSIGN_OR_RETURN(StoreNames names, co_await packed_objects(upto));
  // The order is pack, fencing check, trim, so each later candidate finds the segment (S11).
  CO_TRY(co_await log_.look(epoch_));
  CO_TRY(co_await log_.objects().remove(std::move(names)));
  const TxId earlier = log_.version().backup ? log_.start().position.txid : TxId();
  CO_TRY(co_await log_.objects().remove_parts(kTailFolder, whole_upto(upto), earlier));
  // Only packed objects are trimmed (S11), and trimmed_ never goes back.
  CHECK(trimmed_ < upto && upto <= log_.packed().position.txid, trimmed_.value, upto.value);
  trimmed_ = upto;
  commits_.erase(commits_.begin(), commits_.upper_bound(upto));
  std::erase_if(is_whole_, [&](const auto& segment) {
    return segment.first <= (segment.second ? upto : log_.start().position.txid);
  });
  co_return ok();
}

TxId StoredKeeper::whole_upto(TxId upto) const {
  for (const auto& [first, whole] : is_whole_)
    if (!whole) return std::min(upto, first.previous());
  return upto;
}

// Returns the tail objects up to `upto` that may be removed. The first call of a term also finds
// the objects that older writers left.
Task<Result<StoreNames>> StoredKeeper::packed_objects(TxId upto) {
  const TxId after = std::max(trimmed_, log_.start().position.txid);
  CO_ASSIGN_OR_RETURN(const StoreNames listed,
                      co_await log_.objects().list(kTailFolder, stored_number(after.value)));
  StoreNames names;
  for (const std::string& name : listed) {
    const TxId first{parse_stored_number(name).value_or(UINT64_MAX)};
    if (first > upto) continue;
    if (!commits_.contains(first)) {
      const Result<TailObject> object = co_await log_.read_object(first);
      if (!object && !is_lost_object(object.error())) co_return fail(object.error());
      // A fence is never removed, so that an old writer still finds its next name taken (S12).
      if (!object || object->fence) continue;
    }
    if (const auto known = log_.tail().find(first); known != log_.tail().end())
      CHECK(!known->second.fence || !commits_.contains(first), first.value);  // fences stay (S12)
    CO_ASSIGN_OR_RETURN(const bool safe, co_await is_safely_packed(first));
    if (safe) names.push_back(tail_object(first));
  }
  co_return names;
}

// True if the segment that contains `txid` was read back in full. The objects of a corrupt segment
// stay in the tail (S14).
Task<Result<bool>> StoredKeeper::is_safely_packed(TxId txid) {
  const auto above = log_.packed_segments().upper_bound(txid);
  if (above == log_.packed_segments().begin()) co_return false;
  const TxId first = std::prev(above)->first;
  if (is_whole_.contains(first)) co_return is_whole_.at(first);
  const Result<ObjectHead> head = co_await log_.segment_head(first, std::prev(above)->second.last);
  Result<void> whole = head ? ok() : fail(head.error());
  if (head) whole = co_await log_.objects().verify(*head);
  if (!whole && !is_lost_object(whole.error())) co_return fail(whole.error());
  if (!whole)
    log_.seams().log(LogLevel::kError,
                     whole.error().text() + "; the objects of this segment stay in the tail");
  is_whole_[first] = whole.has_value();
  co_return whole.has_value();
}

// --- Purging ---

Task<Result<void>> StoredKeeper::purge(TxId upto) {
  const Result<void> packed = co_await pack();
  if (!packed && packed.error().code() != ErrorCode::kNoSpace) co_return packed;
  if (purgeable(upto, log_.packed().position.txid) > purgeable(upto, trimmed_))
    CO_TRY(co_await trim());
  if (purgeable(upto, trimmed_).value == 0) co_return ok();
  CO_ASSIGN_OR_RETURN(const std::vector<TxId> images, co_await log_.images().counted(1));
  upto = std::min(upto, images.empty() ? TxId{0} : images.front());
  const TxId last = purgeable(upto, trimmed_);
  if (last.value == 0) co_return ok();
  CHECK(!images.empty() && last <= images.front(), last.value);
  // A purge makes a fencing check before it removes segments (S13).
  CO_TRY(co_await log_.look(epoch_));
  co_return co_await remove_segments(last);
}

// The end of the last segment at or below `upto` that is followed by a trimmed segment. 0: there is
// none.
TxId StoredKeeper::purgeable(TxId upto, TxId trimmed) const {
  TxId last;
  for (const auto& [first, segment] : log_.packed_segments())
    if (segment.last <= upto && segment.last < trimmed) last = segment.last;
  return last;
}

// Creates the purge mark first. So a segment head that a late request recreates is not taken for a
// part of the log.
Task<Result<void>> StoredKeeper::remove_segments(TxId upto) {
  // The newest segment stays, and only trimmed segments are purged (S13).
  CHECK(upto < trimmed_ && trimmed_ <= log_.packed().position.txid, upto.value, trimmed_.value);
  StoredObjects& objects = log_.objects();
  const Result<void> marked =
      co_await objects.create(purge_mark_object(upto), as_bytes("purged\n"));
  if (!marked && marked.error().code() != ErrorCode::kNoSpace) co_return marked;
  co_return co_await remove_purged(upto, marked.has_value());
}

// No segment records the new start, so the purge mark does: it holds a copy of VERSION with that
// start.
Task<Result<void>> StoredKeeper::restart(LogStart start) {
  StoredVersion anew = log_.version();
  anew.start = start;
  const std::string record = encode(anew);
  const Result<void> marked =
      co_await log_.objects().create(purge_mark_object(start.position.txid), as_bytes(record));
  if (!marked && marked.error().code() == ErrorCode::kExists)
    co_return fail(marked.error().with_code(ErrorCode::kBusy));
  CO_TRY(marked);
  // As before a trim, outlast each listing that could miss the mark.
  co_await log_.seams().clock.after(longest(log_.listing_time_max()));
  if (log_.version().backup) co_return co_await log_.list_segments();
  co_return co_await remove_purged(start.position.txid, true);
}

Task<Result<void>> StoredKeeper::remove_earlier_logs(TxId upto) {
  CO_ASSIGN_OR_RETURN(const StoreNames names, co_await log_.objects().list(kSegmentsFolder));
  TxId end;
  for (const std::string& name : names)
    if (const auto mark = parse_purge_mark(name); mark && *mark <= upto) end = std::max(end, *mark);
  if (end == TxId()) co_return ok();
  co_return co_await remove_purged(end, true);
}

Task<Result<void>> StoredKeeper::remove_purged(TxId upto, bool marked) {
  StoredObjects& objects = log_.objects();
  CO_ASSIGN_OR_RETURN(const StoreNames listed, co_await objects.list(kSegmentsFolder));
  StoreNames names;
  for (const std::string& name : listed) {
    const std::optional<SegmentName> segment = parse_segment_name(name);
    if (segment ? segment->first <= upto : marked && parse_purge_mark(name).value_or(upto) < upto)
      names.push_back(object_in(kSegmentsFolder, name));
  }
  // A backup has no fences to keep, and no trim looks below the start of the log. So its old tail
  // objects are removed here.
  if (log_.version().backup) {
    CO_ASSIGN_OR_RETURN(const StoreNames tail, co_await objects.list(kTailFolder));
    for (const std::string& name : tail)
      if (parse_stored_number(name).value_or(UINT64_MAX) <= upto.value)
        names.push_back(object_in(kTailFolder, name));
    CO_TRY(co_await objects.remove_parts(kTailFolder, upto));
  }
  CO_TRY(co_await objects.remove(std::move(names)));
  CO_TRY(co_await log_.list_segments());
  co_return co_await objects.remove_parts(kSegmentsFolder, upto);
}

std::uint64_t StoredKeeper::bytes_used() const {
  const bool archived = log_.objects().has_archive();
  std::uint64_t bytes = log_.unpacked_bytes() + (archived ? 0 : log_.images().bytes_needed());
  const auto& segments = log_.packed_segments();
  const TxId trimmed = std::max(trimmed_, inherited_);
  for (auto at = archived ? segments.upper_bound(trimmed) : segments.begin(); at != segments.end();
       ++at) {
    const std::uint64_t copies = (archived ? 0 : 1) + (at->first > trimmed ? 1 : 0);
    if (const std::optional<ObjectHead>& head = at->second.head) bytes += copies * head->bytes;
  }
  return bytes;
}

}  // namespace varve
