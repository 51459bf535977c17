// One machine's way to the shared disk. Each operation takes effect some time later, and its answer
// takes some time too. Operations that are under way when the process dies may still arrive, long
// after another process has taken over.
//
// Owns:    the operations under way, and the memory that they need. They go on when handles and
//          promises are dropped.
// Threads: the event loop's.
#pragma once

#include <kj/async.h>

#include <chrono>
#include <cstdint>
#include <memory>

#include "base/clock.h"
#include "base/disk.h"
#include "tests/support/sim/sim_random.h"
#include "base/task.h"
#include "base/tasks.h"

namespace varve {

class LateDisk final : public Disk {
 public:
  LateDisk(Disk& disk, Clock& clock, SimRandom& random)
      : line_(std::make_shared<Line>(disk, clock, random)) {}
  ~LateDisk() noexcept(false) override { cut(); }

  kj::Promise<Result<kj::Own<Directory>>> open_directory(std::string path) override;
  kj::Promise<Result<kj::Own<Directory>>> create_directory(std::string path) override;

  // Operations travel for at most `usual`, and a few of them for at most `seldom`.
  void set_delays(std::chrono::nanoseconds usual, std::chrono::nanoseconds seldom) {
    line_->usual = usual;
    line_->seldom = seldom;
  }
  // Nothing arrives, in either direction, before this time.
  void stop_until(std::chrono::nanoseconds time) { line_->stopped_until = time; }
  // The process is dead. Operations that are under way arrive within `latest`, or are lost.
  void orphan(std::chrono::nanoseconds latest);
  // All operations under way are lost.
  void cut() { line_->under_way.clear(); }

  std::uint64_t arrived_late() const { return line_->arrived_late; }

  // All operations of one process share this.
  struct Line {
    Line(Disk& d, Clock& c, SimRandom& r) : disk(d), clock(c), random(r) {}
    Disk& disk;
    Clock& clock;
    SimRandom& random;
    std::chrono::nanoseconds usual{0};
    std::chrono::nanoseconds seldom{0};
    std::chrono::nanoseconds stopped_until{0};
    bool orphaned = false;
    std::chrono::nanoseconds orphan_latest{0};
    std::uint64_t arrived_late = 0;  // after the process was dead
    Tasks under_way;

    Task<bool> travel();  // false: lost on the way
  };
  using Lines = std::shared_ptr<Line>;

 private:
  Lines line_;
};

}  // namespace varve
