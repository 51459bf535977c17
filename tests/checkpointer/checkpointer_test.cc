#include "checkpointer/checkpointer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "checkpointer/checkpoint_pace.h"
#include "checkpointer/log_growth.h"
#include "fsimage/give_way.h"
#include "fsimage/image_names.h"
#include "store/store_address.h"
#include "tests/checkpointer/fake_journal.h"
#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;

// With its length, the one record takes 50,000 bytes before compression.
void declare_zeros(ImageSink& sink) {
  std::vector<RecordProducer> parts;
  parts.emplace_back([](RecordBuffer& buffer) {
    std::ranges::fill(buffer.add(49'992), std::byte{0});
    return false;
  });
  sink.add_section({.id = 1, .name = "zeros", .compress = true}, std::move(parts));
}

class CheckpointerTest : public ::testing::Test {
 protected:
  CheckpointerTest() {
    policy_.transactions = 100;
    policy_.log_bytes = 0;
    policy_.interval = seconds(0);
    policy_.extra_transactions = 0;
    world_.disk().add_directory("/images");
    world_.disk().set_latency({.sync = milliseconds(400)});
  }
  ~CheckpointerTest() noexcept override {}
  void start() {
    checkpointer_ = kj::heap<Checkpointer>(
        world_.seams(), images_, journal_, policy_, 4096,
        [this]() -> kj::Promise<Result<FrozenState>> {
          ++saves_;
          FrozenState frozen;
          frozen.declare = declare_zeros;
          frozen.point.position.txid = applied_;
          return Result<FrozenState>(kj::mv(frozen));
        },
        [this] { return changed_at_; });
  }
  void apply(std::uint64_t transactions) {
    changed_at_ = applied_ = TxId{applied_.value + transactions};
    checkpointer_->applied(transactions, transactions * 100);
    world_.run_ready();
  }

  SimWorld world_{1};
  FakeJournal journal_;
  HostImages images_{world_.seams(), kj::heap<ImageDirectory>(world_.seams(), "/images", Uuid()),
                     journal_};
  int saves_ = 0;
  CheckpointPolicy policy_;
  TxId applied_;
  TxId changed_at_;
  kj::Own<Checkpointer> checkpointer_;
};

TEST_F(CheckpointerTest, begins_when_enough_transactions_were_applied) {
  start();
  apply(99);
  EXPECT_EQ(saves_, 0);
  apply(1);
  EXPECT_EQ(saves_, 1);
  EXPECT_TRUE(checkpointer_->status().running);
  world_.run_for(seconds(2));
  EXPECT_FALSE(checkpointer_->status().running);
  EXPECT_EQ(checkpointer_->status().succeeded, 1u);
  EXPECT_EQ(checkpointer_->status().last_txid, TxId{100});
  EXPECT_EQ(checkpointer_->status().since.transactions, 0u);
}

TEST_F(CheckpointerTest, what_is_applied_meanwhile_counts_for_the_next_one) {
  start();
  apply(100);
  apply(99);
  world_.run_for(seconds(2));
  EXPECT_EQ(checkpointer_->status().since.transactions, 99u);
  apply(1);
  EXPECT_EQ(saves_, 2);
}

TEST_F(CheckpointerTest, begins_by_time_when_something_was_applied) {
  policy_.transactions = 0;
  policy_.interval = seconds(60);
  start();
  world_.run_for(seconds(120));
  EXPECT_EQ(saves_, 0) << "nothing to save";
  apply(1);
  world_.run_for(seconds(5));
  EXPECT_EQ(saves_, 1);
}

TEST_F(CheckpointerTest, an_unchanged_state_gets_no_new_image) {
  policy_.interval = seconds(10);
  start();
  apply(100);
  checkpointer_->applied(1, 512);  // the mark
  world_.run_for(seconds(60));
  EXPECT_EQ(saves_, 1);
  start();
  checkpointer_->start_from(TxId{100}, {2, 1024});  // and the start of a term
  world_.run_for(seconds(60));
  EXPECT_EQ(saves_, 1);
  apply(1);
  EXPECT_EQ(saves_, 2);
}

TEST_F(CheckpointerTest, a_mark_without_its_image_saves_no_state) {
  policy_.interval = seconds(10);
  changed_at_ = TxId{5};
  applied_ = TxId{7};
  start();
  checkpointer_->start_from(TxId{6}, {1});
  world_.run_for(seconds(60));
  EXPECT_EQ(saves_, 1);
}

TEST_F(CheckpointerTest, the_work_rests_only_while_it_is_far_ahead_of_the_log) {
  std::uint64_t log_bytes = 0;
  const Pace pace = checkpoint_pace(world_.clock(), [&] { return log_bytes; });
  const auto rest_after = [&](std::uint64_t more) {
    world_.run_for(milliseconds(20));
    log_bytes += more;
    return pace();
  };
  EXPECT_EQ(rest_after(0), milliseconds(0));
  EXPECT_EQ(rest_after(1000), milliseconds(1));
  EXPECT_EQ(rest_after(kGiveWayBytes * 3 / 4), milliseconds(0));
  for (int i = 0; i < 4; ++i) rest_after(1);
  EXPECT_EQ(rest_after(1), milliseconds(1));
}

TEST_F(CheckpointerTest, a_second_caller_joins_the_one_that_runs) {
  start();
  applied_ = TxId{7};
  auto first = checkpointer_->run();
  auto second = checkpointer_->run();
  EXPECT_EQ(world_.wait(kj::mv(first)).value(), TxId{7});
  EXPECT_EQ(world_.wait(kj::mv(second)).value(), TxId{7});
  EXPECT_EQ(saves_, 1);
}

TEST_F(CheckpointerTest, a_failure_is_counted_shown_and_retried_with_back_off) {
  policy_.retry_first = seconds(10);
  world_.disk().inject({.op = SimOp::kSync, .path_part = "fsimage", .times = 2});
  start();
  apply(100);
  world_.run_for(seconds(2));
  EXPECT_EQ(checkpointer_->status().failed, 1u);
  EXPECT_THAT(checkpointer_->status().last_error,
              ::testing::MatchesRegex("checkpoint at txid 100: saving image .*output error.*"));
  apply(100);
  EXPECT_EQ(saves_, 1) << "backing off";
  world_.run_for(seconds(11));
  EXPECT_EQ(saves_, 2);
  world_.run_for(seconds(15));
  EXPECT_EQ(saves_, 2) << "twice as long";
  world_.run_for(seconds(10));
  EXPECT_EQ(saves_, 3);
  EXPECT_EQ(checkpointer_->status().succeeded, 1u);
  EXPECT_EQ(checkpointer_->status().last_error, "");
}

TEST_F(CheckpointerTest, purges_behind_the_oldest_image_kept_once_there_are_enough) {
  start();
  apply(1000);
  world_.run_for(seconds(2));
  EXPECT_THAT(journal_.purges, ElementsAre()) << "with one image the log is the second copy";
  apply(1000);
  world_.run_for(seconds(2));
  EXPECT_THAT(journal_.purges, ElementsAre(1000));
  apply(1000);
  world_.run_for(seconds(2));
  EXPECT_THAT(journal_.purges, ElementsAre(1000, 2000));
}

TEST_F(CheckpointerTest, stop_waits_for_the_one_that_runs_and_begins_no_other) {
  start();
  apply(100);
  world_.wait(checkpointer_->stop());
  EXPECT_EQ(checkpointer_->status().succeeded, 1u);
  apply(1000);
  world_.run_for(seconds(5));
  EXPECT_EQ(saves_, 1);
}

TEST_F(CheckpointerTest, an_empty_state_is_not_worth_an_image) {
  start();
  const auto refused = world_.wait(checkpointer_->run());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), ErrorCode::kInvalidArgument);
}

