// Moves of a journal that are interrupted at each step, and then done again.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "journal/lease_times.h"
#include "tests/journal/admin/directory_moves.h"
#include "tests/support/sim_store.h"

namespace varve {
namespace {

// The mover is killed at any moment, and then a resource manager starts with the old address.
TEST(JournalTransfer,
     while_a_move_to_a_directory_is_unfinished_the_journal_lives_at_one_place_at_most) {
  unsigned went_on = 0;
  unsigned closed = 0;
  at_each_step<DirectoryMoves>(
      1,
      [](DirectoryMoves& moving, std::uint64_t step) {
        moving.cluster.format();
        SimWriter rm(moving.cluster, 2);
        reign_and_write(rm);
        rm.die();
        // What nodes assume at their start: until then no member is changed (protocol R37).
        moving.world().run_for(longest(kHoldMax));
        moving.slow_down_network();
        return moving.move_killed_after(step * std::chrono::microseconds(200), moving.cluster.url(),
                                        moving.directory("/home"));
      },
      [&](DirectoryMoves& moving, bool interrupted) {
        moving.world().run_for(std::chrono::milliseconds(100));
        SimWriter next(moving.cluster, 2);
        ASSERT_TRUE(next.open());
        const bool reigns = next.reign().has_value();
        EXPECT_FALSE(reigns && moving.lives_in("/home"));
        ASSERT_TRUE(interrupted || !reigns);
        if (reigns) {
          ASSERT_TRUE(next.append_and_wait("more"));
        }
        ++(reigns ? went_on : closed);
        next.die();
        const auto second = moving.move(moving.cluster.url(), moving.directory("/home"));
        ASSERT_TRUE(second) << second.error().text();
        EXPECT_EQ(second->moved_before, !interrupted);
        ASSERT_TRUE(moving.open_local("/home"));
        moving.close_local();
        ASSERT_TRUE(moving.move(moving.directory("/home"), moving.cluster.url()));
        ASSERT_EQ(moving.texts_in_quorum().size(), reigns ? 6u : 5u);
      });
  EXPECT_GT(went_on, 5u);
  EXPECT_GT(closed, 1u) << "between closing the quorum and opening the directory";
}

TEST(JournalTransfer, a_move_to_a_quorum_survives_a_node_that_fails_at_any_step) {
  const unsigned failed = at_each_step<DirectoryMoves>(
      kExhaustiveStride,
      [](DirectoryMoves& moving, std::uint64_t step) {
        moving.write("/journal", 20);
        return moving.move_and_node_loses_power_at(2, step, moving.directory("/journal"),
                                                   moving.cluster.url());
      },
      [](DirectoryMoves& moving, bool) {
        const auto second = moving.move(moving.directory("/journal"), moving.cluster.url());
        ASSERT_TRUE(second) << second.error().text();
        ASSERT_EQ(moving.texts_in_quorum(), moving.written());
        EXPECT_EQ(moving.cluster.copy(1).counts().cuts, 0u)
            << "the second run finishes with the frames that the first one made";
      });
  EXPECT_GT(failed, 20u / kExhaustiveStride);
}

// An operator does not wait for the second run. The resource manager starts with everything, or
// not at all.
TEST(JournalTransfer, what_a_resource_manager_wrote_on_an_unfinished_move_stays) {
  unsigned started = 0;
  at_each_step<DirectoryMoves>(
      kExhaustiveStride,
      [](DirectoryMoves& moving, std::uint64_t step) {
        moving.write("/journal", 20);
        return moving.move_and_node_loses_power_at(2, step, moving.directory("/journal"),
                                                   moving.cluster.url());
      },
      [&](DirectoryMoves& moving, bool interrupted) {
        if (!interrupted) return;
        std::vector<std::string> expected = moving.written();
        SimWriter rm(moving.cluster, 2);
        if (rm.open() && rm.reign()) {
          ++started;
          ASSERT_EQ(rm.read_all(), expected);
          ASSERT_TRUE(rm.append_and_wait("more"));
          expected.emplace_back("more");
          rm.die();
        }
        const auto second = moving.move(moving.directory("/journal"), moving.cluster.url());
        ASSERT_TRUE(second) << second.error().text();
        ASSERT_EQ(moving.texts_in_quorum(), expected);
      });
  EXPECT_GT(started, 0u);
}

// The first run is killed when the nodes have its last frames, but do not know them as committed.
// A candidate has its promises when the second run reads the nodes. That run stands still `delay`
// later, and the candidate goes on. Sets `wrote` if the candidate could commit then.
void race_a_second_run_with_a_candidate(std::chrono::nanoseconds delay, bool& wrote) {
  const JournalUrl from = parse_journal_url("store://old/rm").value();
  DirectoryMoves moving(1);
  SimWorld& world = moving.world();
  const SimStores stores(world);
  moving.write("/journal", 20);
  ASSERT_TRUE(moving.move(moving.directory("/journal"), from));
  moving.slow_down_network();
  const auto run_until = [&world](kj::Promise<void>& work, const std::function<bool()>& reached) {
    work = work.eagerlyEvaluate(nullptr);
    for (int i = 0; i < 500'000 && !reached(); ++i) world.run_for(std::chrono::microseconds(20));
    EXPECT_TRUE(reached());
  };
  Result<Transferred> moved;
  const auto move_until = [&](const std::string& step, const std::function<bool()>& reached) {
    moving.watcher = {};
    kj::Promise<Result<Transferred>> run =
        move_journal(moving.cluster.client(), from, moving.cluster.url(), {}, moving.watcher);
    kj::Promise<void> work = run.then([&moved](Result<Transferred>&& end) { moved = end; });
    run_until(work,
              [&] { return moving.watcher.steps.find(step) != std::string::npos && reached(); });
    return work;
  };
  const auto log = [&moving] { return moving.cluster.copy(3).log(); };
  kj::Promise<void> run =
      move_until("copying", [&] { return log()->configuration().txid > log()->committed().txid; });
  run = nullptr;
  moving.machine().kill_connections();
  world.run_for(std::chrono::milliseconds(100));

  SimWriter rm(moving.cluster, 2);
  ASSERT_TRUE(rm.open());
  const Epoch of_move = log()->promised();
  kj::Own<JournalWriter> writer;
  kj::Promise<void> standing = rm.journal()
                                   .become_writer({"writer", "host", {}})
                                   .then([&writer](Result<kj::Own<JournalWriter>>&& won) {
                                     if (won) writer = kj::mv(*won);
                                   });
  run_until(standing, [&] { return log()->promised() > of_move; });
  world.machine("rm2").suspend();
  run = move_until("holds a copy", [] { return true; });
  SimDelay slow;  // so that each message of the run is on its way at some `delay`
  slow.shortest = slow.longest = std::chrono::milliseconds(1);
  world.network().set_delay(slow);
  world.run_for(delay);
  moving.machine().suspend();
  world.machine("rm2").resume();
  world.wait(kj::mv(standing));
  FrameBuilder more(transaction_space(4));
  more.add(as_bytes("more"));
  wrote = writer.get() != nullptr && world.wait(writer->append(kj::mv(more), RunOn::kDiskThread));
  writer = nullptr;
  rm.die();
  moving.machine().resume();
  world.wait(kj::mv(run));

  ASSERT_TRUE(moved) << moved.error().text();
  EXPECT_TRUE(moved->moved_before || !wrote);
  std::vector<std::string> expected = moving.written();
  if (wrote) expected.emplace_back("more");
  EXPECT_EQ(moving.texts_in_quorum(), expected);
}

TEST(JournalTransfer, a_second_run_notices_a_writer_that_came_after_it_has_read_the_nodes) {
  bool wrote = false;
  race_a_second_run_with_a_candidate({}, wrote);
  EXPECT_TRUE(wrote);
}

TEST(JournalTransfer, a_second_run_notices_or_fences_a_writer_that_comes_at_any_moment) {
  bool wrote = true;
  for (std::chrono::milliseconds delay{0}; wrote && !HasFailure(); ++delay) {
    SCOPED_TRACE(delay.count());
    ASSERT_LT(delay.count(), 500) << "the second run never fences the candidate";
    race_a_second_run_with_a_candidate(delay, wrote);
  }
}

// The copy is made before the move, and gets `more` transactions of its own afterwards.
void expect_a_copy_of_the_source_to_depose_no_writer(unsigned more) {
  DirectoryMoves moving(1);
  moving.write("/journal", 20);
  SimDisk& disk = moving.machine().disk();
  disk.add_directory("/copy");
  for (const std::string& name : disk.list("/journal"))
    disk.write_all("/copy/" + name, disk.read_all("/journal/" + name));
  ASSERT_TRUE(moving.move(moving.directory("/journal"), moving.cluster.url()));
  if (more > 0) moving.write("/copy", more);
  SimWriter rm(moving.cluster, 2);
  ASSERT_TRUE(rm.open() && rm.reign());

  const auto again = moving.move(moving.directory("/copy"), moving.cluster.url());
  ASSERT_FALSE(again);
  EXPECT_EQ(again.error().code(), ErrorCode::kExists) << again.error().text();
  EXPECT_TRUE(rm.append_and_wait("more"));
}

// The source of a restore that runs again is such a copy.
TEST(JournalTransfer, an_older_copy_of_the_source_deposes_no_writer_at_the_new_home) {
  expect_a_copy_of_the_source_to_depose_no_writer(0);
}

TEST(JournalTransfer, a_longer_copy_of_the_source_deposes_no_writer_at_the_new_home) {
  expect_a_copy_of_the_source_to_depose_no_writer(20);
}

TEST(JournalTransfer, a_move_to_a_directory_survives_a_crash_at_any_step) {
  std::vector<std::string> before;
  const unsigned failed = at_each_step<DirectoryMoves>(
      kExhaustiveStride,
      [&](DirectoryMoves& moving, std::uint64_t step) {
        moving.write("/journal", 20);
        before = moving.frames_in("/journal");
        EXPECT_TRUE(moving.move(moving.directory("/journal"), moving.cluster.url()));
        return moving.move_and_lose_power_at(step, moving.cluster.url(), moving.directory("/back"));
      },
      [&](DirectoryMoves& moving, bool) {
        const auto second = moving.move(moving.cluster.url(), moving.directory("/back"));
        ASSERT_TRUE(second) << second.error().text();
        ASSERT_TRUE(begins_with(moving.frames_in("/back"), before));
        ASSERT_TRUE(moving.open_local("/back"));
      });
  EXPECT_GT(failed, 20u / kExhaustiveStride);
}

TEST(JournalTransfer, a_move_whose_process_is_killed_at_any_moment_is_finished_by_the_next) {
  const unsigned interrupted = at_each_step<DirectoryMoves>(
      1,
      [](DirectoryMoves& moving, std::uint64_t step) {
        moving.write("/journal", 20);
        moving.slow_down_network();
        return moving.move_killed_after(step * std::chrono::microseconds(100),
                                        moving.directory("/journal"), moving.cluster.url());
      },
      [](DirectoryMoves& moving, bool) {
        moving.world().run_for(std::chrono::milliseconds(100));
        const auto second = moving.move(moving.directory("/journal"), moving.cluster.url());
        ASSERT_TRUE(second) << second.error().text();
        ASSERT_EQ(moving.texts_in_quorum(), moving.written());
      });
  EXPECT_GT(interrupted, 5u);
}

}  // namespace
}  // namespace varve
