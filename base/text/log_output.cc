#include "base/text/log_output.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <kj/io.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <map>
#include <memory>
#include <mutex>

#include "base/text/printable.h"
#include "base/text/wall_time.h"

namespace varve {

namespace {

constexpr std::size_t kLineBytesMax = 4000;  // a pipe takes so many bytes whole or not at all
constexpr std::uint64_t kFloodPeriodUs = 60'000'000;
constexpr unsigned kPeriodLinesMax = 2000;
constexpr unsigned kPeriodSimilarLinesMax = 100;

std::string_view name_of(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return "debug";
    case LogLevel::kInfo:
      return "info";
    case LogLevel::kWarning:
      return "warning";
    case LogLevel::kError:
      return "error";
  }
  return "unknown";
}

// Counts the lines of the present period.
class FloodLimit {
 public:
  bool admits(std::string_view text, std::uint64_t now_us) {
    if (now_us < began_us_ || now_us - began_us_ >= kFloodPeriodUs) {
      began_us_ = now_us;
      lines_ = 0;
      similar_.clear();
    }
    if (lines_ == kPeriodLinesMax) return false;
    std::string words(text);
    std::erase_if(words, [](char c) { return c >= '0' && c <= '9'; });
    unsigned& similar = similar_[std::hash<std::string>()(words)];
    if (similar == kPeriodSimilarLinesMax) return false;
    ++similar;
    ++lines_;
    return true;
  }

 private:
  std::uint64_t began_us_ = 0;
  unsigned lines_ = 0;
  std::map<std::size_t, unsigned> similar_;  // by the hash of the text without its digits
};

// Writes whole lines without waiting for their reader.
class LineOutlet {
 public:
  explicit LineOutlet(int descriptor) : descriptor_(descriptor) {
    struct stat facts {};
    if (::fstat(descriptor, &facts) != 0) return;
    is_socket_ = S_ISSOCK(facts.st_mode);
    if (!S_ISFIFO(facts.st_mode) && ::isatty(descriptor) == 0) return;
    // Opened anew, because O_NONBLOCK on `descriptor` would reach all processes that share it.
    own_ = kj::AutoCloseFd(::open(fmt::format("/proc/self/fd/{}", descriptor).c_str(),
                                  O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
    if (own_.get() >= 0) descriptor_ = own_.get();
  }

  // False: no byte of the line is written.
  bool write(const std::string& line) {
    if (!rest_.empty()) rest_.erase(0, write_some(rest_));
    if (!rest_.empty()) return false;
    const std::size_t written = write_some(line);
    if (written > 0) rest_ = line.substr(written);
    return written > 0;
  }

 private:
  std::size_t write_some(const std::string& bytes) const {
    // The pipe of another user cannot be opened anew, so its descriptor still blocks.
    pollfd room{.fd = descriptor_, .events = POLLOUT, .revents = 0};
    if (!is_socket_ && own_.get() < 0 && ::poll(&room, 1, 0) != 1) return 0;
    const ssize_t written =
        is_socket_ ? ::send(descriptor_, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL)
                   : ::write(descriptor_, bytes.data(), bytes.size());
    return written < 0 ? 0 : static_cast<std::size_t>(written);
  }

  int descriptor_;
  bool is_socket_ = false;
  kj::AutoCloseFd own_;
  std::string rest_;  // of a line that was written in part
};

class DaemonLog {
 public:
  explicit DaemonLog(int descriptor) : outlet_(descriptor) {}

  // False: the line is dropped.
  bool write(LogLevel level, std::uint64_t now_us, std::string_view text) {
    const std::scoped_lock lock(mutex_);
    const bool written = limit_.admits(text, now_us) && tell_of_dropped(now_us) &&
                         outlet_.write(log_line(level, now_us, text));
    if (!written) ++untold_;
    return written;
  }

 private:
  bool tell_of_dropped(std::uint64_t now_us) {
    if (untold_ == 0) return true;
    const std::string text = fmt::format(
        "log lines dropped: {}; they were too many, or the log's reader did not take them",
        untold_);
    if (!outlet_.write(log_line(LogLevel::kWarning, now_us, text))) return false;
    untold_ = 0;
    return true;
  }

  std::mutex mutex_;
  FloodLimit limit_;
  LineOutlet outlet_;
  std::uint64_t untold_ = 0;  // dropped lines that the log does not mention yet
};

}  // namespace

std::string log_line(LogLevel level, std::uint64_t wall_us, std::string_view text) {
  return fmt::format("{} {} {}\n", to_utc(wall_us), name_of(level), printable(text, kLineBytesMax));
}

LogSink log_to(int descriptor, LogLevel least, std::function<std::uint64_t()> wall_us,
               std::atomic<std::uint64_t>* dropped) {
  return [log = std::make_shared<DaemonLog>(descriptor), least, wall_us = std::move(wall_us),
          dropped](LogLevel level, std::string_view text) {
    if (level < least) return;
    if (!log->write(level, wall_us(), text) && dropped != nullptr) ++*dropped;
  };
}

}  // namespace varve
