#include "editlog/segment/segment_preparer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "editlog/format/frame.h"
#include "editlog/format/segment_names.h"

namespace varve {
namespace {

// A log gets more than one file when it has taken this part of a segment since it was opened. So a
// node with many idle journals does not pay for them.
constexpr std::uint64_t kInUseDivisor = 16;
// A second or later file must leave room for this many more. Images need the disk too.
constexpr std::uint64_t kSpareFiles = 16;
// The file for the next roll grows at least this many times as fast as the log.
constexpr std::uint64_t kLead = 4;
// An idle log takes this many steps at once. Large writes fill a file sooner.
constexpr std::uint64_t kIdleSteps = 8;
constexpr std::chrono::milliseconds kFullDiskPause{200};

std::string prepared_name(std::size_t number) {
  return number == 0 ? std::string(kPreparedFile)
                     : fmt::format("edits_prepared_{}{}", number + 1, kTemporarySuffix);
}

}  // namespace

SegmentPreparer::SegmentPreparer(Seams seams, Directory& directory, BackgroundPace& pace,
                                 SegmentPreparerOptions options)
    : seams_(seams),
      directory_(directory),
      pace_(pace),
      options_(options),
      reserve_(directory, options.reserve_bytes),
      purged_(directory, seams.clock),
      tables_(seams.random, options.namespace_id, options.file_bytes) {}

// --- In the background ---

void SegmentPreparer::prepare_ahead() {
  lent_ = false;
  if (working_ || (!wants_more() && purged_.empty())) return;
  working_ = true;
  ahead_ = work_ahead().fork();
}

void SegmentPreparer::after_append() {
  const bool grows = stock_wanted_ < options_.stock &&
                     pace_.appended_bytes() >= options_.file_bytes / kInUseDivisor;
  if (grows) stock_wanted_ = options_.stock;
  if (grows || lent_ || !purged_.empty()) prepare_ahead();
}

void SegmentPreparer::stop() {
  ahead_.reset();
  working_ = false;
}

Task<Result<bool>> SegmentPreparer::reuse(SegmentName segment, std::uint64_t file_bytes,
                                          std::shared_ptr<OldSectors> table) {
  if (!reuses_files()) co_return false;
  const bool fits = file_bytes <= options_.file_bytes && 2 * file_bytes >= options_.file_bytes;
  if (!fits || !wants_more() || purged_.full()) co_return false;
  if (!co_await has_much_room()) co_return false;
  CO_TRY(co_await purged_.keep(segment, std::move(table)));
  // No work is under way or to come that would use the file, or remove it.
  if (!working_ && !lent_) co_await purged_.remove_one([] { return false; });
  co_return true;
}

void SegmentPreparer::look_for_room() {
  if (lent_ || pace_.now() < next_attempt_) return;
  next_attempt_ = pace_.now() + kFullDiskPause;
  prepare_ahead();
}

Task<void> SegmentPreparer::lend_reserve() {
  if (!is_full_ || options_.reserve_bytes == 0 || std::exchange(reserve_is_lent_, true)) co_return;
  const Result<bool> freed = co_await reserve_.use_up();
  if (freed && !*freed) co_return;
  seams_.log(LogLevel::kWarning,
             freed ? fmt::format("{}: the disk is full, so an image may use the reserve",
                                 directory_.path())
                   : freed.error().within("using the reserve up").text());
}

Task<bool> SegmentPreparer::has_much_room(std::uint64_t more_bytes) {
  const Result<std::uint64_t> found = co_await directory_.free_bytes();
  const std::uint64_t free = found.value_or(0);
  const std::uint64_t needed = reserve_.missing() + kSpareFiles * options_.file_bytes;
  co_return free >= needed && (free - needed) >= more_bytes;
}

// A busy log does not even begin a spare file. It keeps purged files meanwhile, if it has room.
Task<void> SegmentPreparer::put_off_spare_file() {
  if (!co_await has_much_room()) co_await purged_.remove_all();
  const std::function<bool()> may_wait = [this] { return !lent_ && urgency(0) == Urgency::kSpare; };
  co_await pace_.when_calm(may_wait);
}

Task<void> SegmentPreparer::work_ahead() {
  const std::function<bool()> is_awaited = [this] {
    return least_urgency_ == Urgency::kAwaited || stock_.empty();
  };
  while (!lent_ && (wants_more() || !purged_.empty())) {
    least_urgency_ = Urgency::kSpare;
    if (!wants_more()) {
      co_await purged_.remove_one(is_awaited);
      continue;
    }
    if (urgency(0) == Urgency::kSpare && pace_.is_busy()) {
      co_await put_off_spare_file();
      continue;
    }
    auto made = co_await make_for_stock();
    filling_.clear();
    if (!made) {
      co_await purged_.remove_all();
      break;
    }
    stock_.push_back(kj::mv(*made));
  }
  working_ = false;
}

Task<Result<PreparedSegment>> SegmentPreparer::make_for_stock() {
  filling_ = free_name({});
  const bool needed = stock_.empty();
  Result<void> reserved = ok();
  if (!reserve_is_lent_) reserved = co_await reserve_.establish();
  PreparationOptions file = file_of(filling_, options_.file_bytes);
  file.next_step = [this](std::uint64_t filled) { return next_step(filled); };
  auto made = co_await make(std::move(file), needed ? 0 : kSpareFiles * options_.file_bytes);
  if (made && std::exchange(reserve_is_lent_, false)) reserved = co_await reserve_.establish();
  const bool good = reserved && (made || !needed);
  if (!good && !complained_) {
    const Error& error = reserved ? made.error() : reserved.error();
    seams_.log(LogLevel::kWarning,
               fmt::format("{}: preparing the next segment: {}", directory_.path(), error.text()));
  }
  complained_ = !good;
  co_return made;
}

Task<FillStep> SegmentPreparer::next_step(std::uint64_t filled) {
  const std::function<Urgency()> how_urgent = [this, filled] { return urgency(filled); };
  if (filled == 0)
    step_began_ = pace_.now();
  else
    co_await pace_.rest(step_began_, how_urgent);
  if (how_urgent() >= Urgency::kBehind) co_return FillStep();
  const std::uint64_t steps = pace_.is_idle() ? kIdleSteps : 1;
  co_return FillStep{std::min<std::uint64_t>(steps * pace_.step_bytes(), kBlockBytesMax), true};
}

Urgency SegmentPreparer::urgency(std::uint64_t filled) const {
  if (!stock_.empty()) return least_urgency_;
  const std::uint64_t appended = pace_.appended_bytes();
  // A log that was just opened may need its first file at any moment.
  const bool behind =
      appended == 0 || kLead * (appended - appended_at_take_) > filled + pace_.step_bytes();
  return std::max(least_urgency_, behind ? Urgency::kBehind : Urgency::kGentle);
}

Task<void> SegmentPreparer::finish_work() {
  CHECK(lent_);
  if (!working_) co_return;
  least_urgency_ = Urgency::kAwaited;
  pace_.look_again();
  co_await ahead_->addBranch();
}

// --- On demand ---

Task<Result<SegmentPreparer::Taken>> SegmentPreparer::take(std::vector<std::uint64_t> file_bytes) {
  lent_ = true;
  appended_at_take_ = pace_.appended_bytes();
  Taken taken;
  for (const std::uint64_t bytes : file_bytes) {
    auto one = co_await take_one(taken, bytes);
    if (!one) {
      co_await give_up(kj::mv(taken));
      lent_ = false;
      co_return fail(one.error());
    }
    if (outruns_stock() && one->file_bytes() == options_.file_bytes)
      one->set_next_table(tables_.make());
    taken.push_back(kj::mv(*one));
  }
  co_return taken;
}

Task<Result<PreparedSegment>> SegmentPreparer::take_one(const Taken& before,
                                                        std::uint64_t file_bytes) {
  const bool usual = file_bytes <= options_.file_bytes;
  if (!usual || stock_.empty()) co_await finish_work();
  if (usual && !stock_.empty()) {
    PreparedSegment ready = kj::mv(stock_.back());
    stock_.pop_back();
    pace_.look_again();
    co_return ready;
  }
  while (true) {
    PreparationOptions file = file_of(free_name(before), file_bytes);
    auto made = co_await make(std::move(file));
    if (made || made.error().code() != ErrorCode::kNoSpace) co_return made;
    // This file needs the space of the others.
    if (stock_.empty() && purged_.empty()) co_return made;
    co_await purged_.remove_all();
    co_await give_up(std::exchange(stock_, Taken()));
  }
}

Task<Result<SegmentPreparer::Taken>> SegmentPreparer::take(std::vector<std::uint64_t> file_bytes,
                                                           std::vector<std::uint64_t> least) {
  auto taken = co_await take(std::move(file_bytes));
  if (taken || taken.error().code() != ErrorCode::kNoSpace) co_return taken;
  co_return co_await take_reserved(std::move(least));
}

Task<Result<SegmentPreparer::Taken>> SegmentPreparer::take_small(std::uint64_t file_bytes) {
  CHECK(is_late());
  lent_ = true;
  least_urgency_ = Urgency::kBehind;  // the small file will soon be full
  Taken taken;
  PreparationOptions file = file_of(free_name(taken), file_bytes);
  CO_ASSIGN_OR_RETURN(PreparedSegment small, co_await make(std::move(file)));
  taken.push_back(kj::mv(small));
  co_return taken;
}

Task<Result<SegmentPreparer::Taken>> SegmentPreparer::take_reserved(
    std::vector<std::uint64_t> file_bytes) {
  CHECK(!working_ && stock_.empty());
  Taken taken;
  bool used_up = false;
  while (taken.size() < file_bytes.size()) {
    PreparationOptions file = file_of(free_name(taken), file_bytes[taken.size()]);
    auto prepared = co_await PreparedSegment::prepare(directory_, std::move(file));
    if (prepared) {
      taken.push_back(kj::mv(*prepared));
      continue;
    }
    Error error = prepared.error();
    if (error.code() == ErrorCode::kNoSpace && !used_up) {
      seams_.log(LogLevel::kWarning,
                 fmt::format("{}: using the reserve up: {}", directory_.path(), error.text()));
      used_up = true;
      auto freed = co_await reserve_.use_up();
      if (freed) continue;
      error = freed.error();
    }
    co_await give_up(kj::mv(taken));
    co_return fail(std::move(error));
  }
  lent_ = true;
  co_return taken;
}

// --- Files ---

std::string SegmentPreparer::free_name(const Taken& taken) const {
  for (std::size_t number = 0;; ++number) {
    std::string name = prepared_name(number);
    const auto has_it = [&name](const PreparedSegment& file) { return file.name() == name; };
    if (name != filling_ && std::ranges::none_of(stock_, has_it) &&
        std::ranges::none_of(taken, has_it))
      return name;
  }
}

PreparationOptions SegmentPreparer::file_of(std::string name, std::uint64_t file_bytes) {
  return {.name = std::move(name),
          .namespace_id = options_.namespace_id,
          .salt = seams_.random.next(),
          .file_bytes = file_bytes,
          .direct = options_.direct};
}

// Leaves the reserve and `spare_bytes` free.
Task<Result<PreparedSegment>> SegmentPreparer::make(PreparationOptions file,
                                                    std::uint64_t spare_bytes) {
  // A leftover of that name may hold the missing space.
  auto removed = co_await directory_.remove(file.name);
  if (!removed && removed.error().code() != ErrorCode::kNotFound) co_return fail(removed.error());
  CO_ASSIGN_OR_RETURN(const std::uint64_t free, co_await directory_.free_bytes());
  const std::uint64_t needed = file.file_bytes + reserve_.missing() + spare_bytes;
  const bool is_next = spare_bytes == 0 && file.file_bytes == options_.file_bytes;
  if (is_next) is_full_ = free < needed;
  if (free < needed)
    co_return fail(ErrorCode::kNoSpace,
                   fmt::format("preparing {}/{} of {} bytes: {} bytes must be free with the "
                               "reserve, {} are; free some space",
                               directory_.path(), file.name, file.file_bytes, needed, free));
  if (file.file_bytes >= options_.file_bytes) use_purged_file(file);
  auto made = co_await PreparedSegment::prepare(directory_, std::move(file));
  if (is_next && !made && made.error().code() == ErrorCode::kNoSpace) is_full_ = true;
  co_return made;
}

void SegmentPreparer::use_purged_file(PreparationOptions& file) {
  PurgedFiles::Kept kept = purged_.take();
  file.reused = std::move(kept.name);
  if (!kept.table || kept.table->offset() != file.file_bytes) return;
  file.salt = kept.table->salt();
  file.old_sectors = std::move(kept.table);
}

Task<void> SegmentPreparer::give_up(Taken made) {
  for (PreparedSegment& segment : made) {
    auto removed = co_await directory_.remove(segment.name());
    (void)removed;  // what stays is removed by the next open
  }
}

}  // namespace varve
