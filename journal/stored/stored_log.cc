#include "journal/stored/stored_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>

#include "base/check.h"
#include "base/result.h"
#include "editlog/format/control.h"
#include "editlog/format/frame_chain.h"
#include "editlog/format/frame_parser.h"
#include "journal/lost_journal.h"

namespace varve {
namespace {

constexpr std::uint64_t kTailCacheBytes = std::uint64_t{12} << 20;
constexpr std::uint64_t kObjectsAheadMax = 8;
// A gap or a missing segment is believed when this many listings in a row have shown it.
constexpr int kEqualListings = 3;
// After this long, the error for a listed but unreadable object also advises a restore. The servers
// of a store are usually back by then.
constexpr std::chrono::minutes kLongDoubt{10};

TailObject tail_object_of(std::vector<FramePtr> frames, bool is_backup) {
  TailObject object;
  object.last = frames.back()->header().position();
  object.rolls = frames.front()->header().rolls();
  object.fence = !is_backup && frames.back()->header().frame_kind() == FrameKind::kEpochStart;
  for (const FramePtr& frame : frames) {
    object.bytes += frame->bytes().size();
    if (frame->header().frame_kind() == FrameKind::kData) object.fence = false;
  }
  object.frames = std::move(frames);
  return object;
}

// Copies the frames into one block of their size, and returns its bytes.
Bytes join_frames(TailObject& object) {
  const auto block = std::make_shared<AlignedBuffer>(object.bytes);
  std::byte* to = block->data();
  for (FramePtr& frame : object.frames) {
    const Bytes bytes = frame->bytes();
    std::memcpy(to, bytes.data(), bytes.size());
    frame = std::make_shared<const Frame>(block, to);
    to += bytes.size();
  }
  return block->span(0, object.bytes);
}

struct ListedSegments {
  std::map<TxId, StoredSegment> segments;  // after the last purge mark and the last gap
  bool has_gap = false;
  TxId end;  // of the last segment or purge mark
};

ListedSegments listed_segments(const StoreNames& names, TxId start) {
  TxId end = start;
  for (const std::string& name : names) end = std::max(end, parse_purge_mark(name).value_or(end));
  ListedSegments listed;
  for (const std::string& name : names) {
    const std::optional<SegmentName> segment = parse_segment_name(name);
    if (!segment || !segment->last || *segment->last <= end) continue;
    if (segment->first != end.next()) listed = {{}, true};
    end = *segment->last;
    listed.segments[segment->first].last = end;
  }
  if (listed.segments.empty() && end > start) listed.has_gap = true;
  listed.end = end;
  return listed;
}

}  // namespace

void advance_over(LogStart& point, const FrameHeader& frame, Bytes body) {
  point.position = frame.position();
  if (frame.frame_kind() != FrameKind::kConfiguration) return;
  TransactionCursor record(frame, body);
  CHECK(record.next(), frame.first_txid);
  point.configuration = as_text(record.bytes());
}

// --- Opening ---

StoredLog::StoredLog(Seams seams, kj::Own<AsyncStore> store, std::chrono::nanoseconds patience)
    : objects_(seams, kj::mv(store), patience), images_(objects_) {}

Task<Result<kj::Own<StoredLog>>> StoredLog::open(Seams seams, StoredPlace place) {
  CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> store, co_await open_store(seams, place.store));
  auto log = kj::heap<StoredLog>(seams, kj::mv(store), place.patience);
  if (place.viewer) log->objects_.allow_weak_reads();
  CO_ASSIGN_OR_RETURN(log->version_, co_await read_stored_version(log->objects_, place));
  log->start_ = log->packed_ = log->end_ = log->version_.start;
  if (place.reading == StoredPlace::Reading::kNoLog) co_return kj::mv(log);
  log->bears_damage_ = place.reading == StoredPlace::Reading::kUpToDamage;
  const Result<void> found = co_await log->find_end();
  if (!found && !(log->bears_damage_ && is_lost_object(found.error())))
    co_return fail(found.error());
  if (!found) seams.log(LogLevel::kWarning, found.error().text());
  co_return kj::mv(log);
}

