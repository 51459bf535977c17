// The outside world of one process, for one event loop. Made on the loop's own thread, by main() of
// tools and by open() of the public library, nowhere else; no promise that it gave may outlive it.
//
//   RealSeams real(options);
//   real.mailbox().run_until(work(real.seams()));
#pragma once

#include <kj/async-io.h>

#include "base/real/real_clock.h"
#include "base/real/real_disk.h"
#include "base/real/real_network.h"
#include "base/real/real_random.h"
#include "base/real/real_workers.h"
#include "base/seams.h"
#include "varve/store.h"

namespace varve {

struct RealSeamsOptions {
  unsigned disk_threads = 4;  // the log's write never waits for those of an image and its sync
  // For a process with several journals: one disk that hangs must not take all threads.
  unsigned disk_threads_max = 0;
  unsigned worker_threads = 0;  // 0: one per core
  // Dropping the promise of a read does not wait for the read, which costs a copy. Also for a
  // process with several journals.
  bool reads_may_be_left = false;
  // How long the loop and the disk threads spin before they sleep. Useless on a single core.
  std::chrono::nanoseconds longest_spin = std::chrono::microseconds(400);
  LogSink log;
  StoreOpener stores;  // the program's own
  bool starts_without_threads = false;  // disk threads and workers start with their first work
};

class RealSeams {
 public:
  explicit RealSeams(RealSeamsOptions options = {});
  ~RealSeams() noexcept;
  KJ_DISALLOW_COPY(RealSeams);

  Seams seams() { return {clock_, disk_, network_, random_, workers_, log_, stores_.get()}; }
  LoopMailbox& mailbox() { return mailbox_; }
  RealNetwork& network() { return network_; }
  kj::WaitScope& scope() { return io_.waitScope; }

 private:
  struct Fitted {};
  RealSeams(RealSeamsOptions options, Fitted fitted);

  LogSink log_;
  kj::AsyncIoContext io_;
  LoopMailbox mailbox_;
  ThreadPool disk_threads_;
  ThreadPool worker_threads_;
  RealClock clock_;
  RealDisk disk_;
  RealNetwork network_;
  RealRandom random_;
  RealWorkers workers_;
  kj::Own<Stores> stores_;
};

}  // namespace varve
