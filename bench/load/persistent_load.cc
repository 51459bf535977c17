#include "bench/load/persistent_load.h"

#include <utility>

namespace varve {
namespace {

constexpr std::chrono::microseconds kBetweenLooks{100};

std::int64_t now_ns() {
  return std::chrono::steady_clock::now().time_since_epoch().count();
}

}  // namespace

PersistentLoad::PersistentLoad(std::array<Replica*, 2> replicas, double rate,
                               TransactionSource source)
    : replicas_(replicas),
      source_(std::move(source)),
      last_ns_(now_ns()),
      thread_([this, rate] { run(rate); }) {}

void PersistentLoad::stop() {
  over_ = true;
  if (thread_.joinable()) thread_.join();
}

void PersistentLoad::run(double rate) {
  const std::int64_t began = now_ns();
  while (!over_) {
    const double due = static_cast<double>(now_ns() - began) * rate / 1e9;
    while (static_cast<double>(submitted_) < due) {
      ++submitted_;
      submit_one();
    }
    for (; owed_ > 0; --owed_) submit_one();
    std::this_thread::sleep_for(kBetweenLooks);
  }
  while (acknowledged_ < submitted_) {
    for (; owed_ > 0; --owed_) submit_one();
    std::this_thread::sleep_for(kBetweenLooks);
  }
}

void PersistentLoad::submit_one() {
  const std::size_t replica = active_;
  replicas_[replica]->submit(source_(acknowledged_), [this, replica](const auto& done) {
    hear(replica, done.has_value());
  });
}

void PersistentLoad::hear(std::size_t replica, bool done) {
  if (!done) {
    active_ = 1 - replica;
    ++owed_;
    return;
  }
  const std::int64_t now = now_ns();
  const std::int64_t pause = now - last_ns_.exchange(now);
  if (pause > longest_ns_) longest_ns_ = pause;
  ++acknowledged_;
}

std::chrono::nanoseconds PersistentLoad::take_longest_pause() {
  return std::chrono::nanoseconds(longest_ns_.exchange(0));
}

}  // namespace varve
