#include "library/server/session_thread.h"

#include <algorithm>

namespace varve {
namespace {

constexpr std::size_t kWritesOfBatchMax = 256;
constexpr std::chrono::milliseconds kBatchTimeMax{20};
// A thread that reads requests for this long without a pause has a crowd to serve.
constexpr std::chrono::milliseconds kFullBatchTimeMin{1};

}  // namespace

void SessionThread::hear(const submit_wire::ReplicaState& state, submit_wire::Directory directory) {
  state_ = state;
  directory_ = std::move(directory);
  changed_.raise();
}

kj::Promise<void> SessionThread::refresh() {
  kj::Promise<void> refreshed = refreshed_.wait();
  if (std::exchange(asks_for_state_, true)) return refreshed;
  link->to_loop([this, life = std::weak_ptr(life_), &shared = shared, &link = *link] {
    link.to_thread([this, life, state = shared.state()] {
      if (life.expired()) return;
      state_ = state;
      asks_for_state_ = false;
      refreshed_.raise();
    });
  });
  return refreshed;
}

void SessionThread::ask(Query query) {
  queries_.push_back(std::move(query));
  if (queries_.size() == 1) {
    kj::Promise<void> whole = when_batch_is_whole([this] { return queries_.size(); });
    tasks_.add(whole.then([this] { pass_queries_on(); }));
  }
  // A thread that always has more to do must not hold its queries back.
  if (queries_.size() == submit_wire::kQueryWindow) pass_queries_on();
}

// Each batch costs the loop a wake-up, and a frame or a question to the journal. KJ takes only 16
// sockets from the kernel in one turn, so a batch grows until a turn adds nothing. A lone request
// waits for no second turn.
Task<void> SessionThread::when_batch_is_whole(std::function<std::size_t()> size) {
  co_await kj::evalLast([] {});
  const Time began = clock.now();
  if (link->thread() == IoThreads::kLoop) {
    // The loop's few clients would overtake a crowd, and have a batch for each of their requests.
    if (const Time due = shared.next_full_batch_at; due > began) co_await clock.after(due - began);
    co_return;
  }
  Time taken{0};
  for (std::size_t seen = 1; size() > seen && taken < kBatchTimeMax;) {
    seen = size();
    co_await clock.after(Time(0));
    co_await kj::evalLast([] {});
    taken = std::min<Time>(clock.now() - began, kBatchTimeMax);
  }
  if (taken >= kFullBatchTimeMin) shared.next_full_batch_at = began + (2 * taken);
}

void SessionThread::pass_queries_on() {
  const std::size_t count = queries_.size();
  if (count == 0) return;
  link->to_loop([&taker = shared.queries, queries = std::exchange(queries_, {})]() mutable {
    taker.query(std::move(queries));
  });
  queries_.reserve(count);
}

bool SessionThread::submit(Submission submission, Engine::Completion& done) {
  // Without a crowd, the loop's own sessions need no batch: the loop is awake.
  const bool wakes_later = submission.wakes_later =
      link->thread() != IoThreads::kLoop || shared.next_full_batch_at.load() > clock.now();
  if (!shared.queue.submit(std::move(submission), done, SubmitQueue::Full::kRefuse)) return false;
  if (wakes_later && ++writes_ == 1) {
    kj::Promise<void> whole = when_batch_is_whole([this] { return writes_; });
    tasks_.add(whole.then([this] { wake_for_writes(); }));
  }
  // A thread that always has more to do must not hold its writes back.
  if (writes_ == kWritesOfBatchMax) wake_for_writes();
  return true;
}

void SessionThread::wake_for_writes() {
  if (std::exchange(writes_, 0) > 0) shared.queue.wake_if_wanted();
}

void SessionThread::note_wait(Wait& wait, bool goes_on) {
  if (!wait) wait = waits_.emplace(waits_.end());
  if (goes_on) {
    waits_.splice(waits_.end(), waits_, *wait);
    waits_.back() = clock.now();
  } else {
    waits_.erase(*std::exchange(wait, std::nullopt));
  }
  oldest_wait_.store(waits_.empty() ? Time::max() : waits_.front(), std::memory_order_relaxed);
}

}  // namespace varve
