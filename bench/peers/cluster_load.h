// The load on a cluster: a fixed number of writes is under way. Each answer starts the next
// write.
#pragma once

#include <sys/resource.h>

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>

#include "bench/load/latency_histogram.h"

namespace varve::peers {

using Steady = std::chrono::steady_clock;

inline double cpu_seconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
         static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

struct ClusterLoad {
  std::string host;
  std::string port;
  unsigned outstanding = 64;
  double seconds = 2;
  double warmup_seconds = 0.5;
  std::size_t value_bytes = 256;
  // These are for etcd only.
  enum class Calls { kWrite, kRead, kFill, kIdle };  // kFill writes each key once
  Calls calls = Calls::kWrite;
  std::uint64_t keys = 100'000;
  unsigned connections = 0;  // 0: the number with the best rate
  std::string tls;           // a directory with client.pem, client.key and authority.pem

  static ClusterLoad parse(int argc, char** argv) {
    const std::string address = argc > 1 ? argv[1] : "";
    const std::size_t colon = address.rfind(':');
    if (argc < 4 || colon == std::string::npos || std::atoi(argv[2]) < 1) {
      std::fprintf(stderr, "%s HOST:PORT OUTSTANDING SECONDS [WARMUP_SECONDS [VALUE_BYTES]]\n",
                   argv[0]);
      std::exit(2);
    }
    ClusterLoad load;
    load.host = address.substr(0, colon);
    load.port = address.substr(colon + 1);
    load.outstanding = static_cast<unsigned>(std::atoi(argv[2]));
    load.seconds = std::atof(argv[3]);
    if (argc > 4) load.warmup_seconds = std::atof(argv[4]);
    if (argc > 5) load.value_bytes = static_cast<std::size_t>(std::atoi(argv[5]));
    return load;
  }
};

// The time in which answers count: it begins at the end of the warm-up and has the seconds of
// the load. The warm-up begins at construction.
class MeasuredTime {
 public:
  explicit MeasuredTime(const ClusterLoad& load)
      : begin_(Steady::now() + duration(load.warmup_seconds)),
        end_(begin_ + duration(load.seconds)) {}

  bool over(Steady::time_point now) const { return now >= end_; }
  bool holds(Steady::time_point now) const { return now >= begin_ && now < end_; }
  double seconds() const { return std::chrono::duration<double>(end_ - begin_).count(); }

  // Waits until the measured time is over. Returns the CPU seconds that this process used in it.
  double sleep_through() const {
    std::this_thread::sleep_until(begin_);
    const double before = cpu_seconds();
    std::this_thread::sleep_until(end_);
    return cpu_seconds() - before;
  }

 private:
  static Steady::duration duration(double seconds) {
    return std::chrono::duration_cast<Steady::duration>(std::chrono::duration<double>(seconds));
  }

  Steady::time_point begin_;
  Steady::time_point end_;
};

[[noreturn]] inline void give_up(const std::string& why) {
  std::fprintf(stderr, "%s\n", why.c_str());
  std::_Exit(1);
}

// `cpu`: CPU seconds of the load generator.
inline void print_figures(const MeasuredTime& time, const LatencyHistogram& latencies, double cpu) {
  if (latencies.count() == 0) give_up("no write was answered");
  std::printf(
      "{\"ops_per_s\":%.1f,\"p50_us\":%.1f,\"p99_us\":%.1f,\"cpu_s\":%.3f,\"seconds\":%.3f}\n",
      static_cast<double>(latencies.count()) / time.seconds(), latencies.quantile_us(0.5),
      latencies.quantile_us(0.99), cpu, time.seconds());
}

}  // namespace varve::peers
