// The options of `varve demo`, and of the processes that it starts.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace varve {

struct DemoOptions {
  // Of one resource manager: "embedded" in its process, or a "quorum" of journal nodes that the
  // demo starts. Empty: three resource managers that are a quorum themselves. For two on a
  // store: its address, or "zk", "s3" or "hdfs" for a server that the demo starts.
  std::string journal;
  bool embedded = false;  // the same as --journal embedded
  std::string trace;      // CSV file; empty: the built-in generator
  std::string keep;       // directory for the files; empty: a temporary one, which stays too
  std::uint64_t transactions = 50'000;
  std::uint64_t kills = 7;      // and other disturbances
  std::uint64_t window = 1000;  // transactions under way
  std::uint64_t seed = 1;
  std::uint64_t machines = 3;  // of the resource managers that are a quorum themselves: 2 or 3
  std::string arbiter;         // of two: "zk" or "directory"; empty: ZooKeeper if it is installed
  std::uint64_t chaos_s = 0;   // of two: for so long faults come at random; 0: as planned
  std::uint64_t rate = 25'000;  // as many transactions per second as a small machine also judges
};

// How a demo of this many transactions uses its disks. A short one purges its log too, and leaves
// little behind.
struct DemoDisk {
  static constexpr std::uint64_t kReserveBytes = 1u << 20;
  static constexpr unsigned kPreparedSegments = 1;

  explicit DemoDisk(std::uint64_t transactions)
      : segment_bytes(std::clamp<std::uint64_t>(transactions >> 16, 1, 32) << 20),
        checkpoint_transactions(std::max<std::uint64_t>(transactions / 10, 1000)) {}

  std::uint64_t segment_bytes;
  std::uint64_t checkpoint_transactions;
};

// One life of the only resource manager.
struct DemoLifeOptions {
  std::string directory;
  std::string counters;
  std::string journal;  // its URL
  std::string trace;
  std::uint64_t transactions = 0;
  std::uint64_t window = 0;
  std::uint64_t seed = 0;
};

// One life of one of the replicas.
struct DemoReplicaOptions {
  std::string name;
  std::uint64_t number = 0;  // from 0
  std::string directory;     // its disk
  std::string board;         // the file of the ReplicaBoard
  std::string journal;       // its URL
  std::string trace;
  std::uint64_t transactions = 0;  // of the whole demo, about
  std::uint64_t window = 0;
  std::uint64_t seed = 0;
  std::uint64_t rate = 0;  // transactions per second
  std::string arbiter;     // its address; empty: none
};

// The words behind `varve` that start such a process.
std::vector<std::string> words_of(const DemoLifeOptions& options);
std::vector<std::string> words_of(const DemoReplicaOptions& options);

}  // namespace varve
