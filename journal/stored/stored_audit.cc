#include "journal/stored/stored_audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "fsimage/image_names.h"

namespace varve {
namespace {

// The tail grows while the archive is unreachable, and some clients cannot list a long tail. Above
// this many objects, the audit checks only the newest one.
constexpr std::size_t kAuditedObjectsMax = 20'000;

}  // namespace

bool StoredAudit::is_recent() const {
  return !log_.lost() && passed_ && passed_->breaks == log_.objects().breaks() &&
         clock_.since_boot() - passed_->at < log_.version().lease;
}

bool StoredAudit::is_slow() const {
  return !log_.lost() && was_slow_;
}

Task<Result<void>> StoredAudit::audit_log() {
  return audit_tail(true);
}

Task<Result<void>> StoredAudit::audit_all() {
  CO_TRY(co_await audit_log());
  co_return co_await audit_parts();
}

// The two audits run independently, because an unreachable archive must not delay commits.
Task<Error> StoredAudit::until_lost(bool leads) {
  const int in_a_lease = leads ? 2 : 1;
  const std::chrono::nanoseconds lease = log_.version().lease;
  const auto of_parts = std::max<std::chrono::nanoseconds>(lease, log_.objects().archive_lease());
  kj::Promise<Error> log =
      audit_until_lost([&] { return clock_.after(lease / in_a_lease); },
                       [this, leads] { return audit_tail(leads && !is_recent()); });
  kj::Promise<Error> parts = audit_until_lost(
      [&]() -> kj::Promise<void> {
        if (parts_are_due_) return kj::READY_NOW;
        return clock_.after(of_parts / in_a_lease).exclusiveJoin(segments_went_.wait());
      },
      [this] { return audit_parts(); });
  co_return co_await log.exclusiveJoin(kj::mv(parts));
}

Task<Result<void>> StoredAudit::judge(LossSearch search) {
  if (const std::optional<Error>& lost = log_.lost()) co_return fail(*lost);
  Result<void> whole = co_await confirm_loss(clock_, log_.version().lease / 16, std::move(search));
  if (!whole && is_journal_lost(whole.error())) log_.note_lost(whole.error());
  co_return whole;
}

// --- The log ---

Task<Result<void>> StoredAudit::audit_tail(bool reads_newest) {
  const Passed now{clock_.since_boot(), log_.objects().breaks()};
  const LossSearch search = [this, reads_newest] { return search_log(reads_newest); };
  CO_TRY(co_await judge(search));
  if (!passed_ || passed_->at <= now.at) passed_ = now;
  was_slow_ = clock_.since_boot() - now.at >= log_.version().lease;
  co_return ok();
}

// Sends all requests at once. Further requests follow only if something seems to be missing.
Task<Result<std::string>> StoredAudit::search_log(bool reads_newest) {
  const std::vector<ObjectRange> known = log_.unpacked_objects();
  std::vector<ObjectHead> in_parts;
  for (auto at = log_.tail().upper_bound(log_.packed().position.txid); at != log_.tail().end();
       ++at)
    if (const std::optional<ObjectHead>& head = at->second.head) in_parts.push_back(*head);
  const auto count = std::min<std::ptrdiff_t>(reads_newest ? 2 : 0, std::ssize(known));
  auto asks_version = search_version();
  auto asks_segments = lists_known_segments();
  auto asks_tail = unlisted_objects(known);
  auto asks_parts = log_.objects().find_missing_part(std::move(in_parts));
  auto asks_newest = replaced_object(std::vector(known.end() - count, known.end()));

  CO_ASSIGN_OR_RETURN(const std::string version, co_await std::move(asks_version));
  if (!version.empty()) co_return version;
  CO_ASSIGN_OR_RETURN(const bool has_segments, co_await std::move(asks_segments));
  CO_ASSIGN_OR_RETURN(const std::vector<TxId> unlisted, co_await std::move(asks_tail));
  CO_ASSIGN_OR_RETURN(const std::string part, co_await std::move(asks_parts));
  CO_ASSIGN_OR_RETURN(const TxId replaced, co_await std::move(asks_newest));
  if (has_segments && unlisted.empty() && part.empty() && replaced.value == 0)
    co_return std::string();

  // Another process may have packed, trimmed or purged what is missing. So list the segments after
  // the tail, as when finding the end of the log (S19).
  const Result<void> listed = co_await log_.list_segments();
  // The loss of the oldest segment looks like a purge here. Only the images tell the difference.
  if (!has_segments) {
    parts_are_due_ = true;
    segments_went_.raise();
  }
  if (!listed && listed.error().code() == ErrorCode::kDamaged) co_return listed.error().text();
  CO_TRY(listed);
  CO_TRY(log_.check_listed_segments());
  for (const TxId first : unlisted) {
    if (first <= log_.packed().position.txid) continue;
    CO_ASSIGN_OR_RETURN(const auto bytes, co_await log_.objects().get(tail_object(first)));
    if (!bytes) co_return log_.objects().where(tail_object(first)) + " is missing";
  }
  if (replaced > log_.packed().position.txid)
    co_return log_.objects().where(tail_object(replaced)) + " is of another history now";
  co_return part;
}

Task<Result<std::string>> StoredAudit::search_version() {
  CO_ASSIGN_OR_RETURN(const auto bytes, co_await log_.objects().get(kVersionObject));
  const std::string where = log_.objects().where(kVersionObject);
  if (!bytes) co_return where + " is missing";
  const Result<StoredVersion> found = decode_stored_version(*bytes, where);
  if (!found) co_return found.error().text();
  if (found->store_id != log_.version().store_id) co_return where + " is of another journal now";
  co_return std::string();
}

Task<Result<bool>> StoredAudit::lists_known_segments() {
  StoreNames known;
  for (const auto& [first, segment] : log_.packed_segments())
    known.push_back(finalized_name(first, segment.last));
  if (known.empty()) co_return true;
  CO_ASSIGN_OR_RETURN(const StoreNames listed, co_await log_.objects().list(kSegmentsFolder));
  co_return std::ranges::includes(listed, known);
}

Task<Result<std::vector<TxId>>> StoredAudit::unlisted_objects(std::vector<ObjectRange> known) {
  std::vector<TxId> unlisted;
  if (known.size() > kAuditedObjectsMax) unlisted.push_back(known.back().first);
  if (known.empty() || !unlisted.empty()) co_return unlisted;
  const std::string after = stored_number(known.front().first.previous().value);
  CO_ASSIGN_OR_RETURN(const StoreNames listed, co_await log_.objects().list(kTailFolder, after));
  for (const ObjectRange& object : known)
    if (!std::ranges::binary_search(listed, stored_number(object.first.value)))
      unlisted.push_back(object.first);
  co_return unlisted;
}

// Returns the first txid of the last object in `known` whose frames have changed. 0: none has.
Task<Result<TxId>> StoredAudit::replaced_object(std::vector<ObjectRange> known) {
  std::vector<Task<Result<std::optional<StoreBytes>>>> reads;
  reads.reserve(known.size());
  for (const ObjectRange& object : known)
    reads.push_back(log_.objects().get(tail_object(object.first)));
  TxId replaced;
  for (std::size_t i = 0; i < known.size(); ++i) {
    CO_ASSIGN_OR_RETURN(const auto bytes, co_await std::move(reads[i]));
    if (!bytes) continue;  // unlisted_objects() reports a missing object
    LogPosition found;
    if (is_object_head(*bytes)) {
      found = decode_object_head(*bytes, "").value_or(ObjectHead()).last.position;
    } else {
      const Result<TailObject> object = co_await log_.decode_object(known[i].first, *bytes);
      if (object) found = object->last;
    }
    if (found != known[i].last) replaced = known[i].first;
  }
  co_return replaced;
}

// --- Segments and images ---

Task<Result<void>> StoredAudit::audit_parts() {
  parts_are_due_ = false;
  const LossSearch search = [this] { return search_parts(); };
  Result<void> whole = co_await judge(search);
  parts_problem_ = whole ? "" : whole.error().within("looking for images and segments").text();
  co_return whole;
}

// One complete image is enough, if the log after that image is complete too.
Task<Result<std::string>> StoredAudit::search_parts() {
  const TxId start = log_.start().position.txid;
  StoredObjects& objects = log_.objects();
  CO_ASSIGN_OR_RETURN(const StoreNames names,
                      co_await objects.list(kStoredImagesFolder, "", log_.listing_time_max()));
  std::vector<TxId> images(start.value == 0 ? 1 : 0);  // a log that starts at 0 needs no image
  for (const std::string& name : names)
    if (const std::optional<TxId> txid = parse_image_name(name); txid && *txid >= start)
      images.push_back(*txid);
  std::string first_finding;
  for (auto image = images.rbegin(); image != images.rend(); ++image) {
    CO_ASSIGN_OR_RETURN(const std::string finding, co_await search_parts_from(*image));
    if (finding.empty()) co_return finding;
    if (first_finding.empty()) first_finding = finding;
  }
  if (!first_finding.empty()) co_return first_finding;
  co_return fmt::format("the log of {} begins after txid {}, and no image is there or later",
                        log_.address(), start.value);
}

Task<Result<std::string>> StoredAudit::search_parts_from(TxId image) {
  std::vector<ObjectHead> heads;
  if (image.value > 0) {
    Result<ObjectHead> head = image_.value_or(ObjectHead());
    if (head->last.position.txid != image)
      head = co_await log_.objects().get_head(image_object(image));
    if (!head && is_lost_object(head.error())) co_return head.error().text();
    CO_TRY(head);
    image_ = heads.emplace_back(*head);
  }
  std::vector<std::pair<TxId, TxId>> needed;
  for (const auto& [first, segment] : log_.packed_segments())
    if (segment.last > image) needed.emplace_back(first, segment.last);
  for (const std::pair<TxId, TxId>& segment : needed) {
    const Result<ObjectHead> head = co_await log_.segment_head(segment.first, segment.second);
    if (!head && is_lost_object(head.error())) co_return head.error().text();
    CO_TRY(head);
    heads.push_back(*head);
  }
  co_return co_await log_.objects().find_missing_part(std::move(heads));
}

}  // namespace varve
