// Lets ZooKeeper elect among the replicas of a program, instead of the journal nodes' leases: on a
// shared: journal, where nobody gives leases, and where ZooKeeper elects anyway.
//
//   roles.elector = varve::ReplicaOptions::Elector::kCaller;
//   auto replica = varve::Replica::start(options, roles, state);
//   auto elector = varve::ZooKeeperElector::start(
//       {.servers = "127.0.0.1:12181,127.0.0.1:12182", .path = "/varve/rm", .digest = login},
//       **replica);
//
// It is a library of its own: link varve::zookeeper beside varve::varve.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "varve/error.h"
#include "varve/log_sink.h"
#include "varve/replica.h"

namespace varve {

struct ZooKeeperOptions {
  std::string servers;  // "HOST:PORT,HOST:PORT"
  // Where the replicas of one journal queue up. Made when it is missing.
  std::string path;
  // When ZooKeeper has heard nothing from this process for so long, another replica leads. 1 s ..
  // 60 s; ZooKeeper's own bounds count too.
  std::chrono::milliseconds session{4000};
  // "USER:PASSWORD" of ZooKeeper's digest scheme: only they may queue up in a path that the
  // elector makes. A path that exists keeps its rights, and a warning tells when it is open to all.
  // An empty login needs `open`.
  std::string digest;

  LogSink log;  // empty: nothing is logged

  // Permits an empty `digest`, with which everybody may queue up. Also permits servers beyond
  // loopback, to which the login travels in clear text.
  bool open = false;
};

class ZooKeeperElector {
 public:
  // Returns at once; the replica leads when its turn has come. It must outlive the elector. While
  // ZooKeeper cannot be reached everything stays as it is, and a warning says so. When the session
  // is over, the replica steps down, if a later one has not fenced it before. A replica that cannot
  // lead queues up again behind the others. Errors: kInvalidArgument.
  static Result<std::unique_ptr<ZooKeeperElector>> start(ZooKeeperOptions options,
                                                         Replica& replica);

  // Lets the replica step down if it leads, and leaves the queue: another one leads at once.
  virtual ~ZooKeeperElector() = default;
};

}  // namespace varve