Task<Result<kj::Own<StoredLog>>> StoredLog::open_to_write(Seams seams, StoredPlace place,
                                                          std::optional<StoredVersion> fresh) {
  CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> store, co_await open_store(seams, place.store));
  auto log = kj::heap<StoredLog>(seams, kj::mv(store), place.patience);
  CO_ASSIGN_OR_RETURN(log->version_,
                      co_await read_or_make_stored_version(log->objects_, place, fresh));
  log->start_ = log->packed_ = log->end_ = log->version_.start;
  CO_TRY(co_await log->find_end());
  CO_TRY(log->watched_.watch(seams, place, log->version_));
  co_return kj::mv(log);
}

Task<Result<void>> StoredLog::require_safe_stores() {
  const auto request = [this] { return watched_.require_safe(seams().clock, version_.lease / 4); };
  return objects_.until_tested(request);
}

Task<Result<void>> StoredLog::find_end() {
  CO_TRY(co_await list_segments());
  co_return co_await catch_up();
}

std::chrono::nanoseconds StoredLog::listing_time_max() const {
  return std::max(version_.lease / 4, std::chrono::milliseconds(500));
}

std::string StoredLog::tip_configuration() const {
  LogStart point = end_;
  for (const TailObject& fence : fences_)
    for (const FramePtr& frame : fence.frames) advance_over(point, frame->header(), frame->body());
  return point.configuration;
}

std::vector<ObjectRange> StoredLog::unpacked_objects() const {
  std::vector<ObjectRange> all;
  for (auto at = tail_.upper_bound(packed_.position.txid); at != tail_.end(); ++at)
    all.push_back({at->first, at->second.last});
  for (const TailObject& fence : fences_)
    all.push_back({fence.frames.front()->header().first(), fence.last});
  return all;
}

std::vector<SegmentInfo> StoredLog::segments() const {
  std::vector<SegmentInfo> all;
  all.reserve(segments_.size() + 1);
  for (const auto& [first, segment] : segments_)
    all.push_back({{first, segment.last}, segment.last, segment.head ? segment.head->bytes : 0});
  for (auto at = tail_.upper_bound(packed_.position.txid); at != tail_.end(); ++at) {
    if (at->second.rolls || all.size() == segments_.size()) {
      if (!all.empty()) all.back().name.last = all.back().last;
      all.push_back({{at->first, std::nullopt}, {}, 0});
    }
    all.back().last = at->second.last.txid;
    all.back().bytes += at->second.bytes;
  }
  return all;
}

JournalStatus StoredLog::status() const {
  JournalStatus status{.first = start_.position.txid.next(), .last = end().txid};
  for (const SegmentInfo& segment : segments()) {
    ++status.segments;
    status.bytes += segment.bytes;
  }
  return status;
}

// --- The tail ---

// An object that was committed before the call is either in the listing of the tail, or was trimmed
// and so is in a segment.
Task<Result<void>> StoredLog::catch_up() {
  CO_ASSIGN_OR_RETURN(const StoreNames names,
                      co_await objects_.list(kTailFolder, stored_number(end().txid.value)));
  std::vector<TxId> listed;
  for (const std::string& name : names)
    if (const auto first = parse_stored_number(name)) listed.push_back(TxId{*first});
  while (true) {
    LogPosition stopped_at;
    const Result<void> read = co_await read_listed(listed, stopped_at);
    if (!read && !is_lost_object(read.error())) co_return read;
    // List the segments only after reading the tail, to find what was trimmed meanwhile (S3, S19).
    CO_TRY(co_await list_segments());
    if (tip() == stopped_at && !read) {
      CO_TRY(check_listed_segments());
      if (read.error().code() == ErrorCode::kNotFound)
        co_return listed_but_not_found(read.error().text());
    }
    if (tip() == stopped_at || (read && (listed.empty() || stopped_at.txid >= listed.back())))
      co_return read;
  }
}

