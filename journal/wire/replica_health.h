// What a replica tells of its own disks, its memory, and the writes that its journal does not take.
// journal/health/health_findings.h judges these facts. No step of the protocol depends on them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace varve::wire {

// The file system of one directory that the replica writes to.
struct ReplicaDisk {
  enum class Use : std::uint8_t { kJournal, kImages };

  Use use = Use::kJournal;
  std::string path;
  std::uint64_t free_bytes = 0;
  std::uint64_t total_bytes = 0;
  std::uint64_t needed_bytes = 0;  // for the next segment, or for the next image

  bool operator==(const ReplicaDisk&) const = default;
};

// All of it is empty until the replica has first measured its host.
struct ReplicaHealth {
  std::vector<ReplicaDisk> disks{};  // at most one for each use
  // The limit that the process is nearest to, and what counts against that limit. 0: unknown.
  std::uint64_t memory_bytes = 0;
  std::uint64_t memory_limit_bytes = 0;
  std::string write_problem{};   // why the journal takes no write; empty: nothing has shown that
  std::string client_problem{};  // why a client is not served here (protocol R163); the same

  bool is_told() const { return *this != ReplicaHealth(); }
  bool operator==(const ReplicaHealth&) const = default;
};

}  // namespace varve::wire
