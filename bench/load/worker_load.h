// Leases, renewals and watches: one load for the clients of Varve and for those of etcd.
// bench/README.md lists the commands.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <istream>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include "bench/load/latency_histogram.h"

namespace varve {

// A subclass sends the requests, and reports each answer to an on_...() function.
// Threads: obey() on one thread; answers on any other.
// Errors:  each one ends the process, with a line on standard error.
class WorkerLoad {
 public:
  virtual ~WorkerLoad() = default;

  // False: the command is unknown.
  bool obey(const std::string& verb, std::istream& words) {
    unsigned clients = 0;
    unsigned count = 0;
    double seconds = 0;
    if (verb == "leases" || verb == "deadlines") {
      unsigned first = 0;
      std::uint32_t time = 0;
      if (!(words >> first >> count >> time)) return false;
      set_timers(first, count, time, verb == "deadlines");
    } else if (verb == "renew" && words >> clients >> count >> seconds >> leases_ && clients > 0 &&
               leases_ > 0) {
      measure_renewals(clients, count, seconds);
    } else if (verb == "watch" && words >> clients >> watches_ >> first_key_ >> keys_ &&
               clients > 0 && keys_ > 0) {
      connect(clients);
      expect(watches_);
      for (unsigned i = 0; i < watches_; ++i) watch(i % clients, first_key_ + i % keys_);
      wait_for_answers();
    } else if (verb == "change" && words >> seconds && keys_ > 0) {
      measure_changes(seconds);
    } else {
      return false;
    }
    return true;
  }

 protected:
  struct Figure {
    const char* name;
    double value;
  };

  // As one line of JSON.
  virtual void print(Figure first, Figure second) = 0;
  // Returns when the clients 0 .. count - 1 exist.
  virtual void connect(unsigned count) = 0;
  // Returns when all are set. `seconds` is the duration of a lease, or a deadline's Unix time.
  virtual void set_timers(unsigned first, unsigned count, std::uint32_t seconds,
                          bool are_deadlines) = 0;
  virtual void renew(unsigned client, std::uint64_t lease) = 0;
  virtual void watch(unsigned client, std::uint64_t key) = 0;
  virtual void put(std::uint64_t key, const std::string& value) = 0;

  void on_renewed(unsigned client, bool has_lease) {
    if (!has_lease) ++refused_;
    if (Clock::now() >= end_) return on_done();
    renew_next(client);
  }
  void on_watched(std::string_view answer) {
    const std::scoped_lock lock(mutex_);
    if (answer.find(value_) == std::string_view::npos) return;
    watched_at_ = Clock::now();
    if (--awaited_ == 0) answered_.notify_one();
  }
  void on_done() {
    const std::scoped_lock lock(mutex_);
    if (--awaited_ == 0) answered_.notify_one();
  }

  // The answer of a watch counts only if it contains `value`.
  void expect(unsigned answers, std::string_view value = "") {
    const std::scoped_lock lock(mutex_);
    awaited_ = answers;
    value_ = value;
  }
  void wait_for_answers() {
    std::unique_lock lock(mutex_);
    if (!answered_.wait_for(lock, std::chrono::minutes(2), [this] { return awaited_ <= 0; }))
      abandon(std::to_string(awaited_) + " answers are missing after two minutes");
  }
  [[noreturn]] static void abandon(const std::string& why) {
    std::fprintf(stderr, "%s\n", why.c_str());
    std::_Exit(1);
  }

 private:
  using Clock = std::chrono::steady_clock;
  using Seconds = std::chrono::duration<double>;
  static constexpr std::uint64_t kStride = 7919;  // a prime, so each key has its turn

  void renew_next(unsigned client) { renew(client, renewals_++ * kStride % leases_); }

  void measure_renewals(unsigned clients, unsigned inflight, double seconds) {
    connect(clients);
    renewals_ = 0;
    refused_ = 0;
    const auto began = Clock::now();
    end_ = began + std::chrono::duration_cast<Clock::duration>(Seconds(seconds));
    expect(inflight);
    for (unsigned i = 0; i < inflight; ++i) renew_next(i % clients);
    wait_for_answers();
    print({"ops_per_s", static_cast<double>(renewals_) / Seconds(Clock::now() - began).count()},
          {"refused", static_cast<double>(refused_)});
  }

  void measure_changes(double seconds) {
    LatencyHistogram latencies;
    for (const auto end = Clock::now() + Seconds(seconds); Clock::now() < end;) {
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
      std::string value = "change " + std::to_string(++changes_);
      value.resize(256, '.');
      expect(watches_ / keys_ + 1, value);  // the write has an answer too
      const auto began = Clock::now();
      put(first_key_ + changes_ * kStride % keys_, value);
      wait_for_answers();
      const std::scoped_lock lock(mutex_);
      latencies.add(watched_at_ - began);
    }
    print({"p50_us", latencies.quantile_us(0.5)}, {"p99_us", latencies.quantile_us(0.99)});
  }

  unsigned leases_ = 0;
  Clock::time_point end_;
  std::atomic<std::uint64_t> renewals_{0};
  std::atomic<unsigned> refused_{0};
  unsigned watches_ = 0;  // these three are those of the last command `watch`
  unsigned first_key_ = 0;
  unsigned keys_ = 0;
  std::uint64_t changes_ = 0;
  std::mutex mutex_;  // for the four below
  std::condition_variable answered_;
  std::int64_t awaited_ = 0;
  std::string value_;
  Clock::time_point watched_at_;
};

}  // namespace varve
