#include "journal/backup/copy/stored_intake.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "base/uuid.h"
#include "editlog/format/segment_names.h"
#include "journal/stored/stored_reader.h"

namespace varve {
namespace {

constexpr std::uint64_t kCopiedObjectBytesMax = std::uint64_t{4} << 20;
// Each trim has to wait for readers, so packing is put off until the tail has this many bytes.
constexpr std::uint64_t kUnpackedBytesMax = std::uint64_t{32} << 20;

}  // namespace

Task<Result<kj::Own<StoredIntake>>> StoredIntake::open(Seams seams, JournalUrl url,
                                                       CopiedHistory history, Purpose purpose) {
  StoredVersion fresh;
  fresh.namespace_id = history.namespace_id;
  fresh.lineage = history.lineage;
  fresh.store_id = seams.random.uuid();
  fresh.backup = purpose != Purpose::kMove;
  fresh.start = history.start;
  StoredPlace place{.store = url.store, .archive = url.archive};
  if (purpose == Purpose::kMend) place.reading = StoredPlace::Reading::kUpToDamage;
  Task<Result<kj::Own<StoredLog>>> opening = purpose == Purpose::kMend
                                                 ? StoredLog::open(seams, place)
                                                 : StoredLog::open_to_write(seams, place, fresh);
  CO_ASSIGN_OR_RETURN(auto log, co_await std::move(opening));
  if (log->version().backup != fresh.backup)
    co_return fail(ErrorCode::kExists,
                   fmt::format("{} is {}; name another location", log->address(),
                               fresh.backup ? "a journal, not a backup" : "a backup"));
  CO_ASSIGN_OR_RETURN(const Epoch highest, co_await log->highest_epoch());
  auto intake = kj::heap<StoredIntake>(kj::mv(log), highest);
  CO_TRY(intake->check_identity(history));
  co_return kj::mv(intake);
}

Result<void> StoredIntake::check_identity(const CopiedHistory& history) {
  const StoredVersion& held = log_->version();
  if (held.namespace_id == history.namespace_id && held.lineage == history.lineage) return ok();
  return fail(ErrorCode::kExists,
              fmt::format("{} is of namespace {}, lineage {}, and the journal is of namespace {}, "
                          "lineage {}; name another location",
                          log_->address(), to_hex(held.namespace_id), held.lineage,
                          to_hex(history.namespace_id), history.lineage));
}

CopiedLog StoredIntake::as_copied_log() {
  return {log_->address(), log_->tip(), std::bind_front(&StoredIntake::append, this),
          log_->start().position.txid, std::bind_front(&StoredIntake::digest_at, this)};
}

Task<Result<Digest>> StoredIntake::digest_at(TxId txid) {
  if (txid == log_->start().position.txid) co_return log_->start().position.digest;
  kj::Own<FrameReader> reader = read_stored(*log_, txid.previous(), txid);
  CO_ASSIGN_OR_RETURN(const std::vector<FrameView> frames, co_await reader->next());
  CHECK(!frames.empty(), txid.value);
  co_return frames.front().header->last() == txid ? frames.front().header->self : Digest();
}

Task<Result<void>> StoredIntake::append(std::vector<FramePtr> frames) {
  const std::uint64_t bytes_max =
      std::min<std::uint64_t>(kCopiedObjectBytesMax, log_->objects().whole_bytes_max());
  std::vector<FramePtr> object;
  std::uint64_t bytes = 0;
  for (FramePtr& frame : frames) {
    if (!object.empty() && (frame->header().rolls() || bytes + frame->bytes().size() > bytes_max)) {
      CO_TRY(co_await commit(object, std::exchange(bytes, 0)));
      object.clear();
    }
    bytes += frame->bytes().size();
    object.push_back(std::move(frame));
  }
  if (!object.empty()) CO_TRY(co_await commit(std::move(object), bytes));
  co_return ok();
}

Task<Result<void>> StoredIntake::commit(std::vector<FramePtr> frames, std::uint64_t bytes) {
  const FrameHeader first = frames.front()->header();
  const Error overtaken(ErrorCode::kBusy, "another process copies to " + log_->address());
  if (first.first() <= log_->tip().txid) co_return fail(overtaken);
  if (first.previous != log_->tip().digest)
    co_return fail(different_histories(log_->address(), log_->tip().txid));
  const std::uint64_t budget = log_->objects().store().traits().budget_bytes;
  if (budget > 0 && log_->version().backup) {
    CO_ASSIGN_OR_RETURN(const std::uint64_t earlier, co_await bytes_of_earlier_logs());
    bytes += earlier;
  }
  if (budget > 0 && keeper_.bytes_used() + bytes > budget && log_->objects().has_archive())
    CO_TRY(co_await pack());
  if (budget > 0 && keeper_.bytes_used() + bytes > budget)
    co_return fail(ErrorCode::kNoSpace,
                   fmt::format("{} takes at most {} bytes, and txid {} does not fit: keep less "
                               "log, or name a new location with archive=",
                               log_->address(), budget, first.first_txid));
  CO_TRY(co_await log_->require_safe_stores());
  const Result<void> created = co_await log_->commit(std::move(frames));
  if (!created && created.error().code() == ErrorCode::kExists) co_return fail(overtaken);
  CO_TRY(created);
  if (first.rolls() && log_->unpacked_bytes() > kUnpackedBytesMax) CO_TRY(co_await pack());
  co_return ok();
}

// Returns the size of the logs that a backup keeps from before a gap. They count against the
// store's budget too.
Task<Result<std::uint64_t>> StoredIntake::bytes_of_earlier_logs() {
  StoredObjects& objects = log_->objects();
  const TxId start = log_->start().position.txid;
  CO_ASSIGN_OR_RETURN(const StoreNames tail, co_await objects.list(kTailFolder));
  CO_ASSIGN_OR_RETURN(const StoreNames segments, co_await objects.list(kSegmentsFolder));
  StoreNames earlier;
  for (const std::string& name : tail)
    if (name <= stored_number(start.value)) earlier.push_back(object_in(kTailFolder, name));
  for (const std::string& name : segments)
    if (const auto segment = parse_segment_name(name); segment && segment->first <= start)
      if (!objects.has_archive()) earlier.push_back(object_in(kSegmentsFolder, name));
  std::map<std::string, std::uint64_t> sizes;
  std::uint64_t sum = 0;
  for (const std::string& name : earlier) {
    if (!earlier_sizes_.contains(name)) {
      CO_ASSIGN_OR_RETURN(const std::optional<StoreBytes> found, co_await objects.get(name));
      const Bytes bytes = found ? Bytes(*found) : Bytes();
      const Result<ObjectHead> head = decode_object_head(bytes, name);
      earlier_sizes_[name] = head ? head->bytes : bytes.size();
    }
    sum += sizes[name] = earlier_sizes_[name];
  }
  earlier_sizes_ = std::move(sizes);
  co_return sum;
}

// Each new part is read back (S14). A corrupt part keeps its name, and only this process knows the
// different name that the next attempt uses. So put_image() and pack() retry once themselves: a
// later run would hit the same corrupt part again.
Task<Result<void>> StoredIntake::put_image(const SourceImage& image, std::optional<Digest> id) {
  const StoredImage facts{image.position(), image.reader->file_bytes()};
  const Digest name = id.value_or(image.reader->trailer().self);
  Result<void> put = co_await log_->images().put(facts, name, image.pieces());
  if (put || put.error().code() != ErrorCode::kDamaged) co_return put;
  co_return co_await log_->images().put(facts, name, image.pieces());
}

Task<Result<void>> StoredIntake::pack() {
  Result<void> packed = co_await keeper_.pack();
  if (!packed && packed.error().code() == ErrorCode::kDamaged) packed = co_await keeper_.pack();
  CO_TRY(packed);
  if (keeper_.has_untrimmed()) CO_TRY(co_await keeper_.trim());
  co_return ok();
}

}  // namespace varve
