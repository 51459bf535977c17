#include "library/state/submit/idempotency_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/result.h"
#include "fsimage/own_sections.h"

namespace varve {
namespace {

// What a key takes beside its record: its place in the tree, its cell and its age.
constexpr std::uint64_t kBytesBesideRecord = 80;
constexpr std::uint64_t kKeyLifetimeUs = std::chrono::microseconds(kKeyLifetime).count();
constexpr std::uint64_t kKeyAgeingUs = std::chrono::microseconds(kKeyAgeingInterval).count();
// A longer gap between two frames is a pause of the leader, or a step of its clock.
constexpr std::uint64_t kServedGapUsMax = kKeyAgeingUs * 3 / 2;

Result<Uuid> key_in_answer(Bytes record) {
  return head_of_answer(record).transform([](const AnswerHead& head) { return head.client; });
}

bool lapses_at(std::uint64_t key_us, std::uint64_t wall_us) {
  return key_us + kKeyLifetimeUs < wall_us;
}

}  // namespace

void IdempotencyKeys::put(Bytes record) {
  const Uuid key = load_as<AnswerHead>(record).client;
  CHECK(!current_.contains(key), key.low);
  // A leader that had forgotten the lapsed key has taken the key as new.
  if (!lapsed_.empty()) lapsed_.erase(key);
  current_.put(key, record);
  count_in(record);
}

void IdempotencyKeys::count_in(Bytes record) {
  const auto head = load_as<AnswerHead>(record);
  pass_transaction(head.number);
  by_age_.push_back({head.txid, head.number, served_us_, bytes_ever_, head.client});
  bytes_ever_ += record.size() + kBytesBesideRecord;
}

void IdempotencyKeys::pass_transaction(std::uint64_t wall_us) {
  if (wall_us > last_wall_us_) served_us_ += std::min(wall_us - last_wall_us_, kServedGapUsMax);
  last_wall_us_ = wall_us;
}

void IdempotencyKeys::pass_record(std::uint64_t wall_us, Epoch epoch) {
  // Nobody serves between two terms, and their leaders have different clocks.
  if (std::exchange(last_epoch_, epoch) != epoch) last_wall_us_ = wall_us;
  pass_transaction(wall_us);
}

bool IdempotencyKeys::needs_record(std::uint64_t wall_us) const {
  if (by_age_.empty() || has_served(by_age_.back())) return false;
  return wall_us < last_wall_us_ || wall_us - last_wall_us_ >= kKeyAgeingUs;
}

bool IdempotencyKeys::has_served(const Age& age) const {
  return served_us_ - age.served_us > kKeyLifetimeUs;
}

bool IdempotencyKeys::lapse_one(std::uint64_t wall_us) {
  if (lapsed_count_ == by_age_.size() || !lapses_at(by_age_[lapsed_count_].wall_us, wall_us))
    return false;
  const Age& oldest = by_age_[lapsed_count_++];
  const std::optional<Bytes> record = current_.find(oldest.key);
  CHECK(record.has_value(), oldest.txid);
  lapsed_.put(oldest.key, *record);
  current_.erase(oldest.key);
  return true;
}

std::optional<TxId> IdempotencyKeys::forget_one() {
  if (lapsed_count_ == 0 || !has_served(by_age_.front())) return std::nullopt;
  const Age oldest = by_age_.front();
  by_age_.pop_front();
  --lapsed_count_;
  // The record may be gone, or be that of a later use of the key: see put().
  if (const std::optional<Bytes> record = lapsed_.find(oldest.key);
      record && load_as<AnswerHead>(*record).txid == oldest.txid)
    lapsed_.erase(oldest.key);
  return TxId{oldest.txid};
}

bool IdempotencyKeys::can_forget_oldest(std::uint64_t wall_us) const {
  return !by_age_.empty() && has_served(by_age_.front()) &&
         (lapsed_count_ > 0 || lapses_at(by_age_.front().wall_us, wall_us));
}

std::uint64_t IdempotencyKeys::bytes_from(const Ages::const_iterator& first) const {
  return first == by_age_.end() ? 0 : bytes_ever_ - first->bytes_before;
}

std::uint64_t IdempotencyKeys::needed_bytes(std::uint64_t wall_us) const {
  if (!can_forget_oldest(wall_us)) return bytes_from(by_age_.begin());
  return bytes_from(
      std::ranges::partition_point(by_age_, [this](const Age& age) { return has_served(age); }));
}

std::optional<std::string> IdempotencyKeys::warning(std::uint64_t wall_us) const {
  const std::uint64_t percent = 100 * needed_bytes(wall_us) / kKeyTableBytesMax;
  if (percent < 75) return std::nullopt;
  return fmt::format(
      "the table of idempotency keys is {} % full, and a full table refuses each new key: let the "
      "busiest HTTP clients number their writes",
      std::min<std::uint64_t>(percent, 100));
}

// 0.9.0 takes the first section of this name, and leaves all sections of this name out of its
// digest. So the lapsed keys have the same name, and never come first.
void IdempotencyKeys::save(const Frozen& frozen, ImageSink& sink) {
  if (frozen.current.empty() && frozen.lapsed.empty()) return;
  const auto add = [&sink](const FrozenMap<Uuid, Bytes>& answers, bool is_required) {
    sink.add_section({.name = std::string(kKeysSection),
                      .required = is_required,
                      .compress = true,
                      .check = MapLoader<Uuid>::check(key_in_answer)},
                     parts_of(answers));
  };
  add(frozen.current, true);
  if (!frozen.lapsed.empty()) add(frozen.lapsed, false);
}

void IdempotencyKeys::load(ImageSource& source) {
  reset();
  const auto& sections = source.sections();
  auto next = sections.begin();
  for (MapLoader<Uuid>* loader : {&current_loader_, &lapsed_loader_}) {
    next = std::ranges::find_if(next, sections.end(), [](const ImageSource::Section& one) {
      return one.info.name == kKeysSection;
    });
    if (next == sections.end()) return;
    loader->consume(source, *next++, key_in_answer);
  }
}

// An image has no times of service. The gaps between its keys stand in for the gaps between frames.
void IdempotencyKeys::count_all_in(const PersistentMap<Uuid, Bytes>& answers) {
  std::vector<std::pair<std::uint64_t, Bytes>> records;
  records.reserve(answers.size());
  for (const auto& [key, record] : answers)
    records.emplace_back(load_as<AnswerHead>(record).txid, record);
  std::ranges::sort(records, {}, [](const auto& one) { return one.first; });
  for (const auto& [txid, record] : records) count_in(record);
}

Result<void> IdempotencyKeys::finish_load() {
  TRY(current_loader_.finish(current_));
  TRY(lapsed_loader_.finish(lapsed_));
  count_all_in(lapsed_);
  lapsed_count_ = by_age_.size();
  count_all_in(current_);
  return ok();
}

void IdempotencyKeys::reset() {
  current_.clear();
  lapsed_.clear();
  current_loader_ = {};
  lapsed_loader_ = {};
  by_age_.clear();
  lapsed_count_ = 0;
  bytes_ever_ = served_us_ = last_wall_us_ = 0;
  last_epoch_ = {};
}

}  // namespace varve
