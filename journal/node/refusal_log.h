// Tells a host's operator which peer was refused, and why. Many refusals do not fill the log, and
// one noisy peer does not hide the others.
//
// Threads: any.
// Bounds:  in ten seconds it logs twenty lines, and by default only two of them for one peer.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/network.h"
#include "varve/log_sink.h"

namespace varve {

// The name in the peer's certificate, and the peer's address. `name` is that of its rights.
std::string peer_label(Accepted& peer, const std::string& name);

class RefusalLog {
 public:
  using Time = std::chrono::nanoseconds;

  static constexpr std::size_t kLinesMax = 20;

  // Each line begins with `what`.
  explicit RefusalLog(LogSink log, const char* what = "a peer was refused",
                      std::size_t lines_of_peer_max = 2)
      : log_(std::move(log)), what_(what), lines_of_peer_max_(lines_of_peer_max) {}

  // `peer` is from peer_label(). `why` may quote what the peer has sent.
  void note(Time now, const std::string& peer, std::string_view why);
  // Logs that a second replica uses this name, at most once in a minute.
  void note_namesake(Time now, const std::string& journal, const std::string& name,
                     const std::string& peer);

 private:
  const LogSink log_;
  const char* const what_;
  const std::size_t lines_of_peer_max_;
  std::mutex mutex_;  // for all below
  Time period_end_ = Time::min();
  std::multiset<std::string> logged_;  // the peers of this period's lines
  std::uint64_t unlogged_ = 0;
  std::optional<Time> namesake_logged_;
};

}  // namespace varve
