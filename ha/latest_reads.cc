#include "ha/latest_reads.h"

#include <utility>

namespace varve {
namespace {

constexpr std::chrono::nanoseconds kAskAgain = std::chrono::milliseconds(10);

void forget_who_has_left(auto& readers) {
  std::erase_if(readers, [](auto& reader) { return !reader->isWaiting(); });
}

}  // namespace

kj::Promise<Result<TxId>> LatestReads::wait() {
  auto paf = kj::newPromiseAndFulfiller<Result<TxId>>();
  new_.push_back(kj::mv(paf.fulfiller));
  if (!std::exchange(asking_, true)) tasks_.add(ask_on());
  return kj::mv(paf.promise);
}

Task<void> LatestReads::ask_on() {
  while (!new_.empty()) {
    // A reader that comes while the question is under way needs another one.
    Waiting readers = std::exchange(new_, {});
    auto end = co_await question_();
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
  if (answered_.empty() || !state_.is_good() || state_.unlogged()) return;
  const LogPosition at = state_.position();
  std::erase_if(answered_, [&](Answered& answered) {
    forget_who_has_left(answered.readers);
    const LogPosition& end = answered.end;
    const bool reached = at.epoch != end.epoch ? at.epoch > end.epoch : at.txid >= end.txid;
    if (reached)
      for (auto& reader : answered.readers) reader->fulfill(Result<TxId>(at.txid));
    return reached || answered.readers.empty();
  });
}

}  // namespace varve
