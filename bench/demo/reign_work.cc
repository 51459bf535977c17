#include "bench/demo/reign_work.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <thread>

#include "base/check.h"
#include "bench/demo/state_hash.h"

namespace varve {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::milliseconds kBetweenHoldLooks{2};
// The work sleeps no shorter, and goes faster for as long afterwards.
constexpr std::chrono::nanoseconds kShortestSleep = std::chrono::milliseconds(1);

class Pace {
 public:
  explicit Pace(std::uint64_t rate) : between_(std::nano::den / rate) {}

  void wait() {
    const auto now = steady_clock::now();
    next_ = std::max(next_ + between_, now - kShortestSleep);
    if (next_ > now + kShortestSleep) std::this_thread::sleep_until(next_);
  }

 private:
  const std::chrono::nanoseconds between_;
  steady_clock::time_point next_ = steady_clock::now();
};

// The process may stand still at any point, so the clock is read on both sides of the question.
void note_holds(const std::stop_token& stop, const Reign& reign, ReignRecord& record) {
  const auto now_ns = [] { return steady_clock::now().time_since_epoch().count(); };
  record.epoch = reign.epoch().value;
  for (; !stop.stop_requested(); std::this_thread::sleep_for(kBetweenHoldLooks)) {
    const std::int64_t before = now_ns();
    if (!reign.holds()) continue;
    record.held_last_ns = before;
    if (record.held_first_ns == 0) record.held_first_ns = now_ns();
  }
}

}  // namespace

void ReignWork::run(RmStore& store, const Reign& held) {
  const Result<rm::Snapshot> state = store.load_state();
  CHECK(state.has_value(), state.error().text());
  const std::uint64_t position = state->epoch.value_or(0);
  ReignRecord& reign = board_.begin_reign(replica_, position);
  hold_watch_ = std::jthread(note_holds, held, std::ref(reign));
  // Beside the first transactions, which do not wait for the judge.
  const std::jthread noting([&] { reign.start.note(hash_of(*state)); });
  sequence_.skip_to(position);
  refused_ = false;
  Pace pace(rate_);
  while (!refused_ && !board_.is_over) {
    pace.wait();
    window_.enter();
    submit(store, reign);
  }
  window_.wait_until_empty();
  reign.is_over = true;
}

void ReignWork::submit(RmStore& store, ReignRecord& reign) {
  auto transaction = sequence_.next();
  CHECK(transaction.has_value(), sequence_.position());
  transaction->push_back(rm::IncrementEpoch{});
  reign.counters.submitted = sequence_.position();
  store.submit(std::move(*transaction), [this, &reign](const Result<Committed>& done) {
    if (done) {
      reign.acknowledge(done->reply.code + 1);
    } else if (!refused_.exchange(true)) {
      log_(LogLevel::kInfo, "the work ends: " + done.error().text());
    }
    window_.leave();
  });
}

}  // namespace varve