TEST_F(CheckpointerTest, the_log_must_outgrow_the_records_of_a_compressed_image) {
  policy_.waits_for_growth = true;
  start();
  apply(100);
  world_.run_for(seconds(2));
  apply(499);
  EXPECT_EQ(saves_, 1);
  apply(1);
  EXPECT_EQ(saves_, 2);
}

TEST_F(CheckpointerTest, a_short_disk_keeps_fewer_images_and_no_extra_log) {
  policy_.images_kept = 5;
  policy_.extra_transactions = 1'000'000;
  start();
  apply(1000);
  world_.run_for(seconds(3));
  world_.disk().set_capacity(round_up(images_.newest().bytes, kPageBytes) * 7 / 2);
  for (int round = 0; round < 5; ++round) {
    apply(1000);
    world_.run_for(seconds(3));
  }
  EXPECT_EQ(checkpointer_->status().failed, 0u);
  EXPECT_EQ(images_.images().size(), 3u);
  EXPECT_THAT(journal_.purges, ElementsAre(1000, 2000, 3000, 4000));
}

// The disk has one image, and no room for a second one.
class OnlyImage : public CheckpointerTest {
 protected:
  OnlyImage() {
    start();
    apply(1000);
    world_.run_for(seconds(3));
    world_.disk().set_capacity(round_up(images_.newest().bytes, kPageBytes) * 3 / 2);
  }
  void rot() { world_.disk().flip_bits("/images/" + image_name(TxId{1000}), 4200); }
  void fail_a_checkpoint() {
    applied_ = TxId{2000};
    EXPECT_FALSE(world_.wait(checkpointer_->run()));
  }
};

