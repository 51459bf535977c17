// The disks of a quorum go back: all to a snapshot while replicas run (protocol R39), or some to a
// copy of their files (R142, R143).
#include <map>

#include "fsimage/image_reader.h"
#include "tests/library/accidents.h"
#include "tests/library/three_replicas.h"

namespace varve {
namespace {

using std::chrono::seconds;
using ::testing::HasSubstr;

// The parameter is the number of commits that the journal loses.
class UnloggedState : public ThreeReplicas, public ::testing::WithParamInterface<unsigned> {
 protected:
  void SetUp() override {
    ThreeReplicas::SetUp();
    for (auto& replica : replicas_) {
      replica->options.image_directory = "/rm/images";
      replica->election.stands = false;
    }
    ASSERT_TRUE(old_leader().start());
    ASSERT_TRUE(old_standby().start());
    ASSERT_TRUE(old_leader().lead());
    commit(old_leader(), 1);
    pass(seconds(1));
    for (unsigned node = 1; node <= 3; ++node) {
      cluster_.machine(node).disk().settle();
      snapshots_.emplace(node, cluster_.machine(node).disk().snapshot());
    }
    commit_singly(old_leader(), GetParam());
    pass(seconds(1));
  }
  SimReplica& old_leader() { return *replicas_[0]; }
  SimReplica& old_standby() { return *replicas_[1]; }
  SimReplica& newcomer() { return *replicas_[2]; }

  void commit_singly(SimReplica& replica, unsigned count) {
    for (unsigned i = 0; i < count; ++i) commit(replica, 1);
  }
  void put_the_snapshots_back(seconds then = seconds(5)) {
    for (unsigned node = 1; node <= 3; ++node) cluster_.lose_power(node);
    pass(seconds(1));
    for (const auto& [node, snapshot] : snapshots_) {
      cluster_.machine(node).disk().restore(snapshot);
      cluster_.power_on(node);
    }
    pass(then);
  }
  void expect_unfit_with_its_image(SimReplica& replica) {
    const std::optional<Error> why = replica.core().unfit();
    EXPECT_THAT(why ? why->text() : "it is fit", HasSubstr("went back to an older copy"));
    EXPECT_THAT(replica.core().status().failure, HasSubstr("went back to an older copy"));
    EXPECT_FALSE(replica.leads());
    EXPECT_FALSE(world().wait(replica.core().latest(seconds(1))));
    EXPECT_EQ(replica.state().size(), 1 + GetParam());
    EXPECT_THAT(
        replica.disk().list("/rm/images/unlogged"),
        ::testing::ElementsAre(fmt::format("fsimage_{:019}", replica.core().applied().value)));
  }

