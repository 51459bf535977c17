#include "library/state/worker_checks.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>

#include "base/bytes.h"
#include "base/confidential.h"
#include "library/state/image_proof.h"
#include "library/state/program_state.h"

namespace varve {
namespace {

constexpr std::size_t kUnvalidatedBytesMax = 16U << 20;
// The transactions of this time share one hand-over to a worker.
constexpr std::chrono::milliseconds kValidationDelay{10};
constexpr std::chrono::milliseconds kValidationAtCloseMax{200};
// A sample shows most when no apply() comes before it. The loop waits at most this long for it.
constexpr std::chrono::milliseconds kSampleHeadStart{20};

}  // namespace

void WorkerChecks::validate_later(TxId txid, Bytes transaction) {
  if (waiting_bytes_ > kUnvalidatedBytesMax || suspicions_->has(Suspicion::kInvalidTransaction))
    return;
  waiting_.emplace_back(txid, as_text(transaction));
  waiting_bytes_ += transaction.size() + sizeof(Transactions::value_type);
  if (!std::exchange(is_validating_, true)) tasks_.add(validate_all());
}

Task<void> WorkerChecks::validate_all() {
  while (!waiting_.empty()) {
    co_await seams_.clock.after(kValidationDelay);
    const Transactions taken = std::exchange(waiting_, {});
    waiting_bytes_ = 0;
    kj::Promise<void> validated = seams_.workers.run([this, &taken] { validate_on_worker(taken); });
    co_await kj::mv(validated);
  }
  end(is_validating_);
}

void WorkerChecks::validate_on_worker(const Transactions& transactions) const {
  for (const auto& [txid, bytes] : transactions) {
    if (is_closed_ || suspicions_->has(Suspicion::kInvalidTransaction)) return;
    if (const std::optional<std::string> why = why_invalid(machine_, as_bytes(bytes)))
      suspicions_->report(
          Suspicion::kInvalidTransaction,
          fmt::format("another build has written transaction {}, and validate() refuses it: {}; "
                      "this build may be outdated, unless validate() reads the state or the clock",
                      txid.value, confidential(*why)));
  }
}

std::function<void(ImageSink&)> WorkerChecks::freeze() {
  SampledView frozen = freeze_with_samples(machine_, is_sampling_ ? nullptr : suspicions_);
  if (frozen.take_samples) {
    is_sampling_ = true;
    tasks_.add(seams_.workers.run_with_head_start(std::move(frozen.take_samples), kSampleHeadStart)
                   .then([this] { end(is_sampling_); }));
  }
  return std::move(frozen.declare);
}

void WorkerChecks::end(bool& is_running) {
  is_running = false;
  log_suspicions();
  ended_.raise();
}

Task<void> WorkerChecks::close() {
  if (is_validating_)
    co_await ended_.wait().exclusiveJoin(seams_.clock.after(kValidationAtCloseMax));
  is_closed_ = true;
  while (is_busy()) co_await ended_.wait();
}

}  // namespace varve
