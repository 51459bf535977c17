// Walks one write path through every crash: before each of its disk operations, with each outcome
// that unsynced writes and names may have.
//
//   class AppendScenario final : public CrashScenario { ... };
//   CrashWalkReport report = walk_crashes([] { return std::make_unique<AppendScenario>(); });
//   EXPECT_TRUE(report.passed()) << report.text();
//
// A failure is printed with the environment variable that tries this operation and outcome alone:
//
//   VARVE_CRASH_CASE=17.5 build/release/tests/crash/crash_test --gtest_filter=LocalLogCrash.append
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/support/crash_outcomes.h"
#include "tests/support/exhaustive_stride.h"
#include "tests/support/sim/sim_world.h"

namespace varve {

// A path under test, and notes of what it acknowledged. A new scenario is made for each crash
// point, and all of them do the same. Members hold notes only: the objects of a world are gone when
// the next step begins.
class CrashScenario {
 public:
  virtual ~CrashScenario() noexcept(false) {}

  // Makes what the path begins with. All of it is made durable afterwards.
  virtual kj::Promise<Result<void>> setup(SimWorld&) { return Result<void>(); }

  // The work. It notes each promise in members as soon as the promise is given. The crash drops it,
  // with all that it has open.
  virtual kj::Promise<Result<void>> run(SimWorld& world) = 0;

  // Opens what the crash left and compares it with the notes; an error is a violation. Called once
  // for each outcome, each time in a new world: it must not change the notes.
  virtual kj::Promise<Result<void>> check(SimWorld& world) = 0;

  // Opens what the crash left, as check() does, and nothing more. A scenario that has it is crashed
  // a second time, at some operation of recover(), and check() sees what both crashes left. The
  // first one is a power loss, or a kill that leaves unsynced writes in the page cache.
  virtual kj::Promise<Result<void>> recover(SimWorld&) { return Result<void>(); }
};

using CrashScenarioFactory = std::function<std::unique_ptr<CrashScenario>()>;

struct CrashWalkOptions {
  std::uint64_t seed = 1;
  CrashOutcomeBounds outcomes;
  bool sync_is_noop = false;     // the disk lies; a walk that passes then finds nothing
  std::size_t failures_max = 1;  // the walk stops after this many
  // After each kill: before each operation of the recovery, or before at most this many by chance.
  std::uint64_t second_crashes_max = 60;
  // 1: before each operation; n: before each n-th, for walks that would take too long.
  std::uint64_t operation_stride = kExhaustiveStride;
};

struct CrashWalkReport {
  std::uint64_t operations = 0;  // of the path that change the disk
  std::uint64_t cases = 0;       // crashes tried
  std::uint64_t crash_after_crash = 0;
  std::uint64_t crash_after_kill = 0;
  std::vector<std::string> failures;

  bool passed() const { return failures.empty() && cases > 0; }
  std::string text() const;
};

CrashWalkReport walk_crashes(const CrashScenarioFactory& make,
                             const CrashWalkOptions& options = {});

}  // namespace varve
