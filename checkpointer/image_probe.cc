#include "checkpointer/image_probe.h"

#include <cstdint>

#include "base/result.h"

namespace varve {
namespace {

// So a small image is read at each probe, and one of 1 GiB every five hours.
constexpr std::uint64_t kProbedBytesPerSecond = 64U << 10;
constexpr std::chrono::hours kUnreadMax{24};
// No other host has the image or the state, and a look costs no request.
constexpr std::chrono::seconds kIntervalOfOnlyCopy{2};

}  // namespace

ImageProbe::ImageProbe(Seams seams, HostImages& images, const Journal& journal,
                       Checkpointer& checkpointer, bool is_suspected)
    : seams_(seams),
      images_(images),
      journal_(journal),
      checkpointer_(checkpointer),
      unread_for_(is_suspected ? kUnreadMax : std::chrono::hours(0)) {
  tasks_.add(run());
}

Task<void> ImageProbe::run() {
  const std::chrono::seconds interval = images_.has_holders() ? kInterval : kIntervalOfOnlyCopy;
  while (true) {
    co_await seams_.clock.after(interval);
    unread_for_ += interval;
    if (journal_.start().txid == TxId() || checkpointer_.status().running) continue;
    const auto seconds = static_cast<std::uint64_t>(unread_for_.count());
    co_await probe(unread_for_ >= kUnreadMax ? UINT64_MAX : kProbedBytesPerSecond * seconds);
    if (!loss_.empty() && !checkpointer_.is_backing_off()) (void)co_await replace();
  }
}

Task<Result<void>> ImageProbe::before_stop() {
  if (images_.has_holders() || journal_.start().txid == TxId()) co_return ok();
  tasks_.clear();
  if (loss_.empty()) co_return ok();
  const Result<void> replaced = co_await replace();
  co_return replaced ? ok() : fail(replaced.error().within(loss_));
}

Task<void> ImageProbe::probe(std::uint64_t read_bytes_max) {
  const std::uint64_t checkpoints = checkpointer_.status().succeeded;
  const Pace pace = checkpointer_.pace();
  const Result<bool> was_read = co_await images_.probe(journal_.start().txid, read_bytes_max, pace);
  if (was_read) {
    if (*was_read) unread_for_ = {};
    loss_.clear();
    co_return;
  }
  const ErrorCode code = was_read.error().code();
  if (code != ErrorCode::kNotFound && code != ErrorCode::kDamaged) co_return;
  // A checkpoint removes images too.
  if (checkpointer_.status().running || checkpointer_.status().succeeded != checkpoints) co_return;
  if (loss_.empty())
    seams_.log(LogLevel::kError, was_read.error().text() + "; a new image is made");
  loss_ = was_read.error().text();
}

Task<Result<void>> ImageProbe::replace() {
  CO_TRY(co_await checkpointer_.run_next());
  loss_.clear();
  co_return ok();
}

}  // namespace varve