 private:
  std::map<unsigned, SimDiskState> snapshots_;
};

// The nodes have just started, so the candidate has no reports yet (R98).
TEST_P(UnloggedState, a_replica_that_is_ahead_of_the_log_does_not_lead) {
  old_leader().kill();
  put_the_snapshots_back(seconds(0));
  ASSERT_FALSE(old_standby().lead());
  expect_unfit_with_its_image(old_standby());
}

TEST_P(UnloggedState, R98_nobody_leads_until_the_replicas_with_the_lost_commits_stop) {
  ASSERT_TRUE(old_leader().step_down());
  pass(seconds(1));
  put_the_snapshots_back();
  for (SimReplica* replica : {&old_leader(), &old_standby()}) {
    ASSERT_FALSE(replica->lead());
    expect_unfit_with_its_image(*replica);
  }
  ASSERT_TRUE(newcomer().start());
  for (SimReplica* replica : {&old_leader(), &old_standby()}) {
    pass(seconds(1));
    const Result<Epoch> refused = newcomer().lead();
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code(), ErrorCode::kDamaged);
    EXPECT_FALSE(newcomer().core().unfit());
    replica->kill();
  }
  pass(seconds(1));
  ASSERT_TRUE(newcomer().lead());
  EXPECT_EQ(newcomer().state().size(), 1U);
}

TEST_P(UnloggedState, a_standby_that_is_ahead_of_the_log_gives_no_latest_view) {
  old_leader().kill();
  ASSERT_TRUE(world().wait(old_standby().core().latest(seconds(1))));
  put_the_snapshots_back();
  EXPECT_FALSE(world().wait(old_standby().core().latest(seconds(10))));
}

TEST_P(UnloggedState, a_standby_applies_nothing_of_the_other_history) {
  old_leader().kill();
  machine_of(old_standby()).suspend();  // so it reports nothing
  put_the_snapshots_back();
  ASSERT_TRUE(newcomer().start());
  ASSERT_TRUE(newcomer().lead());
  commit_singly(newcomer(), 30);
  machine_of(old_standby()).resume();
  pass(seconds(10));
  expect_unfit_with_its_image(old_standby());

  ASSERT_TRUE(old_standby().start());
  pass(seconds(1));
  EXPECT_EQ(old_standby().state(), newcomer().state());
}

TEST_P(UnloggedState, an_image_of_the_lost_history_is_refused_at_the_start) {
  ASSERT_TRUE(world().wait(old_leader().core().checkpoint()));
  old_leader().kill();
  old_standby().kill();
  put_the_snapshots_back();
  ASSERT_TRUE(newcomer().start());
  ASSERT_TRUE(newcomer().lead());
  commit_singly(newcomer(), 30);
  pass(seconds(1));
  const Result<void> started = old_standby().start();  // it has made the image
  ASSERT_FALSE(started);
  EXPECT_THAT(started.error().text(), HasSubstr("went back to an older copy"));
  for (unsigned node = 1; node <= 3; ++node)
    EXPECT_THAT(cluster_.copy(node).images().all(), ::testing::IsEmpty());
}

TEST_P(UnloggedState, has_no_vote_when_states_are_compared) {
  ASSERT_TRUE(world().wait(old_leader().core().checkpoint()));
  pass(seconds(1));
  ASSERT_GT(old_standby().core().checked().txid.value, 0U);
  old_leader().kill();
  put_the_snapshots_back();
  ASSERT_FALSE(old_standby().lead());
  EXPECT_EQ(old_standby().core().checked().txid.value, 0U);
}

TEST_P(UnloggedState, its_image_names_the_build_that_wrote_the_state) {
  old_leader().kill();
  put_the_snapshots_back(seconds(0));
  ASSERT_FALSE(old_standby().lead());
  auto folder = world().wait(old_standby().disk().open_directory("/rm/images/unlogged"));
  const std::string name = old_standby().disk().list("/rm/images/unlogged").front();
  auto file = world().wait(folder.value()->open(name, OpenMode()));
  auto image = world().wait(ImageReader::open(kj::mv(file.value())));
  EXPECT_NE(image.value()->point().schema.transaction_type, 0U);
}

TEST_P(UnloggedState, is_saved_when_its_disk_has_room_again) {
  old_leader().kill();
  put_the_snapshots_back();
  old_standby().disk().set_capacity(0);
  ASSERT_FALSE(old_standby().lead());
  world().run_for(seconds(1));
  ASSERT_TRUE(world().log_contains("keeping the state that is not in the log"));
  old_standby().disk().set_capacity(std::nullopt);
  world().run_for(seconds(31));
  expect_unfit_with_its_image(old_standby());
}

INSTANTIATE_TEST_SUITE_P(LostCommits, UnloggedState, ::testing::Values(1U, 2U, 3U, 5U, 20U));

class RestoredNode : public ThreeReplicas {
 protected:
  void SetUp() override {
    ThreeReplicas::SetUp();
    ASSERT_TRUE(replica().start());
    write(1);
  }
  SimReplica& replica() { return *replicas_[0]; }
  DirectoryAccidents files_of(unsigned node) {
    return {cluster_.machine(node).disk(), "/journal/rm"};
  }
  void write(std::size_t count) {
    ASSERT_NE(next_after(nullptr, seconds(30)), nullptr);
    commit(replica(), count);
    pass(seconds(2));
  }
  // Nodes 1 and 2 acknowledge a second transaction. Then node 2 goes back, and all are down.
  void lose_a_commit_of_node_2() {
    const Accidents::Contents copy = files_of(2).contents();
    cluster_.kill(3);
    write(1);
    replica().kill();
    cluster_.kill(1);
    cluster_.kill(2);
    files_of(2).put_back(copy);
  }
  // The newcomer has no image, and knows nothing of the lost commit.
  SimReplica* elect_a_newcomer() {
    if (!replicas_[1]->start()) return nullptr;
    return next_after(nullptr, seconds(20));
  }
  bool waits(unsigned node) { return cluster_.copy(node).restored().wait().has_value(); }
};

TEST_F(RestoredNode, R143_does_not_vote_until_it_has_heard_all_others) {
  lose_a_commit_of_node_2();
  cluster_.start(2);
  cluster_.start(3);
  EXPECT_EQ(elect_a_newcomer(), nullptr);
  EXPECT_THAT(cluster_.copy(2).status().failure,
              ::testing::AllOf(HasSubstr("with n1:8485;"), HasSubstr("delete /journal/rm/inodes")));
  cluster_.start(1);
  SimReplica* leader = elect_a_newcomer();
  ASSERT_NE(leader, nullptr);
  EXPECT_EQ(leader->state().size(), 2U);
  pass(seconds(2));
  EXPECT_FALSE(cluster_.copy(2).restored().is_pending());
}

TEST_F(RestoredNode, R143_votes_for_no_log_below_the_best_end_that_it_has_heard) {
  lose_a_commit_of_node_2();
  cluster_.start_all();
  pass(seconds(1));
  ASSERT_FALSE(waits(2));
  cluster_.kill(1);
  EXPECT_EQ(elect_a_newcomer(), nullptr);
  // Its vote counts for the log of node 1.
  cluster_.start(1);
  cluster_.kill(3);
  SimReplica* leader = elect_a_newcomer();
  ASSERT_NE(leader, nullptr);
  EXPECT_EQ(leader->state().size(), 2U);
}

TEST_F(RestoredNode, R143_adopts_the_promise_that_it_has_forgotten) {
  const Accidents::Contents copy = files_of(2).contents();
  ASSERT_TRUE(replica().start());
  write(1);
  replica().kill();
  cluster_.kill(2);
  files_of(2).put_back(copy);
  cluster_.start(2);
  pass(seconds(1));
  EXPECT_EQ(cluster_.copy(2).log()->promised(), cluster_.copy(1).log()->promised());
}

TEST_F(RestoredNode, R143_a_cluster_of_copies_with_three_ends_comes_up) {
  const Accidents::Contents oldest = files_of(3).contents();
  write(1);
  const Accidents::Contents older = files_of(2).contents();
  write(1);
  replica().kill();
  for (unsigned node = 1; node <= 3; ++node) cluster_.kill(node);
  files_of(1).put_back(files_of(1).contents());
  files_of(2).put_back(older);
  files_of(3).put_back(oldest);
  cluster_.start_all();
  SimReplica* leader = elect_a_newcomer();
  ASSERT_NE(leader, nullptr);
  EXPECT_EQ(leader->state().size(), 3U);
}

TEST_F(RestoredNode, R142_still_waits_after_a_clean_restart) {
  lose_a_commit_of_node_2();
  cluster_.start(2);
  ASSERT_TRUE(world().wait(cluster_.node(2).stop()));
  cluster_.kill(2);
  cluster_.start(2);
  EXPECT_TRUE(waits(2));
}

TEST_F(RestoredNode, R142_is_noticed_when_the_copy_overwrites_the_files_in_place) {
  const Accidents::Contents copy = files_of(2).contents();
  replica().kill();
  ASSERT_TRUE(world().wait(cluster_.node(2).stop()));
  for (unsigned node = 1; node <= 2; ++node) cluster_.kill(node);
  for (const auto& [path, bytes] : copy) cluster_.machine(2).disk().write_all(path, bytes);
  cluster_.start(2);
  EXPECT_TRUE(waits(2));
}

// The files of release 0.8.0 have no record either.
TEST_F(RestoredNode, R142_votes_when_the_operator_has_deleted_the_record) {
  lose_a_commit_of_node_2();
  files_of(2).remove("/journal/rm/inodes");
  cluster_.start(2);
  cluster_.start(3);
  EXPECT_NE(elect_a_newcomer(), nullptr);
}

TEST_F(RestoredNode, R142_a_restart_and_a_power_loss_make_no_copy) {
  replica().kill();
  cluster_.kill(1);
  cluster_.kill(2);
  cluster_.start(2);
  cluster_.lose_power_and_all_unsynced(3);
  EXPECT_FALSE(waits(2) || waits(3));
  EXPECT_NE(elect_a_newcomer(), nullptr);
}

}  // namespace
}  // namespace varve