// Reads the listed objects in order, and advances tip().
// Errors: kDamaged, also for what a concurrent trim leaves: a hole, a head without parts, or a
// stale fence. kNotFound: an object was listed, and is missing.
Task<Result<void>> StoredLog::read_listed(std::vector<TxId> listed, LogPosition& stopped_at) {
  std::map<TxId, Task<Result<std::optional<StoreBytes>>>> asked;
  std::uint64_t largest = 0;
  for (stopped_at = tip(); !listed.empty() && tip().txid < listed.back(); stopped_at = tip()) {
    const TxId first = tip().txid.next();
    const auto ask = [&](TxId txid) {
      if (!asked.contains(txid)) asked.emplace(txid, objects_.get(tail_object(txid)));
    };
    asked.erase(asked.begin(), asked.lower_bound(first));
    ask(first);
    const std::uint64_t ahead = std::min(kObjectsAheadMax, kPartBytesMax / (largest + 1));
    for (auto next = std::ranges::upper_bound(listed, first);
         next != listed.end() && asked.size() < ahead; ++next)
      ask(*next);
    CO_ASSIGN_OR_RETURN(auto bytes, co_await std::move(asked.at(first)));
    asked.erase(first);
    if (!bytes && first == listed.back()) break;  // it was listed before it was durable
    if (!bytes && std::ranges::binary_search(listed, first))
      co_return fail(ErrorCode::kNotFound, objects_.where(tail_object(first)) + " is missing");
    if (!bytes)
      co_return fail(ErrorCode::kDamaged,
                     objects_.where(tail_object(first)) +
                         " is missing, and the log continues after it: if all servers of the store "
                         "are up, put it back, or restore the journal from a backup");
    largest = std::max(largest, bytes->size());
    CO_ASSIGN_OR_RETURN(TailObject object, co_await decode_object(first, std::move(*bytes)));
    CO_TRY(take(std::move(object)));
  }
  co_return ok();
}

Task<Result<bool>> StoredLog::step(StoreRead read) {
  Result<TailObject> object = co_await read_object(tip().txid.next(), read);
  const Result<void> taken = object ? take(std::move(*object)) : fail(object.error());
  if (taken) co_return true;
  if (taken.error().code() == ErrorCode::kNotFound) co_return false;
  if (taken.error().code() != ErrorCode::kDamaged) co_return fail(taken.error());
  CO_TRY(co_await catch_up());
  co_return true;
}

kj::Promise<void> StoredLog::changed() {
  return objects_.store().changed(tail_object(tip().txid.next())).exclusiveJoin(grown_.wait());
}

Task<Result<TailObject>> StoredLog::read_object(TxId first, StoreRead read) {
  const std::string name = tail_object(first);
  CO_ASSIGN_OR_RETURN(auto bytes, co_await objects_.get(name, read));
  if (!bytes) co_return fail(ErrorCode::kNotFound, objects_.where(name) + " is missing");
  co_return co_await decode_object(first, std::move(*bytes));
}

Task<Result<TailObject>> StoredLog::decode_object(TxId first, StoreBytes bytes) {
  const std::string where = objects_.where(tail_object(first));
  std::optional<ObjectHead> head;
  if (is_object_head(bytes)) {
    CO_ASSIGN_OR_RETURN(head, decode_object_head(bytes, where));
  }
  const std::uint64_t size = head ? head->bytes : bytes.size();
  if (size == 0 || size > 2 * kBodyBytesLimit)
    co_return fail(ErrorCode::kDamaged, fmt::format("{} cannot have {} bytes", where, size));
  const auto block = std::make_shared<AlignedBuffer>(size);
  if (head) {
    PartsReader parts(objects_, *head);
    const Result<void> read = co_await parts.read(block->span(0, size));
    if (!read && read.error().code() == ErrorCode::kNotFound)
      co_return fail(ErrorCode::kDamaged, read.error().text());
    CO_TRY(read);
  } else {
    std::memcpy(block->data(), bytes.data(), size);
  }
  CO_ASSIGN_OR_RETURN(
      std::vector<FramePtr> frames,
      parse_frames(block->span(0, size), block, version_.namespace_id, version_.lineage, where));
  if (const TxId found = frames.front()->header().first(); found != first)
    co_return fail(ErrorCode::kDamaged, fmt::format("{} begins at txid {}", where, found.value));
  TailObject object = tail_object_of(std::move(frames), version_.backup);
  object.head = std::move(head);
  co_return object;
}

