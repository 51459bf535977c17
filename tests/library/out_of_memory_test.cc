// A lack of memory is said in these words, and is no fault of a transaction.
#include "base/out_of_memory.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>
#include <thread>

#include "base/task.h"
#include "base/tasks.h"
#include "library/state/apply/apply_failure.h"
#include "library/state/image/image_proof.h"
#include "library/state/program/apply_notes.h"
#include "library/state/program/program_state.h"
#include "tests/library/crew.h"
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
              "out of memory at transaction 7 (std::bad_alloc); nothing is lost, and a replica "
              "tries again; if the failure stays, give the process more memory "
              "(docs/operating/failures.md)");
  }
}

template <typename Exception>
ApplyFailure failure_of(const Exception& thrown) {
  try {
    throw thrown;
  } catch (...) {
    return failure_of_apply(TxId{7});
  }
}

TEST(LackOfMemory, is_known_by_the_type_and_never_by_the_text) {
  using Cause = ApplyFailure::Cause;
  for (const char* text : {"fork: Cannot allocate memory", "std::bad_alloc", "out of memory"}) {
    EXPECT_EQ(failure_of(std::runtime_error(text)).cause, Cause::kThrew);
    EXPECT_STREQ(text_of_exception(std::runtime_error(text)), text);
    for (const auto type : {kj::Exception::Type::FAILED, kj::Exception::Type::OVERLOADED}) {
      const ApplyFailure failure = failure_of(kj::Exception(type, __FILE__, 1, kj::str(text)));
      EXPECT_EQ(failure.cause, Cause::kThrew);
      EXPECT_EQ(failure.thrown, text);
    }
  }
  EXPECT_EQ(failure_of(std::bad_array_new_length()).cause, Cause::kOutOfMemory);
  EXPECT_EQ(failure_of(OutOfMemory("the heap")).cause, Cause::kOutOfMemory);
  const auto of_kj = kj::runCatchingExceptions([] { throw std::bad_alloc(); });
  EXPECT_EQ(failure_of(KJ_ASSERT_NONNULL(of_kj)).cause, Cause::kOutOfMemory);
}

TEST(LackOfMemory, keeps_its_kind_through_a_coroutine) {
  SimWorld world(1);
  const auto allocate = []() -> Task<void> {
    throw std::bad_alloc();
    co_return;
  };
  const auto thrown = kj::runCatchingExceptions([&] { world.wait(allocate()); });
  EXPECT_TRUE(is_lack_of_memory(KJ_ASSERT_NONNULL(thrown)));
}

TEST(LackOfMemory, at_the_end_of_a_load_is_no_corruption) {
  struct Hungry : crew::Crew {
    Result<void> finish_load() override { throw std::bad_alloc(); }
  } hungry;
  EXPECT_EQ(finish_load_of(hungry).error().code(), ErrorCode::kRefused);
}

TEST(LackOfMemory, a_loaded_state_without_checksums_is_no_corruption) {
  struct Silent : crew::Crew {
    void add_checksums(std::vector<PartChecksum>& /*parts*/) const override {}
  } silent;
  EXPECT_EQ(check_loaded(silent, 7).error().code(), ErrorCode::kRefused);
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

TEST(LackOfMemory, is_not_said_for_a_bug_that_quotes_the_words) {
  const auto in_task = [] {
    SimWorld world(1);
    Tasks tasks;
    tasks.add(kj::evalLater([] { throw std::logic_error("a client said: std::bad_alloc"); }));
    world.run_for(std::chrono::seconds(1));
  };
  EXPECT_DEATH(in_task(), "CHECK.*failed.*a client said");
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
