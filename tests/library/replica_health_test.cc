// What a replica tells of its disks, its memory and its refused writes, on each kind of journal.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "journal/health/health_findings.h"
#include "library/roles/health_watch.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"
#include "tests/support/sim_store.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

std::vector<std::string> words_of_health(const wire::ReplicaHealth& health) {
  std::vector<std::string> words;
  for (const HealthFinding& finding : judge_health(health))
    words.emplace_back(word_for(finding.kind));
  return words;
}

TEST(HealthJudge, warns_of_a_disk_by_what_the_replica_needs_and_by_its_size) {
  const auto judge = [](std::uint64_t free_mib, std::uint64_t total_mib) {
    return words_of_health({.disks = {{.free_bytes = free_mib << 20U,
                                       .total_bytes = total_mib << 20U,
                                       .needed_bytes = 64U << 20U}}});
  };
  EXPECT_THAT(judge(63, 500), ElementsAre("disk_full"));
  EXPECT_THAT(judge(127, 500), ElementsAre("disk_nearly_full"));
  EXPECT_THAT(judge(128, 500), IsEmpty());
  EXPECT_THAT(judge(900, 10'000), ElementsAre("disk_nearly_full"));
  EXPECT_THAT(judge(2000, 100'000), IsEmpty());
}

TEST(HealthJudge, tells_only_the_worst_of_two_disks_and_memory_from_four_fifths) {
  wire::ReplicaHealth health{{{wire::ReplicaDisk::Use::kJournal, "/j", 15, 100, 10},
                              {wire::ReplicaDisk::Use::kImages, "/i", 15, 100, 20}},
                             79,
                             100};
  EXPECT_THAT(words_of_health(health), ElementsAre("disk_full"));
  EXPECT_THAT(judge_health(health).front().text, HasSubstr("/i is full"));
  health.memory_bytes = 80;
  EXPECT_THAT(words_of_health(health), ElementsAre("disk_full", "memory_nearly_full"));
  EXPECT_THAT(words_of_health({}), IsEmpty());
}

class WatchedHealth : public ::testing::Test {
 protected:
  ~WatchedHealth() noexcept override {}
  void SetUp() override { watch_.begin(); }
  std::string problem_after(std::chrono::seconds time) {
    world_.run_for(time);
    return watch_.health().write_problem;
  }

  SimWorld world_;
  HealthWatch::Facts facts_;
  std::optional<wire::ReplicaHealth> measured_ = wire::ReplicaHealth();  // nullopt: it hangs
  HealthWatch watch_{world_.seams(),
                     [this]() -> kj::Promise<wire::ReplicaHealth> {
                       if (!measured_) return kj::NEVER_DONE;
                       return wire::ReplicaHealth(*measured_);
                     },
                     [this] { return facts_; }};
};

TEST_F(WatchedHealth, an_append_that_hangs_is_told_although_the_measurement_hangs_too) {
  measured_.reset();
  for (std::uint64_t ended = 0; ended < 20; ++ended) {
    facts_.appends = {.begun = ended + 2, .ended = ended};
    ASSERT_EQ(problem_after(std::chrono::seconds(2)), "") << "the appends are only slow";
  }
  EXPECT_THAT(problem_after(std::chrono::seconds(12)), HasSubstr("an append has not ended"));
  facts_.appends.ended = facts_.appends.begun;
  EXPECT_EQ(problem_after(std::chrono::seconds(20)), "");
}

TEST_F(WatchedHealth, a_refusal_whose_end_only_a_write_could_show_is_forgotten) {
  facts_.appends.refusal = {"the quota is used up", world_.clock().now(), false};
  EXPECT_EQ(problem_after(std::chrono::seconds(20)), "the quota is used up");
  EXPECT_EQ(problem_after(std::chrono::seconds(20)), "");
}

TEST_F(WatchedHealth, the_log_tells_once_of_a_disk_without_room_for_the_next_image) {
  measured_ = {.disks = {{wire::ReplicaDisk::Use::kImages, "/i", 50, 100, 1}}};
  world_.run_for(std::chrono::seconds(5));
  EXPECT_THAT(world_.log_lines(), IsEmpty());
  facts_.image_bytes = 60;
  world_.run_for(std::chrono::minutes(1));
  measured_->disks.front().free_bytes = 200;
  world_.run_for(std::chrono::minutes(1));
  EXPECT_THAT(world_.log_lines(),
              ElementsAre(HasSubstr("the disk of /i is full"), HasSubstr("no disk is full")));
}

class JournalWithoutRoom : public ::testing::TestWithParam<std::string> {
 protected:
  static constexpr const char* kStore = "store://a/rm";

  ~JournalWithoutRoom() noexcept override {}
  void SetUp() override {
    JournalUrl url = cluster_.url();
    if (GetParam() == "quorum") {
      cluster_.start_all();
      cluster_.format();
    } else {
      url = parse_journal_url(GetParam()).value();
    }
    stores_.attach(world().machine("rm1"));
    replica_ = std::make_unique<SimReplica>(world(), url, "rm1");
    replica_->meter = [] {
      return wire::ReplicaHealth{.memory_bytes = 1, .memory_limit_bytes = 9};
    };
    ASSERT_TRUE(replica_->start());
    ASSERT_TRUE(replica_->lead());
  }

  SimWorld& world() { return cluster_.world(); }
  // The images have no room either, so no checkpoint can help.
  std::vector<SimDisk*> disks() {
    if (GetParam() != "quorum") return {&replica_->disk()};
    return {&replica_->disk(), &cluster_.machine(1).disk(), &cluster_.machine(2).disk(),
            &cluster_.machine(3).disk()};
  }
  void write_until_refused() {
    for (int i = 0; i < 200 && replica_->errors.empty(); ++i) {
      replica_->submit_many(100);
      replica_->settle();
    }
    ASSERT_FALSE(replica_->errors.empty());
  }
  void fill() {
    for (SimDisk* disk : disks()) disk->set_capacity(0);
    stores_.at(kStore).faults.full = true;
  }
  void make_room() {
    for (SimDisk* disk : disks()) disk->set_capacity(std::nullopt);
    stores_.at(kStore).faults.full = false;
  }
  std::string problem_after(std::chrono::seconds time) {
    world().run_for(time);
    return replica_->core().health().write_problem;
  }

  SimCluster cluster_;
  SimStores stores_{world()};
  std::unique_ptr<SimReplica> replica_;
};
INSTANTIATE_TEST_SUITE_P(Kinds, JournalWithoutRoom,
                         ::testing::Values("quorum", "shared:///rm/journal?elect=yes",
                                           "file:///rm/journal"),
                         [](const auto& kind) {
                           return kind.param.substr(0, kind.param.find(':'));
                         });

TEST_P(JournalWithoutRoom, the_leader_tells_of_a_refusal_until_there_is_room_and_stays_eligible) {
  fill();
  EXPECT_EQ(problem_after(std::chrono::seconds(2)), "") << "nothing is refused yet";
  ASSERT_NO_FATAL_FAILURE(write_until_refused());
  EXPECT_EQ(problem_after(std::chrono::seconds(60)), replica_->errors.front().text());
  EXPECT_TRUE(world().log_contains("the journal takes no write"));
  EXPECT_TRUE(replica_->leads());
  EXPECT_EQ(replica_->core().status().failure, "");
  EXPECT_TRUE(world().wait(replica_->core().latest(std::chrono::seconds(1))));
  make_room();
  EXPECT_EQ(problem_after(std::chrono::seconds(10)), "") << "no write is needed to find the room";
}

class StoreWithoutRoom : public JournalWithoutRoom {};
INSTANTIATE_TEST_SUITE_P(Kinds, StoreWithoutRoom, ::testing::Values("store://a/rm"),
                         [](const auto& /*kind*/) { return "store"; });

TEST_P(StoreWithoutRoom, the_report_has_the_refusal_until_a_write_commits) {
  fill();
  ASSERT_NO_FATAL_FAILURE(write_until_refused());
  world().run_for(std::chrono::milliseconds(1100));
  EXPECT_THAT(words_of_health(replica_->elections().replicas().front().health),
              ElementsAre("writes_refused"));
  make_room();
  replica_->submit("one");
  replica_->settle();
  EXPECT_EQ(problem_after(std::chrono::seconds(2)), "");
}

class DirectoryWithoutRoom : public JournalWithoutRoom {};
INSTANTIATE_TEST_SUITE_P(Kinds, DirectoryWithoutRoom, ::testing::Values("file:///rm/journal"),
                         [](const auto& /*kind*/) { return "file"; });

TEST_P(DirectoryWithoutRoom, a_term_that_the_disk_has_ended_is_told_until_the_next_term) {
  replica_->disk().set_read_only(true);
  ASSERT_NO_FATAL_FAILURE(write_until_refused());
  replica_->disk().set_read_only(false);
  EXPECT_THAT(problem_after(std::chrono::seconds(60)), HasSubstr("nobody leads"));
  ASSERT_TRUE(replica_->lead());
  EXPECT_EQ(problem_after(std::chrono::seconds(2)), "");
  ASSERT_TRUE(replica_->step_down());
  EXPECT_EQ(problem_after(std::chrono::seconds(10)), "") << "the program has chosen that";
}

}  // namespace
}  // namespace varve
