#include "journal/health/health_findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstddef>
#include <optional>

#include "base/text/units.h"
#include "journal/wire/wire.h"

namespace varve {
namespace {

using HealthKind = HealthFinding::Kind;

constexpr std::uint64_t kAmpleSpareBytes = std::uint64_t{1} << 30U;
constexpr unsigned kMemoryWarningPercent = 80;

// A large disk may be nine tenths full and still have ample room, and a small disk never has a GiB
// to spare. So both must hold.
std::optional<HealthKind> judge_replica_disk(const wire::ReplicaDisk& disk) {
  if (disk.free_bytes < disk.needed_bytes) return HealthKind::kDiskFull;
  const std::uint64_t spare = disk.free_bytes - disk.needed_bytes;
  if (spare < disk.needed_bytes ||
      (spare < kAmpleSpareBytes && disk.free_bytes < disk.total_bytes / 10))
    return HealthKind::kDiskNearlyFull;
  return std::nullopt;
}

HealthFinding finding_of_disk(HealthKind kind, const wire::ReplicaDisk& disk) {
  return {kind,
          fmt::format("the disk of {} is {}: {} of {} are free, and the next {} needs {}",
                      disk.path, kind == HealthKind::kDiskFull ? "full" : "nearly full",
                      size_in_words(disk.free_bytes), size_in_words(disk.total_bytes),
                      disk.use == wire::ReplicaDisk::Use::kJournal ? "segment" : "image",
                      size_in_words(disk.needed_bytes)),
          "free some space, or take a larger disk"};
}

}  // namespace

std::vector<HealthFinding> judge_health(const wire::ReplicaHealth& health) {
  std::vector<HealthFinding> findings;
  if (!health.write_problem.empty())
    findings.push_back({HealthKind::kWritesRefused,
                        "the journal takes no write: " + health.write_problem,
                        "remove that cause; clients must submit their refused writes again"});
  if (!health.client_problem.empty())
    findings.push_back(
        {HealthKind::kNotReached, health.client_problem,
         "see the firewall, any proxy, and the keys `address` and `writers` of [replica]"});
  // The journal and the images mostly share a disk, so only the worst finding counts.
  for (const HealthKind kind : {HealthKind::kDiskFull, HealthKind::kDiskNearlyFull}) {
    const auto disk = std::ranges::find(health.disks, kind, judge_replica_disk);
    if (disk == health.disks.end()) continue;
    findings.push_back(finding_of_disk(kind, *disk));
    break;
  }
  if (const unsigned memory_percent = memory_percent_of(health);
      memory_percent >= kMemoryWarningPercent)
    findings.push_back(
        {HealthKind::kMemoryNearlyFull,
         fmt::format("it uses {} % of its limit of memory", memory_percent),
         "all replicas hold the same state: raise the limit on each host, or erase records"});
  return findings;
}

std::uint8_t memory_percent_of(const wire::ReplicaHealth& health) {
  if (health.memory_limit_bytes == 0) return 0;
  const auto used = static_cast<double>(std::min(health.memory_bytes, health.memory_limit_bytes));
  return static_cast<std::uint8_t>(100 * used / static_cast<double>(health.memory_limit_bytes));
}

std::string health_in_words(const wire::ReplicaHealth& health) {
  std::vector<std::string> parts;
  parts.reserve(health.disks.size() + 1);
  for (const wire::ReplicaDisk& disk : health.disks)
    parts.push_back(fmt::format("{} {} free of {}", word_for(disk.use),
                                size_in_words(disk.free_bytes), size_in_words(disk.total_bytes)));
  if (health.memory_limit_bytes > 0)
    parts.push_back(fmt::format("memory {} used of {}", size_in_words(health.memory_bytes),
                                size_in_words(health.memory_limit_bytes)));
  return fmt::format("{}", fmt::join(parts, ", "));
}

const char* word_for(HealthFinding::Kind kind) {
  return std::array{"writes_refused", "not_reached", "disk_full", "disk_nearly_full",
                    "memory_nearly_full"}
      .at(static_cast<std::size_t>(kind));
}

const char* word_for(wire::ReplicaDisk::Use use) {
  return use == wire::ReplicaDisk::Use::kJournal ? "journal" : "images";
}

}  // namespace varve
