#include "journal/node/copy/append_queue.h"

#include <utility>

#include "base/bytes.h"

namespace varve {
namespace {

constexpr std::uint64_t kBatchBytesMax = 8u << 20;

}  // namespace

AppendQueue::AppendQueue(Turns& turns, Store store) : turns_(turns), store_(std::move(store)) {}

AppendQueue::~AppendQueue() noexcept(false) {}

kj::Promise<StoreAnswer> AppendQueue::add(AppendRequest append) {
  auto paf = kj::newPromiseAndFulfiller<StoreAnswer>();
  // An append without frames takes memory too.
  const std::uint64_t bytes = total_bytes(append.frames) + kSectorBytes;
  bytes_ += bytes;
  waiting_.push_back({std::move(append), bytes, kj::mv(paf.fulfiller)});
  if (!working_) {
    working_ = true;
    // At the end of the loop's turn: appends that arrive in the same turn are stored together.
    tasks_.add(kj::evalLast([this]() -> kj::Promise<void> { return work(); }));
  }
  return kj::mv(paf.promise);
}

Task<void> AppendQueue::work() {
  while (!waiting_.empty()) {
    Turns::Turn turn = co_await turns_.take();
    AppendBatch batch;
    const std::uint64_t bytes = move_into(batch);
    co_await store_(batch);
    bytes_ -= bytes;
    tell_watchers();
    turn.end();
    if (!waiting_.empty()) co_await yield_to_loop();
  }
  working_ = false;
}

// A small batch is stored without leaving the loop. Without this pause the next one would be stored
// before the answers to the last one are sent, and before appends that have arrived meanwhile are
// here to join it. The first turn of the loop makes the answers, the second one sends them.
Task<void> AppendQueue::yield_to_loop() {
  for (int i = 0; i < 2; ++i) {
    kj::Promise<void> turn = kj::evalLast([] {});
    co_await kj::mv(turn);
  }
}

// Returns the bytes moved. Precondition: an append waits, the batch is empty.
std::uint64_t AppendQueue::move_into(AppendBatch& batch) {
  std::uint64_t bytes = 0;
  do {
    Waiting& next = waiting_.front();
    bytes += next.bytes;
    batch.add(std::move(next.append), kj::mv(next.answer));
    waiting_.pop_front();
  } while (!waiting_.empty() && batch.is_continued_by(waiting_.front().append) &&
           bytes + waiting_.front().bytes <= kBatchBytesMax);
  return bytes;
}

kj::Promise<void> AppendQueue::when_at_most(std::uint64_t bytes) {
  if (bytes_ <= bytes) return kj::READY_NOW;
  auto paf = kj::newPromiseAndFulfiller<void>();
  watchers_.push_back({bytes, kj::mv(paf.fulfiller)});
  return kj::mv(paf.promise);
}

void AppendQueue::tell_watchers() {
  std::erase_if(watchers_, [this](Watcher& watcher) {
    if (bytes_ > watcher.bytes) return false;
    watcher.fulfiller->fulfill();
    return true;
  });
}

}  // namespace varve
