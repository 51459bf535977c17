// A resource manager's machine, three journal nodes, and a journal that moves between them; the
// moves are interrupted at each step.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "journal/backup/move/journal_transfer.h"
#include "tests/journal/noting_watcher.h"
#include "tests/journal/sim_cluster.h"
#include "tests/support/exhaustive_stride.h"

namespace varve {

class JournalMoves {
 public:
  explicit JournalMoves(std::uint64_t seed = 1) : cluster(seed) {
    options_.log.segment_bytes = 64u << 10;
    options_.log.disk_reserve_bytes = 0;
    options_.batch_bytes = 8u << 10;
    options_.node_patience = std::chrono::seconds(5);
    options_.host = "hill";
    cluster.start_all();
  }

  SimWorld& world() { return cluster.world(); }
  SimMachine& machine() { return world().machine("rm1"); }
  static JournalUrl directory(const std::string& path) {
    JournalUrl url;
    url.path = path;
    return url;
  }
  static JournalUrl shared_directory(const std::string& path) {
    JournalUrl url = directory(path);
    url.kind = JournalUrl::Kind::kShared;
    return url;
  }

  Result<Transferred> move(JournalUrl from, JournalUrl to) {
    return world().wait(
        move_journal(cluster.client(), std::move(from), std::move(to), options_, watcher));
  }

  // --- Interrupted moves; each returns false when the move ended before ---
  // The process is killed after this time.
  bool move_killed_after(std::chrono::nanoseconds time, JournalUrl from, JournalUrl to) {
    bool done = false;
    {
      kj::Promise<void> moving =
          move_journal(cluster.client(), std::move(from), std::move(to), options_, watcher)
              .then([&](Result<Transferred>&& moved) { done = moved.has_value(); });
      world().wait(moving.exclusiveJoin(world().clock().after(time)));
    }
    machine().kill_connections();
    return !done;
  }
  // The machine loses its power before this operation of its disk, and is on again.
  bool move_and_lose_power_at(std::uint64_t operation, JournalUrl from, JournalUrl to) {
    SimDisk& disk = machine().disk();
    disk.crash_before(disk.operations() + operation);
    move_killed_after(std::chrono::seconds(30), std::move(from), std::move(to));
    if (!has_crashed(disk)) return false;
    machine().power_off();
    machine().power_on(world().random());
    return true;
  }
  // As above, with the power of a node.
  bool move_and_node_loses_power_at(unsigned node, std::uint64_t operation, JournalUrl from,
                                    JournalUrl to) {
    SimDisk& disk = cluster.machine(node).disk();
    disk.crash_before(disk.operations() + operation);
    (void)move(std::move(from), std::move(to));
    if (!has_crashed(disk)) return false;
    cluster.lose_power(node);
    cluster.power_on(node);
    return true;
  }
  // Gives a kill many moments to come at.
  void slow_down_network() {
    SimDelay delay;
    delay.shortest = delay.longest = std::chrono::microseconds(50);
    world().network().set_delay(delay);
  }

  std::vector<std::string> texts_in_quorum() {
    SimWriter rm(cluster, 2);
    const auto opened = rm.open();
    EXPECT_TRUE(opened) << opened.error().text();
    if (!opened) return {};
    const auto reigns = rm.reign();
    EXPECT_TRUE(reigns) << reigns.error().text();
    return reigns ? rm.read_all() : std::vector<std::string>();
  }

  SimCluster cluster;
  NotingWatcher watcher;

 protected:
  TransferOptions options_;

 private:
  // And will not crash from now on.
  static bool has_crashed(SimDisk& disk) {
    const bool crashed = disk.crashed();
    disk.crash_before(~std::uint64_t{0});
    return crashed;
  }
};

// Tells one story for step 1, 2 and so on, each time anew, until a move ends before its step.
// `interrupt` has a move interrupted at the step, and returns whether it was. `check` looks at what
// came of it. Returns how many moves were interrupted.
template <typename Moves>
unsigned at_each_step(std::uint64_t stride,
                      const std::function<bool(Moves& moves, std::uint64_t step)>& interrupt,
                      const std::function<void(Moves& moves, bool interrupted)>& check) {
  unsigned count = 0;
  for (std::uint64_t step = 1;; step += stride) {
    SCOPED_TRACE(fmt::format("step {}", step));
    Moves moves(step);
    const bool interrupted = interrupt(moves, step);
    check(moves, interrupted);
    if (!interrupted || ::testing::Test::HasFailure()) return count;
    ++count;
  }
}

}  // namespace varve
