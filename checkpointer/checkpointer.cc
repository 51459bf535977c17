#include "checkpointer/checkpointer.h"

#include <fmt/format.h>
#include <kj/debug.h>

#include <algorithm>

#include "base/check.h"
#include "base/confidential.h"
#include "base/counted.h"
#include "base/result.h"
#include "base/tasks.h"
#include "checkpointer/checkpoint_pace.h"
#include "journal/background_work.h"

namespace varve {
namespace {

// How often the time since the last checkpoint, and the end of a back-off, are looked at.
constexpr std::chrono::nanoseconds kWatchPeriod = std::chrono::seconds(1);
// A disk may be full for a moment, while an image fails. That must not cost the older images.
constexpr unsigned kFullLooksMin = 3;
// One that takes longer counts as failing. A standby alone may take half of this.
constexpr std::chrono::hours kCheckpointOverdue{2};
// A node purges when it has fetched the image, which takes about as long as making it.
constexpr std::chrono::seconds kRoomPatienceMin{5};
constexpr std::chrono::milliseconds kRoomLookInterval{250};

double seconds(std::chrono::nanoseconds time) {
  return std::chrono::duration<double>(time).count();
}

CheckpointPolicy policy_for(const Journal& journal, CheckpointPolicy policy) {
  const std::uint64_t bytes_max = journal.checkpoint_bytes_max();
  if (bytes_max == 0) return policy;
  if (policy.log_bytes == 0 || policy.log_bytes > bytes_max) policy.log_bytes = bytes_max;
  policy.extra_transactions = 0;
  return policy;
}

CheckpointPolicy when_full(CheckpointPolicy policy) {
  policy.images_kept = 1;
  policy.extra_transactions = 0;
  return policy;
}

}  // namespace

bool checkpoints_by_itself(const CheckpointPolicy& policy, const Journal* journal) {
  return policy.transactions != 0 || policy.log_bytes != 0 || policy.interval.count() != 0 ||
         (journal != nullptr && journal->checkpoint_bytes_max() != 0);
}

Checkpointer::Checkpointer(Seams seams, HostImages& images, Journal& journal,
                           CheckpointPolicy policy, std::size_t chunk_bytes,
                           std::function<kj::Promise<Result<FrozenState>>()> freeze,
                           std::function<TxId()> changed_at,
                           std::function<kj::Promise<Result<SavedImage>>()> elsewhere)
    : seams_(seams),
      images_(images),
      journal_(journal),
      policy_(policy_for(journal, policy)),
      policy_when_full_(when_full(policy)),
      chunk_bytes_(chunk_bytes),
      freeze_(std::move(freeze)),
      changed_at_(std::move(changed_at)),
      elsewhere_(std::move(elsewhere)),
      last_success_(seams.clock.now()) {
  watch_ = watch_time().eagerlyEvaluate(&task_failed);
}

void Checkpointer::wait_for_backups(kj::Own<PurgeGate> gate) {
  CHECK(gate_.get() == nullptr);
  gate_ = kj::mv(gate);
  resuming_.add(resume_delayed_purges());
}

void Checkpointer::start_from(TxId image, SinceCheckpoint since) {
  const ImageInfo newest = images_.newest();
  image_bytes_ = std::max(newest.bytes, newest.raw_bytes);
  status_.last_txid = image;
  status_.since = since;
  last_success_ = seams_.clock.now() - since.time;
  begin();
}

void Checkpointer::applied(std::uint64_t transactions, std::uint64_t bytes) {
  status_.since.transactions += transactions;
  status_.since.log_bytes += bytes;
  applied_bytes_ += bytes;
  begin();
}

bool Checkpointer::is_due() {
  if (stopped_ || running_ != nullptr || waiting_ > 0) return false;
  const auto now = seams_.clock.now();
  status_.since.time = now - last_success_;
  return now >= not_before_ && checkpoint_is_due(policy_, status_.since, image_bytes_);
}

// Checkpoint marks and new terms add to the log, and leave the state as it is.
bool Checkpointer::seems_saved() const {
  return failures_in_a_row_ == 0 && changed_at_() <= status_.last_txid;
}

void Checkpointer::begin() {
  if (!is_due() || seems_saved()) return;
  auto joined = run();  // nobody waits for it: run() keeps it going by itself
}

// A purge removes only whole segments, and never the one in progress.
TxId Checkpointer::end_of_finished_segments() const {
  const std::vector<SegmentInfo> segments = journal_.segments();
  if (segments.empty()) return {};
  return segments.back().name.last.value_or(segments.back().name.first.previous());
}

// A full journal refuses transactions, so the policy's counts would never be reached (R97).
void Checkpointer::free_full_log() {
  if (!checkpoints_by_itself(policy_, &journal_)) return;
  const bool is_idle = running_ == nullptr && waiting_ == 0;
  const bool is_full = journal_.is_full();
  full_looks_ = is_full && is_idle ? std::min(full_looks_ + 1, kFullLooksMin) : 0;
  if (!is_idle || is_backing_off()) return;
  // The status shows the failure until a checkpoint succeeds, and the policy may wait for an hour.
  if (must_retry_ && !is_full) {
    auto joined = run();
  }
  if (full_looks_ < kFullLooksMin) return;
  if (end_of_finished_segments() <= std::max(journal_.start().txid, tried_segments_end_)) return;
  // A store's writer finishes a segment at each refusal, so a new segment alone is no progress.
  if (changed_at_() <= tried_change_) return;
  seams_.log(LogLevel::kWarning, "the journal is full, so a checkpoint frees its log");
  auto joined = run(Purpose::kForRoom);
}

// The last checkpoint may be a mark of an earlier term, whose image was never made.
Task<void> Checkpointer::watch_time() {
  while (!stopped_) {
    co_await seams_.clock.after(kWatchPeriod);
    free_full_log();
    begin();
    if (!is_due()) continue;
    const Result<TxId> newest = co_await images_.find_newest();
    if (!is_due() || !seems_saved()) continue;
    if (newest.value_or(TxId()) >= changed_at_()) {
      status_.since = {};
    } else {
      auto joined = run();
    }
  }
}

kj::Promise<Result<TxId>> Checkpointer::run(Purpose purpose) {
  if (running_ == nullptr) {
    status_.running = true;
    running_ = checkpoint(purpose)
                   .then([this](Result<TxId>&& result) {
                     status_.running = false;
                     return std::make_shared<Result<TxId>>(std::move(result));
                   })
                   .fork();
    auto& running = KJ_ASSERT_NONNULL(running_);
    // When it is over the next one may begin; not before this fork has told everybody.
    cleared_ =
        running.addBranch().then([this](auto&&) { running_ = nullptr; }).eagerlyEvaluate(nullptr);
  }
  return KJ_ASSERT_NONNULL(running_).addBranch().then(
      [](std::shared_ptr<Result<TxId>>&& result) { return *result; });
}

Task<Result<TxId>> Checkpointer::run_next() {
  {
    const Counted waits(waiting_);
    while (running_ != nullptr) {
      [[maybe_unused]] const Result<TxId> before = co_await run();
      co_await seams_.clock.after(std::chrono::milliseconds(1));  // until it has told everybody
    }
  }
  if (stopped_) co_return fail(ErrorCode::kClosed, "checkpoint: the engine is closing");
  co_return co_await run(Purpose::kDelivered);
}

Task<Result<TxId>> Checkpointer::checkpoint(Purpose purpose) {
  const auto began = began_ = seams_.clock.now();
  just_made_ = TxId();
  if (resumed_.taken()) co_await resumed_.take();
  if (gate_.get() != nullptr && journal_.is_full()) co_await let_backups_copy_full_log();
  bool makes_room = journal_.is_full();
  if (makes_room && purpose == Purpose::kRoutine) makes_room = co_await images_.is_short_of_space();
  const TxId segments_end = end_of_finished_segments();
  const TxId change = changed_at_();
  if (makes_room) {
    co_await note_images_elsewhere();
    co_await images_.make_room(kAllRoom);
    co_await purge(policy_when_full_);
    co_await journal_.lend_reserve();
  }
  auto result = co_await save_and_purge();
  record(result, began);
  must_retry_ = !result && (must_retry_ || purpose == Purpose::kForRoom);
  const bool lacks_space = !result && result.error().code() == ErrorCode::kNoSpace;
  // A second attempt with the same log would free nothing more, or would fill the disk again.
  if (makes_room && (result || lacks_space)) {
    tried_segments_end_ = segments_end;
    tried_change_ = change;
  }
  // The extra log may occupy the space of the image.
  if (lacks_space) co_await purge(policy_);
  if (!result || (!makes_room && purpose != Purpose::kDelivered)) co_return result;
  const Result<void> delivered = co_await images_.deliver(*result);
  if (makes_room)
    co_await keep_only(*result);
  else if (delivered)
    co_await purge(policy_);  // a node keeps its log until it has the image
  if (!delivered && purpose == Purpose::kDelivered) co_return fail(delivered.error());
  co_return result;
}

// The first purge may free a segment's space, so a journal that is no longer full proves nothing.
Task<void> Checkpointer::keep_only(TxId image) {
  const auto until = seams_.clock.now() + kRoomPatienceMin + 3 * status_.last_duration;
  bool has_older = true;
  while ((has_older || journal_.is_full()) && !stopped_ && seams_.clock.now() < until) {
    co_await images_.make_room(kAllRoom);
    const Result<std::vector<ImageInfo>> held = co_await images_.held_elsewhere();
    has_older = !held || (!held->empty() && held->back().txid < image);
    co_await purge(policy_when_full_);
    co_await seams_.clock.after(kRoomLookInterval);
  }
}

Task<Result<SavedImage>> Checkpointer::make_image() {
  if (elsewhere_) {
    frozen_at_ = status_.since;
    auto made = co_await elsewhere_();
    if (made) {
      delegating_.clear();
      co_await note_images_elsewhere();
      co_return kj::mv(made);
    }
    if (made.error().code() != ErrorCode::kNotFound && delegating_.note(made.error()))
      seams_.log(LogLevel::kWarning,
                 fmt::format("checkpoint: {}; it is made here", made.error().text()));
  }
  co_return co_await save();
}

Pace Checkpointer::pace() const {
  return checkpoint_pace(seams_.clock, [this] { return applied_bytes_; });
}

Task<Result<SavedImage>> Checkpointer::save() {
  auto frozen_state = co_await freeze_();
  if (!frozen_state) co_return fail(frozen_state.error().within("checkpoint"));
  FrozenState frozen = std::move(*frozen_state);
  frozen_at_ = status_.since;  // what is applied from now on counts for the next one
  const TxId txid = frozen.point.position.txid;
  if (txid.value == 0)
    co_return fail(ErrorCode::kInvalidArgument,
                   "checkpoint: nothing was ever applied; there is nothing to save");
  SaveOptions options{.chunk_bytes = chunk_bytes_, .pace = pace()};
  auto saved =
      co_await images_.save(std::move(frozen.point), std::move(frozen.declare), std::move(options));
  if (!saved)
    co_return fail(
        confidential(saved.error()).within(fmt::format("checkpoint at txid {}", txid.value)));
  co_return kj::mv(saved);
}

Task<Result<TxId>> Checkpointer::save_and_purge() {
  CO_ASSIGN_OR_RETURN(const SavedImage saved, co_await make_image());
  const TxId txid = saved.txid;
  status_.last_bytes = saved.bytes;
  image_bytes_ = std::max(saved.bytes, saved.raw_bytes);  // the work does not shrink with the file
  status_.last_txid = just_made_ = txid;
  co_await purge(policy_);
  co_return txid;
}

Task<void> Checkpointer::purge(const CheckpointPolicy& policy) {
  if (delayed_) delayed_->policy = policy;
  const Result<void> purged = co_await try_to_purge(policy);
  if (purged)
    purging_.clear();
  else if (purging_.note(purged.error()))
    seams_.log(LogLevel::kWarning, purged.error().text());
}

Task<Result<void>> Checkpointer::try_to_purge(CheckpointPolicy policy) {
  const Result<void> retained = co_await images_.retain(policy.images_kept);
  if (!retained) co_return fail(retained.error().within("removing old images"));
  const bool is_short = co_await images_.is_short_of_space();
  if (is_short || journal_.is_full()) policy.extra_transactions = 0;
  const std::set<TxId> kept = newest_images(policy.images_kept);
  // Until there are as many images as wanted, the log is the second copy, if the disk has room.
  if (kept.empty() || (kept.size() < policy.images_kept && !is_short)) co_return ok();
  const TxId due = purge_limit(policy, *kept.begin(), journal_.segments());
  const TxId limit = co_await limit_for_backups(policy, due);
  if (limit.value == 0) co_return ok();
  // The log gives way to a single image only if that image was read in this checkpoint (R97).
  const TxId start = journal_.start().txid;
  if (kept.size() == 1 && *kept.begin() != just_made_ && limit > start) {
    const Result<bool> read = co_await images_.probe(std::max(start, TxId{1}), UINT64_MAX, nullptr);
    if (!read)
      co_return fail(confidential(read.error()).within("the log below the only image is kept"));
  }
  auto purged = co_await journal_.purge(limit);
  if (!purged) co_return fail(purged.error().within("purging the log that the images cover"));
  co_return ok();
}

Task<TxId> Checkpointer::limit_for_backups(CheckpointPolicy policy, TxId due) {
  if (gate_.get() == nullptr || due == TxId()) co_return due;
  const TxId allowed = co_await gate_->limit(due, journal_.is_full());
  delayed_.reset();
  if (gate_->has_laggard()) delayed_ = DelayedPurge{policy, due, allowed};
  co_return allowed;
}

// The round comes before the checkpoint, which would otherwise give up the older images and free
// nothing (R132).
Task<void> Checkpointer::let_backups_copy_full_log() {
  const TxId needed = std::min(end_of_finished_segments(), changed_at_());
  while (!stopped_ && journal_.is_full()) {
    const TxId allowed = co_await gate_->limit(needed, true);
    if (allowed == needed) break;
    co_await seams_.clock.after(kRoomLookInterval);
  }
  // The gate's problem must end when its backup catches up, also if no purge follows.
  if (gate_->has_laggard() && !delayed_) delayed_ = DelayedPurge{policy_, needed, needed};
}

// No checkpoint waits for a backup while the journal has room. Only its purge does (R131).
Task<void> Checkpointer::resume_delayed_purges() {
  while (true) {
    co_await seams_.clock.after(delayed_ ? gate_->pause() : kWatchPeriod);
    // A checkpoint that runs will purge by itself.
    if (!delayed_ || status_.running || resumed_.taken()) continue;
    const Turns::Turn turn = resumed_.take_now();
    const DelayedPurge before = *delayed_;
    const TxId allowed = co_await limit_for_backups(before.policy, before.due);
    if (allowed > before.allowed) co_await purge(before.policy);
  }
}

// A node lists only its two newest images. The older ones still count, because their makers keep as
// many as the policy says.
Task<void> Checkpointer::note_images_elsewhere() {
  const Result<std::vector<ImageInfo>> held = co_await images_.held_elsewhere();
  if (!held || held->empty()) co_return;
  std::erase_if(images_elsewhere_, [&](TxId txid) { return txid >= held->back().txid; });
  for (const ImageInfo& image : *held) images_elsewhere_.insert(image.txid);
  while (images_elsewhere_.size() > policy_.images_kept)
    images_elsewhere_.erase(images_elsewhere_.begin());
}

std::set<TxId> Checkpointer::newest_images(std::size_t count) const {
  std::set<TxId> all = images_elsewhere_;
  for (const ImageInfo& image : images_.images())
    if (image.is_sound()) all.insert(image.txid);
  while (all.size() > count) all.erase(all.begin());
  return all;
}

void Checkpointer::record(const Result<TxId>& result, std::chrono::nanoseconds began) {
  const auto now = seams_.clock.now();
  if (!result) {
    ++status_.failed;
    ++failures_in_a_row_;
    status_.last_error = result.error().text();
    not_before_ = now + retry_delay(policy_, failures_in_a_row_);
    if (saving_.note(result.error()))
      seams_.log(LogLevel::kError, saving_.text() + "; trying again, and the log continues");
    return;
  }
  ++status_.succeeded;
  failures_in_a_row_ = 0;
  status_.last_error.clear();
  saving_.clear();
  status_.last_duration = now - began;
  last_success_ = began;
  status_.since.transactions -= std::min(status_.since.transactions, frozen_at_.transactions);
  status_.since.log_bytes -= std::min(status_.since.log_bytes, frozen_at_.log_bytes);
  seams_.log(LogLevel::kInfo,
             fmt::format("checkpoint: image of txid {} written, {} bytes in {:.3f} s",
                         result->value, status_.last_bytes, seconds(status_.last_duration)));
}

kj::Promise<void> Checkpointer::stop() {
  stopped_ = true;
  watch_ = nullptr;
  resuming_.clear();
  if (running_ == nullptr) return kj::READY_NOW;
  return KJ_ASSERT_NONNULL(running_).addBranch().ignoreResult();
}

BackgroundWork Checkpointer::background() const {
  const bool is_overdue = status_.running && seams_.clock.now() - began_ > kCheckpointOverdue;
  return work_of(BackgroundWork::Kind::kCheckpoint, checkpoints_by_itself(policy_, &journal_),
                 status_.succeeded > 0,
                 {saving_.text(), images_.unsent(), purging_.text(),
                  is_overdue ? "a checkpoint has been running for more than two hours" : ""});
}

CheckpointerStatus Checkpointer::status() const {
  CheckpointerStatus status = status_;
  status.since.time = seams_.clock.now() - last_success_;
  return status;
}

}  // namespace varve