// Accepts the next object if it continues the digest of tip(). A fence may be stale, so fences are
// held back until an object that is not a fence continues them (S9).
Result<void> StoredLog::take(TailObject object) {
  const FrameHeader& header = object.frames.front()->header();
  if (header.first() != tip().txid.next()) return ok();  // another task has been quicker
  if (const auto objection = FrameChain(tip(), version_.lineage).objection(header))
    return fail(ErrorCode::kDamaged,
                objects_.where(tail_object(header.first())) + ": " + *objection);
  if (object.fence) {
    fences_.push_back(std::move(object));
    return ok();
  }
  for (TailObject& fence : std::exchange(fences_, {})) confirm(std::move(fence));
  confirm(std::move(object));
  return ok();
}

void StoredLog::confirm(TailObject object) {
  const TxId first = end().txid.next();
  CHECK(object.frames.front()->header().previous == end().digest, first.value);
  for (const FramePtr& frame : object.frames) advance_over(end_, frame->header(), frame->body());
  unpacked_bytes_ += object.bytes;
  cached_bytes_ += round_up(object.bytes, kPageBytes);
  for (auto old = tail_.lower_bound(cached_from_);
       old != tail_.end() && cached_bytes_ > kTailCacheBytes; ++old) {
    cached_bytes_ -= round_up(old->second.bytes, kPageBytes);
    old->second.frames = std::vector<FramePtr>();
    cached_from_ = old->first.next();
  }
  tail_.emplace(first, std::move(object));
  grown_.raise();
}

Task<Result<void>> StoredLog::commit(std::vector<FramePtr> frames) {
  CHECK(!frames.empty());
  for (std::size_t i = 1; i < frames.size(); ++i) CHECK(!frames[i]->header().rolls(), i);
  const TxId first = frames.front()->header().first();
  TailObject object = tail_object_of(std::move(frames), version_.backup);
  Bytes bytes = object.bytes <= kPartBytesMax ? join_frames(object) : Bytes();
  std::string record;
  if (object.bytes > objects_.whole_bytes_max()) {
    std::size_t given = 0;
    const ObjectPieces pieces = [&]() -> Result<ImagePiece> {
      if (given == object.frames.size()) return ImagePiece();
      return ImagePiece{object.frames[given++]->bytes(), nullptr};
    };
    CO_ASSIGN_OR_RETURN(ObjectHead head, co_await objects_.put_parts(kTailFolder, first,
                                                                     object.last.digest, pieces));
    head.last.position = object.last;
    record = encode(head);
    bytes = as_bytes(record);
    object.head = std::move(head);
  }
  CO_TRY(co_await objects_.create(tail_object(first), bytes));
  co_return take(std::move(object));
}

// --- Segments ---

// A listing may miss a segment that is created meanwhile, and may show one that is not durable. A
// listing within listing_time_max() has the segment that was the newest when the listing began
// (S19).
Task<Result<void>> StoredLog::list_segments() {
  const Turns::Turn turn = co_await listing_.take();
  StoreNames before;
  int equal = 0;
  int misses = 0;  // how often a head was missing or corrupt during these equal listings
  std::string missing;
  while (true) {
    CO_ASSIGN_OR_RETURN(StoreNames names,
                        co_await objects_.list(kSegmentsFolder, "", listing_time_max()));
    equal = names == before ? equal + 1 : 1;
    if (equal == 1) misses = 0;
    before = names;
    // Skip the newest segment if its head was just found missing. Either that segment was not
    // durable when this call began, or it has been purged and a newer one is listed now.
    const auto is_segment = [](const auto& name) { return parse_segment_name(name).has_value(); };
    const auto newest = std::find_if(names.rbegin(), names.rend(), is_segment);
    const bool is_unread = newest != names.rend() && *newest == missing;
    unread_segment_ = is_unread ? std::exchange(*newest, "") : "";
    ListedSegments listed = listed_segments(names, start_.position.txid);
    if (listed.has_gap && equal < kEqualListings) continue;
    if (listed.segments.empty() && segments_.empty() && !listed.has_gap) co_return ok();
    if (listed.segments.empty() && listed.has_gap) {
      CO_ASSIGN_OR_RETURN(const bool restarted, co_await adopt_restart(listed.end));
      if (restarted) co_return ok();
    }
    if (bears_damage_) co_await drop_damaged_ends(listed.segments);
    const Result<void> adopted = co_await adopt(std::move(listed.segments), missing);
    if (adopted || !is_lost_object(adopted.error())) co_return adopted;
    if (++misses < kEqualListings) continue;
    if (adopted.error().code() == ErrorCode::kNotFound)
      co_return listed_but_not_found(adopted.error().text());
    CO_TRY(check_listed_segments());
    co_return adopted;
  }
}

