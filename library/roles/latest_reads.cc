#include "library/roles/latest_reads.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kAskAgain = std::chrono::milliseconds(10);

void forget_who_has_left(auto& readers) {
  std::erase_if(readers, [](auto& reader) { return !reader->isWaiting(); });
}

// A log that ends at `end` has all that was committed before the question (protocol R44).
Result<void> check_end_covers(const LogPosition& end, const LogPosition& applied) {
  if (end == applied || (end.txid > applied.txid && end.epoch >= applied.epoch)) return {};
  return fail(
      ErrorCode::kDamaged,
      fmt::format("the latest view is asked for: this replica has applied txid {} of epoch "
                  "{}, which is not in the log that ends at txid {} of epoch {}; the "
                  "journal went back to an older copy",
                  applied.txid.value, applied.epoch.value, end.txid.value, end.epoch.value));
}

}  // namespace

kj::Promise<Result<TxId>> LatestReads::wait(std::function<void()> on_asking) {
  if (on_asking) on_asking_.push_back(std::move(on_asking));
  // A question may take long, and readers give up meanwhile.
  if (new_.size() >= forget_at_) {
    forget_who_has_left(new_);
    forget_at_ = (2 * new_.size()) + 64;
  }
  auto paf = kj::newPromiseAndFulfiller<Result<TxId>>();
  new_.push_back(kj::mv(paf.fulfiller));
  if (!std::exchange(asking_, true)) tasks_.add(ask_on());
  return kj::mv(paf.promise);
}

Task<void> LatestReads::ask_on() {
  while (!new_.empty()) {
    // A reader that comes while the question is under way needs another one.
    Waiting readers = std::exchange(new_, {});
    for (const std::function<void()>& tell : std::exchange(on_asking_, {})) tell();
    std::optional<LogPosition> applied;
    if (state_.is_good() && state_.position().txid.value > 0) applied = state_.position();
    auto end = co_await question_();
    if (end && applied) {
      const Result<void> covers = check_end_covers(*end, *applied);
      if (!covers) end = fail(covers.error());
    }
    if (end) {
      answered_.push_back({*end, kj::mv(readers)});
      settle();
    } else if (end.error().code() == ErrorCode::kBusy) {
      for (auto& reader : readers) new_.push_back(kj::mv(reader));
      co_await clock_.after(kAskAgain);
      forget_who_has_left(new_);
    } else {
      for (auto& reader : readers) reader->fulfill(fail(end.error()));
    }
  }
  asking_ = false;
}

// A frame of an older epoch at the end of the log may still be taken back. Only a state that has
// come as far in that epoch, or into a later one, shows all that was acknowledged.
void LatestReads::settle() {
  if (answered_.empty()) return;
  const bool is_usable = state_.is_readable() && !state_.unlogged();
  const LogPosition at = state_.position();
  std::erase_if(answered_, [&](Answered& answered) {
    forget_who_has_left(answered.readers);
    const LogPosition& end = answered.end;
    const bool reached =
        is_usable && (at.epoch != end.epoch ? at.epoch > end.epoch : at.txid >= end.txid);
    if (reached)
      for (auto& reader : answered.readers) reader->fulfill(Result<TxId>(at.txid));
    return reached || answered.readers.empty();
  });
}

}  // namespace varve