TEST_F(OnlyImage, R97_takes_the_place_of_the_log) {
  fail_a_checkpoint();
  EXPECT_THAT(journal_.purges, ElementsAre(1000));
}

TEST_F(OnlyImage, R97_that_has_rotted_leaves_the_log) {
  rot();
  fail_a_checkpoint();
  EXPECT_THAT(journal_.purges, ElementsAre());
}

TEST_F(OnlyImage, R97_that_has_rotted_leaves_a_full_log_too) {
  rot();
  journal_.full = true;
  fail_a_checkpoint();
  EXPECT_THAT(journal_.purges, ElementsAre());
}

TEST_F(CheckpointerTest, an_image_that_is_lost_at_once_is_not_delivered) {
  policy_.images_kept = 1;
  start();
  applied_ = TxId{1000};
  journal_.on_purge = [this] { world_.disk().write_all("/images/" + image_name(applied_), {}); };
  const Result<TxId> made = world_.wait(checkpointer_->run_next());
  ASSERT_FALSE(made);
  EXPECT_THAT(made.error().text(), ::testing::HasSubstr("txid 1000"));
}

// The policy's count is far away.
class FullJournal : public CheckpointerTest {
 protected:
  FullJournal() { policy_.transactions = 1'000'000; }
  void fill() {
    start();
    apply(1000);
    journal_.full = true;
  }
};

TEST_F(FullJournal, R97_makes_one_checkpoint_by_itself) {
  fill();
  world_.run_for(seconds(30));
  EXPECT_THAT(journal_.purges, ::testing::Contains(1000));
  apply(10);
  world_.run_for(std::chrono::minutes(20));
  EXPECT_EQ(saves_, 1) << "no further segment is finished";
}

// The test plays a backup in another process, which has txid 500.
class BackedUpJournal : public FullJournal {
 protected:
  BackedUpJournal() {
    policy_.images_kept = 1;
    world_.disk().add_directory("/journal");
    world_.disk().write_all("/journal/VERSION", {});
    EXPECT_TRUE(
        world_.wait(registry_->update({.key = key_, .target = "zk://z/b", .txid = TxId{500}})));
    begin_term();
    apply(1000);
  }
  ~BackedUpJournal() noexcept override {}

