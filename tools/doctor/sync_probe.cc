#include "tools/doctor/sync_probe.h"

#include <fcntl.h>
#include <kj/io.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <span>

#include "base/os_error.h"

namespace varve {
namespace {

constexpr std::size_t kProbeSyncs = 50;
constexpr std::size_t kProbeBytes = 4096;
constexpr std::chrono::seconds kProbeTimeMax{2};

// What the child sends to its parent.
struct SyncReport {
  int error_number = 0;
  bool has_file = true;
  SyncTimes times{};
};

// As the log does, it writes over bytes that are on the disk already. It allocates no memory,
// because it runs after a fork() of a process with threads.
SyncReport time_syncs(std::string& name_template, const std::string& bytes) {
  const int file = ::mkstemp(name_template.data());
  if (file < 0) return {.error_number = errno, .has_file = false};
  ::unlink(name_template.c_str());
  const auto write_durably = [&](std::size_t size, std::size_t offset) {
    errno = ENOSPC;  // of a short write
    return ::pwrite(file, bytes.data(), size, static_cast<off_t>(offset)) ==
               static_cast<ssize_t>(size) &&
           ::fdatasync(file) == 0;
  };
  if (!write_durably(bytes.size(), 0)) return {.error_number = errno};
  using Steady = std::chrono::steady_clock;
  const auto end = Steady::now() + kProbeTimeMax;
  std::array<std::chrono::microseconds, kProbeSyncs> times{};
  std::size_t count = 0;
  for (; count == 0 || (count < kProbeSyncs && Steady::now() < end); ++count) {
    const auto began = Steady::now();
    if (!write_durably(kProbeBytes, count * kProbeBytes)) return {.error_number = errno};
    times.at(count) = std::chrono::duration_cast<std::chrono::microseconds>(Steady::now() - began);
  }
  std::ranges::sort(std::span(times).first(count));
  return {.times = {times.at(count / 2), times.at(count - 1)}};
}

}  // namespace

// A process cannot end while one of its threads waits for a disk, so a child makes the writes.
Result<std::optional<SyncTimes>> probe_syncs(const std::string& directory) {
  std::string name_template = directory + "/.varve-doctor-XXXXXX";
  const std::string bytes(kProbeSyncs * kProbeBytes, 'v');
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return fail(os_error(errno, "making a pipe"));
  const kj::AutoCloseFd from_child(ends[0]);
  kj::AutoCloseFd to_parent(ends[1]);
  const pid_t child = ::fork();
  if (child < 0) return fail(os_error(errno, "starting a process"));
  if (child == 0) {
    // A reader of the doctor's output must not wait for a child that hangs.
    ::close(STDOUT_FILENO);
    ::close(STDERR_FILENO);
    const SyncReport report = time_syncs(name_template, bytes);
    ::_exit(::write(to_parent.get(), &report, sizeof report) < 0 ? EXIT_FAILURE : EXIT_SUCCESS);
  }
  to_parent = nullptr;

  pollfd answer{.fd = from_child.get(), .events = POLLIN, .revents = 0};
  const auto timeout_ms = static_cast<int>(std::chrono::milliseconds(kSyncProbeTimeout).count());
  int ready = 0;
  while ((ready = ::poll(&answer, 1, timeout_ms)) < 0 && errno == EINTR) {
  }
  // The child is not killed: it removes its file when the disk answers again, and then ends.
  if (ready == 0) return std::nullopt;
  SyncReport report;
  const bool has_report = ::read(from_child.get(), &report, sizeof report) == sizeof report;
  ::waitpid(child, nullptr, 0);
  if (!has_report) return fail(ErrorCode::kIo, "the process that times the writes was killed");
  if (report.error_number == 0) return report.times;
  const char* doing = report.has_file ? "writing a file" : "creating a file";
  return fail(os_error(report.error_number, doing));
}

}  // namespace varve
