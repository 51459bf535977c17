// The log has filled the disks, under one replica and a client.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "tests/journal/sim_cluster.h"
#include "tests/library/purged_books.h"
#include "tests/library/sim_submitters.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::MatchesRegex;

class FullDisks : public ::testing::TestWithParam<std::string> {
 protected:
  static constexpr std::uint64_t kSegmentBytes = 64U << 10;
  static constexpr std::uint64_t kReserveBytes = 256U << 10;

  ~FullDisks() noexcept override {}
  void SetUp() override {
    world().network().set_delay({std::chrono::microseconds(100), std::chrono::microseconds(300)});
    cluster_.adapt_nodes = [](NodeOptions& node) { node.log.disk_reserve_bytes = kReserveBytes; };
    JournalUrl url = cluster_.url();
    if (GetParam() == "quorum") {
      cluster_.start_all();
      cluster_.format();
    } else {
      const char* elects = GetParam() == "shared" ? "?elect=yes" : "";
      url = parse_journal_url(GetParam() + ":///rm/journal" + elects).value();
    }
    server_ = std::make_unique<SimServer>(world().machine("rm1"), url);
    server_->options.disk_reserve_bytes = kReserveBytes;
    server_->options.checkpoint_transactions = 0;
    server_->options.checkpoint_log_bytes = checkpoint_log_bytes_;
    ASSERT_TRUE(world().wait(server_->start()));
    reign_ = world().wait(core().lead()).value();
    client_ = std::make_unique<SimClient>(world().machine("rm2"), std::nullopt);
    client_->lines().add("rm1:7000");
    for (int i = 0; i < 600; ++i) ASSERT_EQ(write(), "committed");
    world().run_for(std::chrono::seconds(1));
  }

  SimWorld& world() { return cluster_.world(); }
  ReplicaCore& core() { return server_->replica().core(); }
  std::vector<SimDisk*> disks() {
    if (GetParam() != "quorum") return {&server_->machine().disk()};
    return {&cluster_.machine(1).disk(), &cluster_.machine(2).disk(), &cluster_.machine(3).disk()};
  }
  // Nothing is free but the reserve.
  static void fill(SimDisk& disk) {
    constexpr std::uint64_t kLarge = std::uint64_t{1} << 40;
    disk.set_capacity(kLarge);
    disk.set_capacity(kLarge - disk.free_bytes());
  }
  static std::string outcome_of(const Result<Committed>& done) {
    return done ? "committed" : std::string(to_string(done.error().code()));
  }
  std::vector<std::string> write_together(std::size_t count) {
    client_->results.clear();
    for (std::size_t i = 0; i < count; ++i) client_->submit(std::to_string(++submitted_));
    while (client_->results.size() < count) world().run_for(std::chrono::milliseconds(1));
    std::vector<std::string> outcomes;
    for (const Result<Committed>& done : client_->results) {
      outcomes.push_back(outcome_of(done));
      if (done) ++committed_;
    }
    return outcomes;
  }
  std::string write() { return write_together(1).front(); }
  std::string write_until_refused() {
    std::string outcome = write();
    for (int i = 0; i < 2000 && outcome == "committed"; ++i) outcome = write();
    return outcome;
  }
  Result<std::string> checkpoint() { return world().wait(core().checkpoint_on_order()); }

  std::uint64_t checkpoint_log_bytes_ = 0;  // no checkpoint begins by itself
  SimCluster cluster_;
  std::unique_ptr<SimServer> server_;
  std::unique_ptr<SimClient> client_;
  Epoch reign_;
  std::size_t submitted_ = 0;
  std::size_t committed_ = 0;
};
INSTANTIATE_TEST_SUITE_P(Kinds, FullDisks, ::testing::Values("quorum", "shared", "file"),
                         [](const auto& kind) { return kind.param; });

TEST_P(FullDisks, R96_clients_hear_of_it_and_the_leader_stays_until_there_is_room) {
  for (SimDisk* disk : disks()) fill(*disk);
  EXPECT_EQ(write_until_refused(), "no_space");
  world().run_for(std::chrono::minutes(1));
  EXPECT_THAT(write_together(2), ElementsAre("no_space", "no_space"));
  for (SimDisk* disk : disks()) disk->set_capacity(std::nullopt);
  EXPECT_EQ(write(), "committed");
  EXPECT_EQ(core().reign(), reign_);
  EXPECT_EQ(server_->ledger.entries().size(), committed_);
}

