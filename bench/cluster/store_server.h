// A real ZooKeeper, MinIO or HDFS on loopback, for the demo, tests and benchmarks.
// `scripts/setup --stores` installs them.
//
// Owns:    the processes, and their ports also while they are dead.
// Threads: one. The processes die with the thread that started them.
#pragma once

#include <memory>
#include <string>

#include "varve/error.h"

namespace varve {

class StoreServer {
 public:
  // `scheme` is "zk", "s3" or "hdfs". Makes `directory` for data and logs, and returns when the
  // store takes writes. Puts dummy keys into the environment of this process, so call it before
  // other threads run. kNotFound: the server is not installed, or its back end is not built.
  static Result<std::unique_ptr<StoreServer>> start(const std::string& scheme,
                                                    const std::string& directory);
  virtual ~StoreServer() = default;

  // Of the journal or backup of that name.
  virtual std::string address(const std::string& name) const = 0;

  virtual void kill() = 0;                 // SIGKILL
  virtual Result<void> start_again() = 0;  // with the same data and ports
  virtual void signal(int number) = 0;     // SIGSTOP, SIGCONT
  virtual Result<void> erase() = 0;        // kills a ZooKeeper, and deletes its data
};

}  // namespace varve
