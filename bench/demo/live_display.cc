#include "bench/demo/live_display.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

namespace varve {
namespace {

constexpr std::chrono::milliseconds kOnTerminal{500};
constexpr std::chrono::milliseconds kElsewhere{5000};
constexpr const char* kEmptyLine = "\r\033[K";

}  // namespace

LiveDisplay::LiveDisplay(const ReplicaBoard& board)
    : board_(board),
      is_terminal_(::isatty(STDOUT_FILENO) == 1),
      began_(std::chrono::steady_clock::now()),
      looked_(began_),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

LiveDisplay::~LiveDisplay() {
  thread_ = {};
  if (is_terminal_) fmt::print("{}", kEmptyLine);
}

void LiveDisplay::say(const std::string& text) {
  const std::chrono::duration<double> time = std::chrono::steady_clock::now() - began_;
  const std::lock_guard lock(mutex_);
  fmt::print("{}{:5.1f} s  {}\n", is_terminal_ ? kEmptyLine : "", time.count(), text);
  std::fflush(stdout);
}

void LiveDisplay::run(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (!ended_.wait_for(lock, stop, is_terminal_ ? kOnTerminal : kElsewhere,
                          [&stop] { return stop.stop_requested(); })) {
    const std::string line = state();
    if (line.empty()) continue;
    fmt::print("{}{}{}", is_terminal_ ? kEmptyLine : "", line, is_terminal_ ? "" : "\n");
    std::fflush(stdout);
  }
}

// Empty while nobody has been active.
std::string LiveDisplay::state() {
  const ReignRecord* reign = board_.newest_reign();
  if (reign == nullptr) return {};
  const auto now = std::chrono::steady_clock::now();
  const std::uint64_t acknowledged =
      std::max<std::uint64_t>(acknowledged_, reign->counters.acknowledged);
  const double seconds = std::chrono::duration<double>(now - looked_).count();
  const double rate = static_cast<double>(acknowledged - acknowledged_) / seconds;
  looked_ = now;
  acknowledged_ = acknowledged;
  if (rate == 0) return "nobody acknowledges transactions now";
  std::string line = fmt::format("rm{} is active: {:.0f} transactions/s", reign->replica + 1, rate);
  for (std::size_t replica = 0; replica < board_.replicas_used(); ++replica)
    if (replica != reign->replica)
      line += fmt::format(", rm{} is {} behind", replica + 1, board_.behind(replica));
  return line;
}

}  // namespace varve