TEST_P(FullDisks, R97_one_checkpoint_frees_the_log_with_the_space_of_the_reserve) {
  for (SimDisk* disk : disks()) fill(*disk);
  ASSERT_EQ(write_until_refused(), "no_space");
  for (SimDisk* disk : disks()) fill(*disk);
  const Result<std::string> said = checkpoint();
  ASSERT_TRUE(said) << said.error().text();
  EXPECT_THAT(*said, MatchesRegex("the image of txid [0-9]+ is written\n[1-9][0-9]+ bytes of the "
                                  "log are freed; it begins at txid [0-9]+\n"
                                  "the disk has room again"));
  EXPECT_EQ(write(), "committed");
  EXPECT_EQ(core().reign(), reign_);
  world().run_for(std::chrono::seconds(1));
  if (GetParam() == "shared") return;  // each epoch has a reserve of its own
  const char* reserve = GetParam() == "quorum" ? "/journal/rm/reserve" : "/rm/journal/reserve";
  for (SimDisk* disk : disks()) EXPECT_TRUE(disk->exists(reserve));
}

class FullDisksWithPolicy : public FullDisks {
 protected:
  FullDisksWithPolicy() { checkpoint_log_bytes_ = std::uint64_t{1} << 30; }
  ~FullDisksWithPolicy() noexcept override {}
};
INSTANTIATE_TEST_SUITE_P(Kinds, FullDisksWithPolicy, ::testing::Values("quorum", "shared", "file"),
                         [](const auto& kind) { return kind.param; });

TEST_P(FullDisksWithPolicy, R97_writes_resume_without_an_operator_each_time) {
  for (SimDisk* disk : disks()) fill(*disk);
  // This is twice the log that fits. A client may give up before the checkpoint has ended.
  for (int i = 0; i < 1500; ++i) {
    if (write() == "committed") continue;
    world().run_for(std::chrono::seconds(30));
    ASSERT_EQ(write(), "committed") << i;
  }
  EXPECT_GE(core().status().checkpoint.succeeded, 2U);
  EXPECT_LE(core().status().checkpoint.succeeded, 1500 * kSectorBytes / kSegmentBytes);
  EXPECT_EQ(core().reign(), reign_);
  EXPECT_EQ(server_->ledger.entries().size(), committed_);
}

class FullSharedDirectory : public FullDisks {
 protected:
  ~FullSharedDirectory() noexcept override {}
};
INSTANTIATE_TEST_SUITE_P(Kinds, FullSharedDirectory, ::testing::Values("shared"),
                         [](const auto& kind) { return kind.param; });

TEST_P(FullSharedDirectory, R97_an_image_leaves_room_for_the_log) {
  ASSERT_TRUE(checkpoint());
  const std::uint64_t image = round_up(core().status().checkpoint.last_bytes, kPageBytes);
  ASSERT_EQ(write(), "committed");
  SimDisk& disk = *disks().front();
  const std::vector<std::string> parts = disk.list("/rm/journal/store_0/parts");
  fill(disk);
  // The replica's own image and the shared one would fit, with less than the log's share left.
  disk.set_capacity(disk.snapshot().used_bytes() + (2 * image) + (kReserveBytes / 16));
  const Result<std::string> said = checkpoint();
  ASSERT_FALSE(said);
  EXPECT_THAT(said.error().text(), ::testing::HasSubstr("has no room for an image"));
  EXPECT_EQ(disk.list("/rm/journal/store_0/parts"), parts);
}

class FullNodes : public FullDisks {
 protected:
  ~FullNodes() noexcept override {}
};
INSTANTIATE_TEST_SUITE_P(Kinds, FullNodes, ::testing::Values("quorum"),
                         [](const auto& kind) { return kind.param; });

TEST_P(FullNodes, R96_one_full_node_refuses_nothing_until_another_one_is_down) {
  fill(*disks()[0]);
  for (int i = 0; i < 500; ++i) ASSERT_EQ(write(), "committed");
  cluster_.kill(2);
  world().run_for(std::chrono::seconds(1));
  EXPECT_EQ(write(), "no_space");
  cluster_.start(2);
  EXPECT_EQ(write(), "committed");
  EXPECT_EQ(core().reign(), reign_);
}