  kj::Own<BackupRegistry> open() {
    return registry_in_store(world_.seams(), directory_address("/journal"));
  }
  void begin_term(const std::string& own_backup = "") {
    start();
    checkpointer_->wait_for_backups(kj::heap<PurgeGate>(world_.seams(), open(), own_backup));
  }
  void checkpoint() { EXPECT_TRUE(world_.wait(checkpointer_->run())); }
  BackupEntry entry() { return world_.wait(registry_->find(key_)).value().value_or(BackupEntry()); }
  void report(std::uint64_t txid, bool is_copying = false) {
    BackupEntry changed = entry();
    changed.txid = TxId{txid};
    changed.is_copying = is_copying;
    EXPECT_TRUE(world_.wait(registry_->update(changed)));
  }
  std::uint64_t purged() const {
    return journal_.purges.empty() ? 0 : std::ranges::max(journal_.purges);
  }

  const std::string key_ = follower_key("far", "zk://z/b");
  kj::Own<BackupRegistry> registry_ = open();
};

TEST_F(BackedUpJournal, R131_asks_for_a_round_and_purges_the_rest_after_that_round) {
  checkpoint();
  EXPECT_EQ(purged(), 500U);
  EXPECT_EQ(entry().request, BackupEntry::Request::kPurge);
  report(1000);
  world_.run_for(seconds(5));
  EXPECT_EQ(purged(), 1000U);
  EXPECT_EQ(saves_, 1);
}

TEST_F(BackedUpJournal, R131_waits_for_the_own_backup_before_its_first_round) {
  report(1000);
  begin_term("file:///backup");
  checkpoint();
  EXPECT_EQ(purged(), 0U);
}

TEST_F(BackedUpJournal, R131_raises_the_alarm_long_before_it_gives_a_backup_up) {
  checkpoint();
  world_.run_for(kBackupWaitAlarm - seconds(30));
  EXPECT_EQ(checkpointer_->backup_problem(), "");
  world_.run_for(seconds(60));
  EXPECT_THAT(checkpointer_->backup_problem(), ::testing::HasSubstr("zk://z/b stays at txid 500"));
  world_.run_for(kBackupWaitMax - 2 * kBackupWaitAlarm);
  EXPECT_EQ(purged(), 500U);
  world_.run_for(2 * kBackupWaitAlarm);
  EXPECT_EQ(purged(), 1000U);
  EXPECT_THAT(checkpointer_->backup_problem(), ::testing::HasSubstr("may get a gap"));
  report(1000);
  world_.run_for(seconds(30));
  EXPECT_EQ(checkpointer_->backup_problem(), "");
}

TEST_F(BackedUpJournal, R131_counts_the_wait_across_terms) {
  for (int term = 0; term < 4; ++term) {
    EXPECT_LE(purged(), 500U);
    begin_term();
    apply(1);
    checkpoint();
    world_.run_for(seconds(kBackupWaitMax) / 4 + kBackupWaitAlarm);
  }
  EXPECT_EQ(purged(), 1004U);
}

TEST_F(BackedUpJournal, R131_keeps_the_whole_log_for_a_corrupt_entry) {
  world_.disk().flip_bits("/journal/backups/" + key_, 40);
  checkpoint();
  EXPECT_EQ(purged(), 0U);
}

TEST_F(BackedUpJournal, R132_gives_a_working_backup_its_round_before_a_full_log_goes) {
  world_.disk().set_capacity(1);  // the request and its answer need no new block
  journal_.full = true;
  world_.run_for(seconds(6));
  ASSERT_EQ(entry().request, BackupEntry::Request::kPurge);
  report(500, true);
  world_.run_for(seconds(60));
  EXPECT_EQ(saves_, 0);
  report(1000);
  world_.disk().set_capacity(std::nullopt);
  world_.run_for(seconds(5));
  EXPECT_EQ(purged(), 1000U);
}

TEST_F(BackedUpJournal, R132_does_not_refuse_writes_for_long_because_of_a_silent_backup) {
  journal_.full = true;
  world_.run_for(kBackupAnswerMax + seconds(10));
  EXPECT_EQ(purged(), 1000U);
}

