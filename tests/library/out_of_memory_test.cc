// A lack of memory is said in these words, and is no fault of a transaction.
#include "base/out_of_memory.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <thread>

#include "base/tasks.h"
#include "library/state/apply_failure.h"
#include "library/state/apply_notes.h"
#include "tests/library/ledger_machine.h"
#include "tests/support/sim/sim_world.h"
#include "tests/support/sim_pages.h"

namespace varve {
namespace {

TEST(LackOfMemory, in_apply_advises_no_skip) {
  try {
    throw std::bad_alloc();
  } catch (...) {
    EXPECT_EQ(error_of(failure_of_apply(TxId{7}), LedgerMachine()).text(),
              "out of memory at transaction 7 (std::bad_alloc); nothing is lost: restart this "
              "process with more memory");
  }
}

TEST(LackOfMemory, is_said_by_a_task_and_by_any_thread) {
  const auto allocate = [] { throw std::bad_alloc(); };
  const auto in_task = [&] {
    SimWorld world(1);
    Tasks tasks;
    tasks.add(kj::evalLater(allocate));
    world.run_for(std::chrono::seconds(1));
  };
  EXPECT_DEATH(in_task(), "varve: out of memory");
  EXPECT_DEATH((say_out_of_memory_at_terminate(), std::thread(allocate).join()),
               "varve: out of memory");
}

TEST(LackOfMemory, R87_marks_no_transaction) {
  SimWorld world(1);
  DiskWithPages disk(world.disk());
  const Seams all = world.seams();
  // Each process that tries the transaction dies in it.
  const auto tries = [&](std::uint32_t limit_mib, std::uint32_t kills) {
    ApplyNotes notes;
    notes.open({all.clock, disk, all.network, all.random, all.workers, all.log},
               {.path = "/notes", .memory_limit_mib = limit_mib, .memory_kills = kills}, {1, 1}, 1);
    if (notes.kills(TxId{7})) return false;
    notes.enter(TxId{7});
    return true;
  };
  for (std::uint32_t kills = 0; kills <= 4; ++kills) EXPECT_TRUE(tries(100, kills));
  EXPECT_TRUE(world.log_contains("out of memory"));
  EXPECT_TRUE(tries(100, 4));
  EXPECT_FALSE(tries(100, 4)) << "it has died twice for another reason";
  EXPECT_TRUE(tries(200, 4));
}

}  // namespace
}  // namespace varve