TEST_P(FullNodes, R96_a_standby_that_reaches_room_takes_over) {
  SimServer standby(world().machine("rm2"), cluster_.url());
  ASSERT_TRUE(world().wait(standby.start()));
  client_->lines().add("rm2:7000");
  fill(*disks()[0]);
  for (int i = 0; i < 500; ++i) ASSERT_EQ(write(), "committed");
  world().network().cut("rm1", "n2");
  world().run_for(std::chrono::seconds(10));
  EXPECT_TRUE(standby.leads());
  EXPECT_EQ(write(), "committed");
}

TEST_P(FullNodes, R97_a_full_node_gives_up_its_older_image) {
  ASSERT_TRUE(checkpoint());
  for (int i = 0; i < 600; ++i) ASSERT_EQ(write(), "committed");
  for (SimDisk* disk : disks()) fill(*disk);
  ASSERT_EQ(write_until_refused(), "no_space");
  ASSERT_TRUE(checkpoint());
  const TxId image = core().status().checkpoint.last_txid;
  EXPECT_LT(image.value - core().status().first_in_log.value, 2 * kSegmentBytes / kSectorBytes);
}

TEST_P(FullNodes, R97_only_one_image_stays_although_the_first_purge_has_freed_a_segment) {
  ASSERT_TRUE(checkpoint());
  for (int i = 0; i < 600; ++i) ASSERT_EQ(write(), "committed");
  for (SimDisk* disk : disks()) fill(*disk);
  ASSERT_EQ(write_until_refused(), "no_space");
  server_->machine().disk().set_latency({.sync = std::chrono::seconds(1)});
  ASSERT_TRUE(checkpoint());
  for (SimDisk* disk : disks()) EXPECT_EQ(disk->list("/journal/rm/images").size(), 1U);
}

TEST_P(FullNodes, R97_a_node_that_returns_gives_up_its_outdated_log_to_catch_up) {
  ASSERT_TRUE(checkpoint());
  for (int i = 0; i < 1200; ++i) ASSERT_EQ(write(), "committed");
  ASSERT_TRUE(checkpoint());
  world().run_for(std::chrono::seconds(3));
  fill(*disks()[2]);
  cluster_.kill(3);
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 400; ++i) ASSERT_EQ(write(), "committed");
    ASSERT_TRUE(checkpoint());
  }
  cluster_.start(3);
  world().run_for(std::chrono::minutes(2));
  EXPECT_EQ(cluster_.copy(3).images().newest(), cluster_.copy(1).images().newest());
}

TEST_P(FullNodes, R97_a_checkpoint_fails_when_no_node_takes_the_image) {
  for (SimDisk* disk : disks()) disk->set_capacity(1);
  const Result<std::string> said = checkpoint();
  ASSERT_FALSE(said);
  EXPECT_EQ(said.error().code(), ErrorCode::kIo) << said.error().text();
  EXPECT_EQ(core().status().first_in_log, TxId{1});
}

TEST_P(FullNodes, U13_a_transaction_that_has_taken_effect_is_not_refused_for_want_of_space) {
  const SubmissionId id{{Uuid{7, 7}, core().applied()}, 1};
  std::vector<std::string> outcomes;
  const auto note = [&](const Result<Committed>& done) { outcomes.push_back(outcome_of(done)); };
  client_->submit("once", note, &id);
  for (SimDisk* disk : disks()) fill(*disk);
  ASSERT_EQ(write_until_refused(), "no_space");
  client_->submit("once", note, &id);
  EXPECT_EQ(write(), "no_space");
  EXPECT_THAT(outcomes, ElementsAre("committed", "committed"));
}

class StoreForTwoImages : public PurgedBooks {};
INSTANTIATE_TEST_SUITE_P(Kinds, StoreForTwoImages, ::testing::Values("store"), name_of_kind);

TEST_P(StoreForTwoImages, R97_the_older_one_makes_room_and_the_last_one_never) {
  SimStore& store = stores_.at("store://a/rm");
  std::size_t room = 2;
  store.before = [&](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    if (call.verb == SimStoreCall::kCreate && call.name.starts_with("parts/images") &&
        store.names("images/").size() >= room)
      return Result<void>(fail(ErrorCode::kNoSpace, "the quota is used up"));
    return Result<void>();
  };
  for (; room > 0; --room) {
    commit(a(), books::deposit(1));
    EXPECT_EQ(world().wait(a().core().checkpoint_on_order()).has_value(), room == 2);
    EXPECT_EQ(store.names("images/").size(), room);
  }
  store.before = nullptr;
}

}  // namespace
}  // namespace varve