// A store that has lost its majority may list an object that it cannot read. So such an object
// gives kIo, and does not count as lost (S29).
std::unexpected<Error> StoredLog::listed_but_not_found(const std::string& missing) {
  const std::chrono::nanoseconds now = seams().clock.now();
  std::erase_if(doubts_, [now](const auto& old) { return now - old.second.last > kLongDoubt / 2; });
  Doubt& doubt = doubts_.try_emplace(missing, Doubt{now, now}).first->second;
  doubt.last = now;
  const std::string advice =
      now - doubt.first < kLongDoubt
          ? "try again; docs/operating/stores.md says what to do if it lasts"
          : fmt::format(
                "if they are up, put it back or restore the journal from a backup, because "
                "it has been so for {} minutes or more",
                kLongDoubt.count());
  return fail(ErrorCode::kIo,
              fmt::format("{}, but the store lists it: check the health of all its servers, and {}",
                          missing, advice));
}

Result<void> StoredLog::check_listed_segments() {
  if (unread_segment_.empty()) return ok();
  return listed_but_not_found(objects_.where(object_in(kSegmentsFolder, unread_segment_)) +
                              " is missing");
}

// Makes `listed` the log's segments. If the newest one has no head, its name is stored in
// `missing`. Errors: kNotFound: a head is missing.
Task<Result<void>> StoredLog::adopt(std::map<TxId, StoredSegment> listed, std::string& missing) {
  if (listed.empty() || listed.rbegin()->second.last < packed_.position.txid)
    co_return fail(ErrorCode::kDamaged,
                   address() +
                       " has lost its newest segment: if all servers of the store are up, "
                       "restore the journal from a backup");
  const auto back = listed.rbegin();
  const Result<ObjectHead> found = co_await segment_head(back->first, back->second.last);
  if (!found && found.error().code() == ErrorCode::kNotFound)
    missing = finalized_name(back->first, back->second.last);
  CO_TRY(found);
  const ObjectHead& newest = *found;
  CO_ASSIGN_OR_RETURN(const ObjectHead oldest,
                      co_await segment_head(listed.begin()->first, listed.begin()->second.last));
  for (auto& [first, segment] : listed)
    if (segments_.contains(first)) segment.head = std::move(segments_.at(first).head);
  listed.begin()->second.head = oldest;
  listed.rbegin()->second.head = newest;
  segments_ = std::move(listed);
  start_ = oldest.before;
  if (packed_.position == newest.last.position) co_return ok();
  packed_ = newest.last;
  if (end().txid < packed_.position.txid) {
    end_ = packed_;
    fences_.clear();
    grown_.raise();
  }
  forget_packed_objects();
  co_return ok();
}

// Adopts the new start that StoredKeeper::restart() wrote into a purge mark. Returns false if the
// mark is that of an ordinary purge.
Task<Result<bool>> StoredLog::adopt_restart(TxId mark) {
  CO_ASSIGN_OR_RETURN(const auto bytes, co_await objects_.get(purge_mark_object(mark)));
  const Result<StoredVersion> anew = decode_stored_version(bytes.value_or(StoreBytes()), "");
  if (!anew || anew->store_id != version_.store_id || anew->start.position.txid != mark ||
      mark < packed_.position.txid)
    co_return false;
  segments_.clear();
  start_ = packed_ = anew->start;
  if (end().txid < mark) {
    end_ = start_;
    fences_.clear();
    grown_.raise();
  }
  forget_packed_objects();
  co_return true;
}

// Drops segments with a missing or corrupt head from both ends of `listed`, because adopt() needs
// the heads of the oldest and of the newest segment.
Task<void> StoredLog::drop_damaged_ends(std::map<TxId, StoredSegment>& listed) {
  for (bool oldest = true; !listed.empty();) {
    const auto at = oldest ? listed.begin() : std::prev(listed.end());
    const Result<ObjectHead> head = co_await segment_head(at->first, at->second.last);
    if (!head && is_lost_object(head.error())) {
      seams().log(LogLevel::kWarning, head.error().text());
      listed.erase(at);
    } else if (!std::exchange(oldest, false)) {
      break;
    }
  }
}

