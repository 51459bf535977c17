#include "library/submit/session_thread.h"

#include "library/port/whole_batch.h"

namespace varve {
namespace {

constexpr std::size_t kWritesOfBatchMax = 256;

}  // namespace

void SessionThread::hear(const submit_wire::Standing& standing, submit_wire::Directory directory) {
  standing_ = standing;
  directory_ = std::move(directory);
  news_.raise();
}

kj::Promise<void> SessionThread::refresh() {
  kj::Promise<void> refreshed = refreshed_.wait();
  if (std::exchange(asks_for_standing_, true)) return refreshed;
  link->to_loop([this, life = std::weak_ptr(life_), &shared = shared, &link = *link] {
    link.to_thread([this, life, standing = shared.standing()] {
      if (life.expired()) return;
      standing_ = standing;
      asks_for_standing_ = false;
      refreshed_.raise();
    });
  });
  return refreshed;
}

void SessionThread::ask(Query query) {
  queries_.push_back(std::move(query));
  if (queries_.size() == 1) tasks_.add(gather_queries());
  // A thread that always has more to do must not hold its queries back.
  if (queries_.size() == submit_wire::kQueryWindow) pass_queries_on();
}

// While the loop asks the journal for one batch, the next batch could only wait there. So that
// batch grows here, and wakes the loop once. A slow query delays it by two milliseconds at most.
Task<void> SessionThread::gather_queries() {
  constexpr std::chrono::milliseconds kAnswerWaitMax{2};
  if (awaits_answer_) co_await answered_.wait().exclusiveJoin(clock.after(kAnswerWaitMax));
  kj::Promise<void> whole = when_batch_is_whole(clock, [this] { return queries_.size(); });
  co_await kj::mv(whole);
  pass_queries_on();
}

void SessionThread::pass_queries_on() {
  const std::size_t count = queries_.size();
  if (count == 0) return;
  awaits_answer_ = link->thread() != IoThreads::kLoop;
  link->to_loop([&taker = shared.queries, queries = std::exchange(queries_, {})]() mutable {
    taker.query(std::move(queries));
  });
  queries_.reserve(count);
}

bool SessionThread::submit(Submission submission, Engine::Completion& done) {
  // The loop's own sessions are served between its other work, so their writes gather anyway.
  submission.wakes_later = link->thread() != IoThreads::kLoop;
  const bool wakes_later = submission.wakes_later;
  if (!shared.queue.submit(std::move(submission), done, SubmitQueue::Full::kRefuse)) return false;
  if (wakes_later && ++writes_ == 1) {
    kj::Promise<void> whole = when_batch_is_whole(clock, [this] { return writes_; });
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
