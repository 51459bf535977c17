#include "bench/cluster/process_usage.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/filesystem.hpp>
#include <fstream>
#include <string>

namespace varve {
namespace {

constexpr useconds_t kQuietTime_us = 300'000;

std::uint64_t number_behind(const std::string& path, const std::string& name) {
  std::ifstream file(path);
  for (std::string word; file >> word;)
    if (word == name) {
      std::uint64_t value = 0;
      file >> value;
      return value;
    }
  return 0;
}

// From the third field on. The second field, the name in parentheses, may hold spaces.
std::string stat_of(const std::string& process_or_thread) {
  std::ifstream file(process_or_thread + "/stat");
  std::string line;
  std::getline(file, line);
  const std::size_t name_end = line.rfind(") ");
  return name_end == std::string::npos ? std::string() : line.substr(name_end + 2);
}

// Fields 14 and 15 of stat.
double cpu_seconds(pid_t pid) {
  const std::string fields = stat_of(fmt::format("/proc/{}", pid));
  char state = 0;
  long skipped = 0;
  unsigned long user = 0;
  unsigned long system = 0;
  std::sscanf(fields.c_str(), "%c %ld %ld %ld %ld %ld %ld %ld %ld %ld %ld %lu %lu", &state,
              &skipped, &skipped, &skipped, &skipped, &skipped, &skipped, &skipped, &skipped,
              &skipped, &skipped, &user, &system);
  return static_cast<double>(user + system) / static_cast<double>(::sysconf(_SC_CLK_TCK));
}

// A long sync writes no more bytes, and may hold up the writes of other processes.
bool waits_for_disk(pid_t pid) {
  boost::system::error_code ended;
  boost::filesystem::directory_iterator thread(fmt::format("/proc/{}/task", pid), ended);
  for (; !ended && thread != boost::filesystem::directory_iterator(); thread.increment(ended))
    if (stat_of(thread->path().string()).starts_with('D')) return true;
  return false;
}

}  // namespace

ProcessUsage usage_of(pid_t pid) {
  ProcessUsage usage;
  usage.cpu_seconds = cpu_seconds(pid);
  usage.resident_bytes = number_behind(fmt::format("/proc/{}/status", pid), "VmRSS:") * 1024;
  usage.written_bytes = number_behind(fmt::format("/proc/{}/io", pid), "write_bytes:");
  return usage;
}

void wait_for_quiet_disks(const std::vector<pid_t>& pids) {
  std::uint64_t before = UINT64_MAX;
  while (true) {
    const bool waiting = std::ranges::any_of(pids, waits_for_disk);
    std::uint64_t written = 0;
    for (const pid_t pid : pids) written += usage_of(pid).written_bytes;
    if (!waiting && written == before) return;
    before = waiting ? UINT64_MAX : written;
    ::usleep(kQuietTime_us);
  }
}

}  // namespace varve
