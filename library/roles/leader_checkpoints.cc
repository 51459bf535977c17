#include "library/roles/leader_checkpoints.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/result.h"
#include "journal/background_work.h"

namespace varve {

void LeaderCheckpoints::begin(ApplyQueue& applier, const RecoveredState& recovered, bool hot,
                              TxId last_mark) {
  CHECK(applier_ == nullptr);
  applier_ = &applier;
  std::function<kj::Promise<Result<SavedImage>>()> elsewhere;
  if (!config_.is_engine) elsewhere = [this] { return make_elsewhere(); };
  checkpointer_ = kj::heap<Checkpointer>(
      seams_, images_, journal_, config_.checkpoint, config_.image_chunk_bytes,
      [this] { return freeze(); }, [this] { return state_.changed_at(); }, std::move(elsewhere));
  if (config_.purge_gate) checkpointer_->wait_for_backups(config_.purge_gate(seams_, journal_));
  probe_ = kj::heap<ImageProbe>(seams_, images_, journal_, *checkpointer_,
                                recovered.images_passed_over > 0);
  const TxId last = std::max(last_mark, images_.newest().txid);
  count_from(hot ? last : recovered.image);
  if (hot && last > images_.newest().txid) tasks_.add(confirm_mark(last));
  if (state_.wants_image_after() <= last) return;
  // The log has a skip or an upgrade after the last image. Make an image now, so that no later
  // start replays the skipped transaction or the old version. The checkpoint continues in the
  // background without the returned promise. A promise that was kept could outlive the
  // checkpointer.
  auto joined = checkpointer_->run();
}

// Asks a standby to make the image. The error kNotFound makes the Checkpointer write the image on
// the leader instead. This function returns that error while supply_image() runs, that is, while a
// standby is stuck at a transaction and waits for an image (R171). The other standbys could get
// stuck at the same transaction, so none of them is asked.
kj::Promise<Result<SavedImage>> LeaderCheckpoints::make_elsewhere() {
  if (!is_supplying_) return standby_images_.make();
  return Result<SavedImage>(fail(ErrorCode::kNotFound, "a standby waits for this image"));
}

void LeaderCheckpoints::hear(const std::vector<wire::ReplicaInfo>& others) {
  constexpr std::chrono::minutes kVotePause{1};
  if (closing_ || is_supplying_ || checkpointer_.get() == nullptr) return;
  TxId least;
  bool is_vote_wanted = false;
  for (const wire::ReplicaInfo& other : others) {
    if (other.program.needs_image && other.program.failed_at <= state_.confirmed())
      least = std::max(least, other.program.failed_at);
    is_vote_wanted = is_vote_wanted || other.program.needs_vote;
  }
  if (least != TxId() && !checkpointer_->is_backing_off()) return tasks_.add(supply_image(least));
  if (!is_vote_wanted || seams_.clock.now() < next_vote_at_ || checkpointer_->status().running)
    return;
  next_vote_at_ = seams_.clock.now() + kVotePause;
  tasks_.add(marker_(CheckpointMark()).ignoreResult());
}

// Makes an image at or above the txid `least`, for a standby that cannot apply that transaction. A
// standby with another build may fail at every transaction, and ask for one image after another. So
// the function then pauses for as long as the image took, and the leader spends at most half of its
// time on such images.
Task<void> LeaderCheckpoints::supply_image(TxId least) {
  constexpr std::chrono::nanoseconds kPauseMin = std::chrono::milliseconds(200);
  CHECK(!is_supplying_, least.value);
  is_supplying_ = true;
  const std::chrono::nanoseconds began = seams_.clock.now();
  const Result<TxId> newest = co_await images_.find_newest();
  if (newest.value_or(TxId()) < least)
    (void)co_await run_next();  // the checkpointer logs a failure
  co_await seams_.clock.after(std::max(seams_.clock.now() - began, kPauseMin));
  is_supplying_ = false;
}

void LeaderCheckpoints::count_from(TxId image) {
  checkpointer_->start_from(image,
                            state_.growth().since(image, state_.applied(), seams_.clock.wall_us()));
}

// Checks in the background that the image of `mark` exists, because the earlier term may have ended
// before it made that image. begin() has assumed that the image exists. If it is missing, the
// checkpointer counts the log's growth from the newest existing image instead.
Task<void> LeaderCheckpoints::confirm_mark(TxId mark) {
  Result<TxId> newest;
  do {
    co_await seams_.clock.after(std::chrono::seconds(1));
    newest = co_await images_.find_newest();
  } while (!newest);
  const CheckpointerStatus now = checkpointer_->status();
  if (*newest < mark && !now.running && now.succeeded == 0) count_from(*newest);
}

kj::Promise<Result<FrozenState>> LeaderCheckpoints::freeze() {
  if (config_.is_engine) return applier_->freeze();
  return owner_.confirm_state().then(
      [this](Result<void>&& confirmed) -> kj::Promise<Result<FrozenState>> {
        if (!confirmed) return Result<FrozenState>(fail(confirmed.error()));
        return applier_->freeze();
      });
}

void LeaderCheckpoints::on_applied(const FrameHeader& frame) {
  // The checkpointer is null after abandon(), and a record of this leader may still commit then.
  if (checkpointer_.get() != nullptr)
    checkpointer_->applied(frame.transactions, frame.frame_bytes());
  if (frame.frame_kind() == FrameKind::kCheckpointMark && !config_.is_engine)
    owner_.on_mark(applier_->freeze_now(), images_);
}

kj::Promise<Result<TxId>> LeaderCheckpoints::run() {
  if (closing_) return Result<TxId>(fail(ErrorCode::kClosed, "checkpoint: the engine is closing"));
  return checkpointer_->run(Checkpointer::Purpose::kAsked);
}

kj::Promise<Result<TxId>> LeaderCheckpoints::run_next() {
  if (closing_) return run();
  return checkpointer_->run_next();
}

Task<Result<std::string>> LeaderCheckpoints::run_and_describe() {
  const std::vector<SegmentInfo> before = journal_.segments();
  const bool was_full = journal_.is_full();
  CO_ASSIGN_OR_RETURN(const TxId image, co_await run_next());
  const TxId start = journal_.start().txid;
  std::uint64_t freed = 0;
  for (const SegmentInfo& segment : before)
    if (segment.name.last && segment.last <= start) freed += segment.bytes;
  std::string text = fmt::format("the image of txid {} is written", image.value);
  if (freed > 0)
    text += fmt::format("\n{} bytes of the log are freed; it begins at txid {}", freed,
                        start.next().value);
  if (journal_.is_full())
    text += "\nthe disk is still full: free some space";
  else if (was_full)
    text += "\nthe disk has room again";
  co_return text;
}

Task<Result<TxId>> LeaderCheckpoints::see_to_image_of_version() {
  const Result<TxId> newest = co_await images_.find_newest();
  if (newest.value_or(TxId()) < state_.upgraded_at()) co_return co_await run_next();
  CO_TRY(co_await images_.deliver(state_.upgraded_at()));
  co_return TxId{0};
}

// Moves the probe from probe_ into a local variable. While this function waits, a failure of
// apply() may call stop(), which would destroy a probe that is still in probe_.
Task<Result<void>> LeaderCheckpoints::before_stop() {
  kj::Own<ImageProbe> probe = kj::mv(probe_);
  if (probe.get() == nullptr) co_return ok();
  co_return co_await probe->before_stop();
}

kj::Promise<void> LeaderCheckpoints::stop() {
  tasks_.clear();
  probe_ = nullptr;
  if (checkpointer_.get() == nullptr) return kj::READY_NOW;
  return checkpointer_->stop();
}

std::vector<BackgroundWork> all_work(BackgroundWork checkpoints, const LeaderConfig& config,
                                     const Journal* journal) {
  std::vector<BackgroundWork> all;
  all.push_back(std::move(checkpoints));
  all.push_back(config.backup ? config.backup()
                              : BackgroundWork{.kind = BackgroundWork::Kind::kBackup});
  if (auto own = journal == nullptr ? std::nullopt : journal->background())
    all.push_back(*std::move(own));
  if (const auto problems = journal == nullptr ? std::nullopt : journal->store_problems())
    all.push_back(work_of(BackgroundWork::Kind::kStoreCheck, true, journal->is_store_checked(),
                          {fmt::format("{}", fmt::join(*problems, "; "))}));
  return all;
}

std::vector<BackgroundWork> LeaderCheckpoints::background() const {
  if (checkpointer_.get() != nullptr) {
    BackgroundWork work = checkpointer_->background();
    if (const CheckpointerStatus last = checkpointer_->status(); last.succeeded > 0)
      work.age = std::chrono::floor<std::chrono::seconds>(last.since.time);
    work.image_is_lost = probe_.get() != nullptr && !probe_->loss().empty();
    if (work.image_is_lost && work.problem.empty()) work.problem = probe_->loss();
    if (work.image_is_lost) work.state = BackgroundWork::State::kFailing;
    std::vector<BackgroundWork> all = all_work(std::move(work), config_, &journal_);
    // Add the checkpointer's warning about an overdue backup to the backup's entry. If the backup
    // runs in another process, this warning is the only trace of it in the status and the alerts
    // (R131).
    BackgroundWork& backup =
        *std::ranges::find(all, BackgroundWork::Kind::kBackup, &BackgroundWork::kind);
    if (const std::string overdue = checkpointer_->backup_problem(); !overdue.empty()) {
      backup.state = BackgroundWork::State::kFailing;
      backup.problem += (backup.problem.empty() ? "" : "; ") + overdue;
    }
    return all;
  }
  const bool is_on = checkpoints_by_itself(config_.checkpoint, &journal_);
  return all_work(work_of(BackgroundWork::Kind::kCheckpoint, is_on, false, {}), config_, &journal_);
}

void LeaderCheckpoints::report(Status& status) const {
  status.background = background();
  if (checkpointer_.get() == nullptr) return;
  const CheckpointerStatus checkpoint = checkpointer_->status();
  status.checkpoint = {
      checkpoint.running,
      checkpoint.succeeded,
      checkpoint.failed,
      checkpoint.last_error,
      checkpoint.last_txid,
      checkpoint.last_bytes,
      std::chrono::duration_cast<std::chrono::milliseconds>(checkpoint.last_duration),
      checkpoint.since.transactions};
}

}  // namespace varve
