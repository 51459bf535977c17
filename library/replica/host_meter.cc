#include "library/replica/host_meter.h"

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "base/path.h"
#include "base/real/memory_facts.h"
#include "base/real/thread_pool.h"
#include "journal/kinds/journal_kind.h"

namespace varve {
namespace {

// Before the first image nobody knows the size of an image.
constexpr std::uint64_t kImageBytesAssumed = 1U << 20U;

wire::ReplicaHealth measure_host(const std::vector<wire::ReplicaDisk>& disks) {
  const MemoryUse memory = memory_use();
  wire::ReplicaHealth health{.memory_bytes = memory.used_bytes,
                             .memory_limit_bytes = memory.limit_bytes};
  for (wire::ReplicaDisk disk : disks) {
    PathError failed;
    const boost::filesystem::space_info space = boost::filesystem::space(disk.path, failed);
    if (failed || space.capacity == 0) continue;  // a file system without a limit tells 0
    disk.free_bytes = space.available;
    disk.total_bytes = space.capacity;
    health.disks.push_back(std::move(disk));
  }
  return health;
}

}  // namespace

HostMeter real_host_meter(LoopMailbox& mailbox, const Options& options, const JournalUrl& url,
                          std::string images) {
  using Use = wire::ReplicaDisk::Use;
  std::vector<wire::ReplicaDisk> disks;
  if (kind_of(url).traits().has_files)
    disks.push_back({.use = Use::kJournal,
                     .path = url.path,
                     .needed_bytes = log_options(options).segment_bytes});
  disks.push_back(
      {.use = Use::kImages, .path = std::move(images), .needed_bytes = kImageBytesAssumed});
  const auto thread =
      std::make_shared<ThreadPool>(mailbox, ThreadPoolOptions{.name = "varve-meter"});
  return [thread, disks]() -> kj::Promise<wire::ReplicaHealth> {
    const auto health = std::make_shared<wire::ReplicaHealth>();
    return thread->run([health, disks] { *health = measure_host(disks); }, true).then([health] {
      return std::move(*health);
    });
  };
}

}  // namespace varve
