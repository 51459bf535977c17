// A restore by time copes with steps of the clock, and no restore repeats an epoch.
#include "journal/kinds/journal_kind.h"
#include "tests/journal/backup/backup_site.h"

namespace varve {
namespace {

using namespace std::chrono_literals;

struct RestoreUnderClocks : ::testing::TestWithParam<std::string>, BackupSite {
  RestoreUnderClocks() : BackupSite(GetParam()) { add(2); }

  void add_under_wrong_clock(std::chrono::hours by) {
    world.clock().jump_wall(by);
    add(2);
    world.clock().jump_wall(-by);
  }
  std::uint64_t moment_between_writes() {
    add(2);
    const std::uint64_t moment = world.clock().wall_us();
    world.run_for(1s);
    add(2);
    return moment;
  }
  Printed restore_to(std::uint64_t wall_us) {
    EXPECT_THAT(round(), Works());
    stop();
    return restore_from(kVault, {.to_wall_us = wall_us});
  }
  Epoch epoch_after_restarts(int restarts) {
    for (; restarts > 0; --restarts) {
      stop();
      start();
      add(1);
    }
    UnheardWork unheard;
    auto source = world.wait(kind_of(url()).describe(seams(), url(), unheard));
    const LogPosition end = source.value()->end();
    auto reader = world.wait(source.value()->read_after(source.value()->start().position));
    Epoch highest = end.epoch;
    for (auto frames = world.wait(reader.value()->next()).value(); !frames.empty();
         frames = world.wait(reader.value()->next()).value())
      highest = std::max(highest, Epoch{frames.back().header->epoch});
    return highest;
  }
};
INSTANTIATE_TEST_SUITE_P(A, RestoreUnderClocks,
                         ::testing::Values("file", "shared", "quorum", "store"),
                         [](const auto& kind) { return kind.param; });

TEST_P(RestoreUnderClocks, finds_a_moment_between_clocks_that_were_ahead_and_behind) {
  add_under_wrong_clock(2h);
  const std::uint64_t moment = moment_between_writes();
  add_under_wrong_clock(-2h);
  add(1);
  EXPECT_THAT(restore_to(moment).problems, ::testing::HasSubstr("clock went back"));
  EXPECT_EQ(state_at(restored_to), numbers(1, 6));
}

TEST_P(RestoreUnderClocks, refuses_a_time_that_the_clock_has_shown_twice) {
  const std::uint64_t moment = moment_between_writes();
  world.clock().jump_wall(-20s);
  for (int i = 0; i < 16; ++i) add(1);
  EXPECT_THAT(restore_to(moment), FailsWith("name a txid"));
}

TEST_P(RestoreUnderClocks, repeats_no_epoch_of_the_journal_or_of_an_earlier_restore) {
  ASSERT_THAT(round(), Works());
  Epoch seen = epoch_after_restarts(3);
  for (const char* kind : {GetParam() == "quorum" ? "file" : "quorum", "archived", "shared"}) {
    stop();
    ASSERT_THAT(restore_from(kVault, {.place = address_of(kind)}), Succeeds());
    go_to(restored_to);
    start();
    add(1);
    EXPECT_GT(epoch_after_restarts(0), seen) << kind;
    seen = epoch_after_restarts(2);
  }
}

}  // namespace
}  // namespace varve