TEST_F(BackedUpJournal, R132_does_not_wait_for_ever_for_a_round_that_has_begun) {
  report(500, true);
  journal_.full = true;
  world_.run_for(kBackupWaitMaxWhenFull + seconds(10));
  EXPECT_EQ(purged(), 1000U);
}

TEST_F(FullJournal, R97_makes_the_next_one_for_a_new_segment_of_a_new_state) {
  journal_.last_txid = 1000;
  fill();
  world_.run_for(seconds(30));
  journal_.last_txid = 1100;
  world_.run_for(seconds(30));
  EXPECT_EQ(saves_, 1);
  apply(100);
  world_.run_for(seconds(30));
  EXPECT_EQ(saves_, 2);
}

TEST_F(FullJournal, R97_makes_none_without_a_finished_segment) {
  journal_.last_txid = 0;
  fill();
  world_.run_for(seconds(30));
  EXPECT_EQ(saves_, 0);
}

TEST_F(FullJournal, R97_makes_none_if_it_is_full_only_for_a_moment) {
  fill();
  world_.run_for(milliseconds(1500));
  journal_.full = false;
  world_.run_for(seconds(30));
  EXPECT_EQ(saves_, 0);
}

TEST_F(FullJournal, R97_makes_none_if_the_program_makes_its_own_checkpoints) {
  policy_.transactions = 0;
  fill();
  world_.run_for(seconds(30));
  EXPECT_EQ(saves_, 0);
}

TEST_F(FullJournal, R97_repeats_an_image_that_does_not_fit_only_when_there_is_room) {
  world_.disk().set_capacity(1);
  fill();
  world_.run_for(std::chrono::minutes(20));
  EXPECT_EQ(saves_, 1);
  world_.disk().set_capacity(std::nullopt);
  journal_.full = false;
  world_.run_for(seconds(30));
  EXPECT_EQ(saves_, 2);
  EXPECT_EQ(checkpointer_->status().last_error, "");
}

TEST_F(FullJournal, R97_retries_after_any_other_failure) {
  world_.disk().inject({.op = SimOp::kSync, .path_part = "fsimage"});
  fill();
  world_.run_for(seconds(30));
  EXPECT_EQ(checkpointer_->status().failed, 1u);
  EXPECT_EQ(checkpointer_->status().succeeded, 1u);
}

TEST_F(CheckpointerTest, a_full_journal_takes_no_image_from_another_disk_for_nothing) {
  journal_.full = true;
  journal_.last_txid = 0;
  start();
  for (int round = 0; round < 3; ++round) {
    apply(1000);
    world_.run_for(seconds(20));
  }
  EXPECT_EQ(images_.images().size(), 2u);
  ASSERT_TRUE(world_.wait(checkpointer_->run(Checkpointer::Purpose::kAsked)));
  EXPECT_EQ(images_.images().size(), 1u);
}

TEST(LogGrowth, counts_from_the_last_mark_that_is_not_above_the_image) {
  LogGrowth growth(TxId{10});
  for (std::uint64_t txid = 11; txid <= 50; ++txid) {
    growth.add({.transactions = 1, .first_txid = txid, .wall_us = txid * 1000});
    growth.mark(TxId{txid});
  }
  const SinceCheckpoint since = growth.since(TxId{45}, TxId{50}, 60'000);
  EXPECT_EQ(since.transactions, 5u);
  EXPECT_EQ(since.log_bytes, 5 * kSectorBytes);
  EXPECT_EQ(since.time, milliseconds(14));
  EXPECT_EQ(growth.since(TxId{20}, TxId{50}, 0).log_bytes, 40 * kSectorBytes) << "forgotten";
  EXPECT_EQ(growth.since(TxId{45}, TxId{50}, 1).time, seconds(0)) << "the clock was set back";
}

}  // namespace
}  // namespace varve
