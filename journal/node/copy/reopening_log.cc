#include "journal/node/copy/reopening_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/result.h"

namespace varve {
namespace {

std::shared_ptr<LocalLog> shared_from(kj::Own<LocalLog> log) {
  auto owner = std::make_shared<kj::Own<LocalLog>>(kj::mv(log));
  return {owner, owner->get()};
}

}  // namespace

ReopeningLog::ReopeningLog(Seams seams, const CopyOptions& options, kj::Own<LocalLog> log,
                           std::function<void()> on_replaced)
    : seams_(seams),
      journal_(options.name),
      directory_(options.directory),
      delay_min_(options.reopen_delay),
      options_(options.log),
      on_replaced_(std::move(on_replaced)),
      log_(shared_from(kj::mv(log))),
      delay_(delay_min_) {
  watch();
}

ReopeningLog::~ReopeningLog() noexcept(false) {}

void ReopeningLog::watch() {
  watch_ = log_->when_failed()
               .then([this](Error&& error) {
                 failure_ = std::move(error);
                 if (!closing_) tasks_.add(open_again());
               })
               .eagerlyEvaluate(nullptr);
}

void ReopeningLog::reopen(const std::string& reason) {
  CHECK(usable(), reason);
  failure_ = Error(ErrorCode::kDamaged, fmt::format("{}: the log is opened again", reason));
  tasks_.add(open_again());
}

void ReopeningLog::reopen_without_hole(const std::string& reason) {
  options_.end_behind_hole = false;
  reopen(reason);
}

Task<void> ReopeningLog::open_again() {
  const Turns::Turn maintenance = co_await maintenance_.take();
  const Turns::Turn turn = co_await turns_.take();
  while (!closing_) {
    co_await seams_.clock.after(delay_);
    auto closed = co_await log_->close();
    (void)closed;  // the log has failed already
    auto directory = co_await seams_.disk.open_directory(directory_);
    Result<kj::Own<LocalLog>> opened = fail(ErrorCode::kIo, "");
    if (directory)
      opened = co_await LocalLog::open(seams_, kj::mv(*directory), options_, log_->namespace_id());
    else
      opened = fail(directory.error());
    if (opened) {
      failure_.reset();
      delay_ = delay_min_;
      options_.end_behind_hole = true;  // the hole is gone
      seams_.log(LogLevel::kWarning,
                 fmt::format("journal {}: opened again after a failure; it ends at txid {}",
                             journal_, (*opened)->end().txid.value));
      log_ = shared_from(kj::mv(*opened));
      ++generation_;
      on_replaced_();
      watch();
      break;
    }
    failure_ = opened.error();
    delay_ = std::min<std::chrono::nanoseconds>(2 * delay_, std::chrono::minutes(1));
    seams_.log(LogLevel::kError,
               fmt::format("journal {}: it does not vote: {}", journal_, failure_->text()));
  }
}

}  // namespace varve
