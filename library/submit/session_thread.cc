#include "library/submit/session_thread.h"

namespace varve {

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
  if (queries_.empty()) tasks_.add(kj::evalLast([this] { pass_queries_on(); }));
  queries_.push_back(std::move(query));
  // A thread that always has more to do must not hold its queries back.
  if (queries_.size() == submit_wire::kQueryWindow) pass_queries_on();
}

void SessionThread::pass_queries_on() {
  const std::size_t count = queries_.size();
  if (count == 0) return;
  link->to_loop([&taker = shared.queries, queries = std::exchange(queries_, {})]() mutable {
    taker.query(std::move(queries));
  });
  queries_.reserve(count);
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