// The objects of the newest segment stay, so that a reader that lags a little needs no archive.
void StoredLog::forget_packed_objects() {
  const TxId kept = segments_.empty() ? start_.position.txid.next() : segments_.rbegin()->first;
  tail_.erase(tail_.begin(), tail_.lower_bound(kept));
  unpacked_bytes_ = 0;
  cached_bytes_ = 0;
  for (const auto& [first, object] : tail_) {
    if (first > packed_.position.txid) unpacked_bytes_ += object.bytes;
    if (!object.frames.empty()) cached_bytes_ += round_up(object.bytes, kPageBytes);
  }
}

Task<Result<ObjectHead>> StoredLog::segment_head(TxId first, TxId last) {
  if (const auto known = segments_.find(first); known != segments_.end())
    if (const std::optional<ObjectHead>& head = known->second.head) co_return *head;
  const std::string name = segment_object(first, last);
  CO_ASSIGN_OR_RETURN(ObjectHead head, co_await objects_.get_head(name));
  if (head.before.position.txid.next() != first || head.last.position.txid != last)
    co_return fail(ErrorCode::kDamaged, objects_.where(name) + " is the head of another segment");
  if (segments_.contains(first)) segments_.at(first).head = head;
  co_return head;
}

Task<Result<void>> StoredLog::measure() {
  for (auto at = segments_.begin(); at != segments_.end();) {
    const TxId first = at->first;
    const Result<ObjectHead> head = co_await segment_head(first, at->second.last);
    if (!head && !is_lost_object(head.error())) co_return fail(head.error());
    at = segments_.upper_bound(first);
  }
  co_return ok();
}

// --- Epochs ---

Task<Result<Epoch>> StoredLog::highest_epoch() {
  Epoch highest = tip().epoch;
  CO_ASSIGN_OR_RETURN(const StoreNames names,
                      co_await objects_.list(kEpochsFolder, stored_number(highest.value)));
  for (const std::string& name : names)
    highest = std::max(highest, Epoch{parse_stored_number(name).value_or(0)});
  co_return highest;
}

Task<Result<void>> StoredLog::look(Epoch own) {
  const LossSearch search = [this, own] { return search_claims(own); };
  Result<void> passed = co_await confirm_loss(seams().clock, version_.lease / 16, search);
  if (!passed && is_journal_lost(passed.error())) note_lost(passed.error());
  if (passed && lost_) co_return fail(*lost_);
  co_return passed;
}

Task<Result<void>> StoredLog::check_unclaimed(Epoch own) {
  const Epoch next{own.value + 1};
  CO_ASSIGN_OR_RETURN(const auto claim,
                      co_await objects_.get(claim_object(next), StoreRead::kFresh));
  if (claim)
    co_return fail(ErrorCode::kFenced,
                   fmt::format("{}: another writer has claimed epoch {}", address(), next.value));
  co_return ok();
}

// A fencing check reads the next claim, and then this writer's claim (S21). The second read proves
// that the first answer came from this journal, and not from an emptied store.
Task<Result<std::string>> StoredLog::search_claims(Epoch own) {
  const std::uint64_t breaks = objects_.breaks();
  CO_TRY(co_await check_unclaimed(own));
  if (claim_.second.empty()) co_return std::string();  // the keeper of a copy claims nothing
  const auto is_own = [&](const std::optional<StoreBytes>& bytes) {
    return bytes && (claim_.first != own || as_text(*bytes) == claim_.second);
  };
  if (objects_.store().traits().has_ordered_reads) {
    CO_ASSIGN_OR_RETURN(const auto seen, co_await objects_.get(claim_object(own), StoreRead::kAny));
    if (is_own(seen) && objects_.breaks() == breaks) co_return std::string();
  }
  CO_ASSIGN_OR_RETURN(const auto found, co_await objects_.get(claim_object(own)));
  if (is_own(found)) co_return std::string();
  co_return objects_.where(claim_object(own)) +
      (found ? " is of another writer now" : " is missing");
}

}  // namespace varve
