#include "library/replica/backup_thread.h"

#include "base/deadline.h"
#include "base/result.h"
#include "library/replica/options.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kLastRoundMax{5};

}  // namespace

Result<std::unique_ptr<BackupThread>> BackupThread::start(const Options& options) {
  const Result<JournalUrl> target = parse_backup_address(options.backup);
  if (!target) return fail(target.error().within("option backup"));
  auto thread = std::make_unique<BackupThread>();
  BackupPlan& plan = thread->plan_;
  ASSIGN_OR_RETURN(plan.journal, parse_journal_url(options.journal));
  ASSIGN_OR_RETURN(plan.images, image_path(options));
  plan.target = *target;
  plan.interval = options.backup_interval;
  plan.images_kept = options.backup_images_kept.value_or(0);
  plan.history = options.backup_history;

  LoopThread::Options loop{.name = "varve-backup", .seams = {}, .tls = options.tls};
  loop.seams.disk_threads = 2;
  loop.seams.worker_threads = 1;
  loop.seams.longest_spin = std::chrono::nanoseconds(0);
  loop.seams.log = options.log;
  loop.seams.stores = options.stores;
  ASSIGN_OR_RETURN(thread->loop_, LoopThread::start(std::move(loop)));
  return thread;
}

void BackupThread::begin(std::function<bool()> is_active) {
  loop_->post([this, is_active = std::move(is_active)] {
    const auto publish = [this](const BackupState& state) {
      const std::lock_guard lock(mutex_);
      state_ = state;
    };
    backup_ = std::make_unique<RunningBackup>(loop_->seams(), plan_, publish);
    keeping_ = std::make_unique<Tasks>();
    keeping_->add(backup_->keep(is_active));
  });
}

void BackupThread::finish(bool last_round) {
  const Result<void> ended = loop_->ask<void>([this, last_round] { return end_work(last_round); });
  const std::lock_guard lock(mutex_);
  state_.status.running = false;
  if (!ended) state_.status.last_error = ended.error().text();
}

Task<Result<void>> BackupThread::end_work(bool last_round) {
  keeping_.reset();
  Result<void> done;
  if (backup_ && last_round) {
    const Seams seams = loop_->seams();
    done =
        co_await within<void>(seams.clock, kLastRoundMax, backup_->last_round(), "its last round");
    if (!done) seams.log(LogLevel::kWarning, done.error().within("backup").text());
  }
  backup_.reset();
  co_return done;
}

Status::Backup BackupThread::status(const Clock& clock) const {
  const std::lock_guard lock(mutex_);
  return state_.at(clock.since_boot());
}

Result<void> BackupThread::reload_certificates() {
  return loop_->ask<void>([this]() -> kj::Promise<Result<void>> { return loop_->tls()->reload(); });
}

}  // namespace varve
