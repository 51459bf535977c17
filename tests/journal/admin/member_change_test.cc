#include "journal/admin/member_change.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "journal/view/quorum_view.h"
#include "tests/journal/noting_watcher.h"
#include "tests/journal/sim_cluster.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

class MemberChangeTest : public ::testing::Test {
 protected:
  ~MemberChangeTest() noexcept override {}
  void SetUp() override {
    cluster_.adapt_nodes = [](NodeOptions& options) {
      options.render_status = [](const NodeStatus& status) {
        return status.journals.empty() ? std::string() : status.journals.front().pull_problem;
      };
    };
    cluster_.start_all(5);
    cluster_.format();
  }
  void begin() {
    ASSERT_TRUE(rm_.open());
    ASSERT_TRUE(rm_.reign());
    rm_.append_many(20);
  }
  MemberChange change() {
    return MemberChange(cluster_.client(2), cluster_.url(), MemberChangeOptions(), watcher_);
  }
  Result<void> add(unsigned node) {
    return cluster_.world().wait(change_.add(SimCluster::address_of(node)));
  }
  Result<void> remove(unsigned node, bool force = false) {
    return cluster_.world().wait(change_.remove(SimCluster::address_of(node), force));
  }
  Result<void> replace(unsigned removed, unsigned added) {
    return cluster_.world().wait(
        change_.replace(SimCluster::address_of(removed), SimCluster::address_of(added)));
  }
  void restart_with(unsigned node, const SimDiskState& disk) {
    cluster_.lose_power(node);
    cluster_.world().run_for(std::chrono::milliseconds(10));
    cluster_.machine(node).disk().restore(disk);
    cluster_.power_on(node);
  }
  std::string members() {
    const QuorumFindings findings = cluster_.world().wait(
        survey_quorum(cluster_.client(2), cluster_.url(5), std::chrono::seconds(1)));
    return members_text(findings.configuration);
  }

  SimCluster cluster_{1, 5};
  SimWriter rm_{cluster_};
  NotingWatcher watcher_;
  MemberChange change_ = change();
};

TEST_F(MemberChangeTest, a_change_that_has_gone_on_by_itself_succeeds_when_it_is_asked_for_again) {
  begin();
  for (int run = 0; run < 2; ++run) {
    MemberChange adding = change();
    EXPECT_TRUE(cluster_.world().wait(adding.add(SimCluster::address_of(4))));
  }
  for (int run = 0; run < 2; ++run) {
    MemberChange removing = change();
    EXPECT_TRUE(cluster_.world().wait(removing.remove(SimCluster::address_of(4), false)));
  }
  cluster_.kill(3);
  const Result<void> silent = add(3);
  ASSERT_FALSE(silent) << "its disk may be another one";
  EXPECT_EQ(silent.error().code(), ErrorCode::kExists);
  for (int run = 0; run < 2; ++run) {
    MemberChange removing = change();
    EXPECT_TRUE(cluster_.world().wait(removing.remove(SimCluster::address_of(3), false)));
  }
  EXPECT_EQ(remove(5).error().code(), ErrorCode::kNotFound) << "it never was a member";
}

TEST_F(MemberChangeTest, three_become_five_and_three_again_while_writing_goes_on) {
  begin();
  ASSERT_TRUE(add(4));
  rm_.append_many(20);
  ASSERT_TRUE(add(5));
  EXPECT_EQ(members(),
            "n1:8485 (voter), n2:8485 (voter), n3:8485 (voter), n4:8485 (voter), n5:8485 (voter)");
  ASSERT_TRUE(remove(1));
  rm_.append_many(20);
  ASSERT_TRUE(remove(2));
  EXPECT_EQ(members(), "n3:8485 (voter), n4:8485 (voter), n5:8485 (voter)");
  rm_.append_many(20);
  EXPECT_EQ(rm_.read_all().size(), 80u);
}

TEST_F(MemberChangeTest, a_copy_with_a_hole_is_mended_after_all_that_it_knew_have_left) {
  begin();
  ASSERT_TRUE(rm_.append_and_wait("rotten"));
  rm_.append_many(5);
  cluster_.world().run_for(std::chrono::seconds(3));
  cluster_.kill(2);
  cluster_.rot(2, "rotten");
  for (const unsigned node : {4, 5}) ASSERT_TRUE(add(node));
  for (const unsigned node : {1, 3}) ASSERT_TRUE(remove(node));
  for (const unsigned node : {1, 3}) cluster_.kill(node);
  cluster_.start(2);
  ASSERT_TRUE(cluster_.copy(2).state().holed);
  cluster_.world().run_for(std::chrono::seconds(60));
  EXPECT_FALSE(cluster_.copy(2).state().holed);
  EXPECT_EQ(cluster_.copy(2).log()->end(), cluster_.copy(4).log()->end());
}

TEST_F(MemberChangeTest, a_node_with_an_old_copy_tells_that_the_leader_refuses_it) {
  const auto verdict = [this](unsigned node) {
    cluster_.world().run_for(std::chrono::seconds(5));
    return verdict_of(cluster_.world().wait(cluster_.node(node).status()));
  };
  begin();
  ASSERT_EQ(verdict(3), "");
  const SimDiskState old = cluster_.machine(3).disk().snapshot();
  rm_.append_many(5);
  ASSERT_EQ(verdict(3), "");
  for (int start = 0; start < 2; ++start) {
    restart_with(3, old);
    EXPECT_THAT(verdict(3), ::testing::ContainsRegex("the leader refuses.*an old copy.*remove it"));
    EXPECT_EQ(verdict(2), "");
  }
  rm_.die();
  begin();
  EXPECT_EQ(verdict(3), "") << "the next leader has no proof, and brings the copy up to date";
}

TEST_F(MemberChangeTest, a_node_with_the_disk_of_another_member_tells_that_it_is_refused) {
  begin();
  restart_with(3, cluster_.machine(2).disk().snapshot());
  cluster_.world().run_for(std::chrono::seconds(5));
  EXPECT_THAT(verdict_of(cluster_.world().wait(cluster_.node(3).status())),
              ::testing::HasSubstr("the leader refuses n3:8485: another disk"));
  EXPECT_EQ(verdict_of(cluster_.world().wait(cluster_.node(2).status())), "");
}

TEST_F(MemberChangeTest, the_leader_does_not_warn_of_a_member_that_it_has_removed) {
  const SimDiskState empty = cluster_.machine(4).disk().snapshot();
  begin();
  restart_with(3, empty);
  cluster_.world().run_for(std::chrono::seconds(5));
  ASSERT_TRUE(cluster_.world().log_contains("sending to n3:8485 has failed"));
  ASSERT_TRUE(remove(3));
  ASSERT_TRUE(add(3));
  cluster_.world().run_for(std::chrono::seconds(5));
  EXPECT_THAT(cluster_.world().log_lines(), Not(Contains(HasSubstr("another disk"))));
}

TEST_F(MemberChangeTest, a_learner_that_has_lost_its_disk_begins_again) {
  begin();
  for (const unsigned node : {4, 5}) {
    const auto join = [&] { return node == 4 ? add(node) : replace(1, node); };
    const SimDiskState empty = cluster_.machine(node).disk().snapshot();
    cluster_.world().network().block("rm1", SimCluster::name_of(node));
    ASSERT_FALSE(join());
    ASSERT_THAT(members(), ::testing::HasSubstr("learner"));
    restart_with(node, empty);
    cluster_.world().network().heal("rm1", SimCluster::name_of(node));
    const Result<void> joined = join();
    ASSERT_TRUE(joined) << joined.error().text();
  }
  EXPECT_EQ(members(), "n2:8485 (voter), n3:8485 (voter), n4:8485 (voter), n5:8485 (voter)");
}

TEST_F(MemberChangeTest, a_reader_does_not_miss_former_members) {
  const auto missing = [this] {
    const QuorumFindings findings = cluster_.world().wait(
        survey_quorum(cluster_.client(2), cluster_.url(5), std::chrono::seconds(1)));
    return log_of_copies(cluster_.client(2), findings, "the journal").value().missing.size();
  };
  begin();
  ASSERT_TRUE(replace(1, 4));
  ASSERT_TRUE(replace(2, 5));
  cluster_.kill(1);
  EXPECT_EQ(missing(), 0U);
  cluster_.kill(3);
  EXPECT_EQ(missing(), 1U);
}

TEST_F(MemberChangeTest, without_a_writer_nothing_is_changed_and_it_is_said_soon) {
  const auto began = cluster_.world().clock().now();
  const auto refused = add(4);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().text(), HasSubstr("no writer is connected"));
  EXPECT_LT(cluster_.world().clock().now() - began, std::chrono::seconds(10));
  begin();
  EXPECT_TRUE(add(4)) << "what was begun is taken up";
}

TEST_F(MemberChangeTest, a_learner_that_cannot_reach_the_others_is_waited_for_with_the_reason) {
  QuorumOptions options;
  options.writer.retained_bytes = 4u << 10;
  ASSERT_TRUE(rm_.open(options));
  ASSERT_TRUE(rm_.reign());
  rm_.append_many(50, 1000);
  for (const char* other : {"n1", "n2", "n3"}) cluster_.world().network().cut("n4", other);
  MemberChangeOptions impatient;
  impatient.stall_patience = std::chrono::seconds(20);
  impatient.difficulty_of = [](const NodeFinding& node) { return node.details; };
  MemberChange adding(cluster_.client(2), cluster_.url(), impatient, watcher_);
  const auto waiting = cluster_.world().wait(adding.add(SimCluster::address_of(4)));
  ASSERT_FALSE(waiting);
  EXPECT_THAT(waiting.error().text(), HasSubstr("connecting to n"));
  EXPECT_THAT(watcher_.steps,
              HasSubstr("waiting for n4:8485, which makes no progress beyond txid 0"));
  cluster_.world().network().heal_all();
  EXPECT_TRUE(add(4));
}

TEST_F(MemberChangeTest, a_removal_waits_for_a_needed_voter_that_catches_up) {
  QuorumOptions options;
  options.writer.retained_bytes = 4U << 10;
  ASSERT_TRUE(rm_.open(options));
  ASSERT_TRUE(rm_.reign());
  cluster_.kill(2);
  rm_.append_many(50, 1000);
  SimWorld& world = cluster_.world();
  cluster_.start(2);
  SimDisk& slow = cluster_.machine(2).disk();
  slow.set_latency({.sync = std::chrono::milliseconds(900)});
  world.run_for(std::chrono::milliseconds(500));
  const auto healing = world.clock()
                           .after(std::chrono::seconds(2))
                           .then([&slow] { slow.set_latency({}); })
                           .eagerlyEvaluate(nullptr);
  const Result<void> removed = remove(3);
  ASSERT_TRUE(removed) << removed.error().text();
  EXPECT_EQ(members(), "n1:8485 (voter), n2:8485 (voter)");
}

TEST_F(MemberChangeTest, a_learner_that_takes_long_for_one_segment_is_waited_for) {
  QuorumOptions options;
  options.writer.retained_bytes = 4u << 10;
  options.writer.segment_bytes = 10u << 20;
  ASSERT_TRUE(rm_.open(options));
  ASSERT_TRUE(rm_.reign());
  rm_.append_many(22, 500'000);
  cluster_.world().run_for(std::chrono::seconds(2));
  cluster_.machine(4).disk().inject({.op = SimOp::kSync,
                                     .path_part = "incoming",
                                     .skip = 2,
                                     .times = SimFault::kForever,
                                     .error = 0,
                                     .delay = std::chrono::seconds(1)});
  MemberChangeOptions impatient;
  impatient.stall_patience = std::chrono::seconds(3);
  MemberChange adding(cluster_.client(2), cluster_.url(), impatient, watcher_);
  const auto added = cluster_.world().wait(adding.add(SimCluster::address_of(4)));
  EXPECT_TRUE(added) << added.error().text();
  EXPECT_EQ(cluster_.copy(4).counts().segments_pulled_whole, 1u);
}

// Each write of a copy that is behind takes longer than the writer waits for one that keeps up.
TEST_F(MemberChangeTest, a_learner_with_slow_syncs_gets_its_vote_under_load) {
  using std::chrono::milliseconds;
  QuorumOptions options;
  options.writer.replication.silence_max = kLease;  // as in a replica
  ASSERT_TRUE(rm_.open(options));
  ASSERT_TRUE(rm_.reign());
  cluster_.machine(4).disk().set_latency({.sync = milliseconds(500)});
  const auto adding = change_.add(SimCluster::address_of(4)).eagerlyEvaluate(nullptr);
  const auto votes = [this] {
    const std::vector<Member>& all = rm_.quorum().configuration().members;
    return all.size() == 4 && all.back().role == MemberRole::kVoter;
  };
  const auto commit_for = [this](int tenths) {
    for (; tenths > 0; --tenths, cluster_.world().run_for(milliseconds(100))) rm_.append_many(1);
  };
  commit_for(300);
  ASSERT_TRUE(votes());
  const TxId committed = rm_.writer().committed().txid;
  commit_for(100);
  EXPECT_GE(rm_.quorum().members().back().acknowledged.txid, committed);
}

TEST_F(MemberChangeTest, the_writer_is_found_behind_whichever_node_it_is_connected_to) {
  begin();
  cluster_.world().network().cut("rm1", "n1");
  cluster_.world().run_for(std::chrono::seconds(60));
  EXPECT_TRUE(remove(1));
}

TEST_F(MemberChangeTest, a_removed_node_says_so_and_serves_nobody_also_after_a_restart) {
  begin();
  ASSERT_TRUE(add(4));
  ASSERT_TRUE(remove(4));
  cluster_.world().run_for(std::chrono::seconds(1));
  for (const bool restarted : {false, true}) {
    if (restarted) {
      cluster_.kill(4);
      cluster_.start(4);
    }
    EXPECT_TRUE(cluster_.copy(4).state().removed) << restarted;
    const JournalIdentity journal{SimCluster::kJournal, rm_.journal().namespace_id(),
                                  rm_.journal().lineage()};
    auto reading = cluster_.world().wait(
        FrameStream::open(cluster_.client(2), SimCluster::address_of(4), journal,
                          {rm_.journal().start()}, LogPosition{}, std::chrono::seconds(5)));
    ASSERT_FALSE(reading);
    EXPECT_EQ(reading.error().code(), ErrorCode::kRefused);
  }
}

// A removed copy holds what the others have purged, but gives it to no reader.
TEST_F(MemberChangeTest, a_removed_node_does_not_say_where_the_log_begins) {
  QuorumOptions options;
  options.writer.segment_bytes = 64u << 10;
  ASSERT_TRUE(rm_.open(options));
  ASSERT_TRUE(rm_.reign());
  rm_.append_many(200, 1000);
  ASSERT_TRUE(add(4));
  ASSERT_TRUE(remove(1));
  cluster_.world().run_for(std::chrono::seconds(1));
  rm_.bring_images();
  ASSERT_TRUE(cluster_.world().wait(rm_.journal().purge(rm_.writer().committed().txid)));
  SimWriter reader(cluster_, 2);
  ASSERT_TRUE(reader.open());
  EXPECT_GT(reader.journal().start().txid, TxId{100});
  EXPECT_LT(reader.read_all().size(), 100u);
}

TEST_F(MemberChangeTest, a_new_member_of_a_purged_journal_has_an_image_before_it_votes) {
  QuorumOptions options;
  options.writer.segment_bytes = 64u << 10;
  ASSERT_TRUE(rm_.open(options));
  ASSERT_TRUE(rm_.reign());
  rm_.append_many(200, 1000);
  rm_.bring_images();
  ASSERT_TRUE(cluster_.world().wait(rm_.journal().purge(rm_.writer().committed().txid)));
  const auto added = add(4);
  ASSERT_TRUE(added) << added.error().text();
  const TxId start = cluster_.copy(4).log()->start().position.txid;
  EXPECT_GT(start, TxId{100});
  EXPECT_GE(cluster_.copy(4).images().newest(), start);
}

// Its log begins with a configuration whose members are all gone.
TEST_F(MemberChangeTest, a_new_member_gets_its_image_from_those_that_are_members_now) {
  QuorumOptions options;
  options.writer.segment_bytes = 64u << 10;
  ASSERT_TRUE(rm_.open(options));
  ASSERT_TRUE(rm_.reign());
  rm_.append_many(200, 1000);
  rm_.bring_images();
  ASSERT_TRUE(cluster_.world().wait(rm_.journal().purge(rm_.writer().committed().txid)));
  ASSERT_TRUE(add(4));
  for (const unsigned old : {1u, 2u, 3u}) {
    const auto removed = remove(old);
    ASSERT_TRUE(removed) << removed.error().text();
  }
  for (const unsigned old : {1u, 2u, 3u}) cluster_.kill(old);
  MemberChange adding(cluster_.client(2), cluster_.url(5), MemberChangeOptions(), watcher_);
  const auto added = cluster_.world().wait(adding.add(SimCluster::address_of(5)));
  ASSERT_TRUE(added) << added.error().text();
  const TxId start = cluster_.copy(5).log()->start().position.txid;
  EXPECT_GT(start, TxId{100});
  EXPECT_GE(cluster_.copy(5).images().newest(), start);
}

TEST_F(MemberChangeTest, a_dead_member_is_replaced) {
  begin();
  cluster_.kill(3);
  ASSERT_TRUE(replace(3, 4));
  EXPECT_EQ(members(), "n1:8485 (voter), n2:8485 (voter), n4:8485 (voter)");
  EXPECT_TRUE(replace(3, 4)) << "it was done before";
}

TEST_F(MemberChangeTest, a_learner_that_dies_is_waited_for_and_then_reported) {
  begin();
  cluster_.kill(4);
  EXPECT_FALSE(add(4));
  cluster_.start(4);
  bool added = false;
  {
    kj::Promise<void> adding =
        change_.add(SimCluster::address_of(4)).then([&](Result<void>&& done) {
          added = done.has_value();
        });
    cluster_.world().run_ready();
    cluster_.kill(4);
    cluster_.world().wait(
        adding.exclusiveJoin(cluster_.world().clock().after(std::chrono::seconds(200))));
  }
  EXPECT_FALSE(added);
  cluster_.start(4);
  EXPECT_TRUE(add(4)) << "the same again finishes it";
}

TEST_F(MemberChangeTest, a_removal_without_a_live_majority_must_be_forced) {
  begin();
  cluster_.kill(1);
  cluster_.world().run_for(std::chrono::seconds(1));
  const auto refused = remove(2);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), ErrorCode::kRefused);
  EXPECT_THAT(refused.error().text(), HasSubstr("no majority"));
  EXPECT_EQ(members(), "n1:8485 (voter), n2:8485 (voter), n3:8485 (voter)");
}

TEST_F(MemberChangeTest, wrong_nodes_are_refused_with_those_there_are) {
  begin();
  EXPECT_THAT(remove(4).error().text(),
              AllOf(HasSubstr("n4:8485 is no member"), HasSubstr("n1:8485 (voter)")));
  EXPECT_TRUE(add(2));
  EXPECT_THAT(watcher_.steps, HasSubstr("n2:8485 is a member already"));
  EXPECT_EQ(replace(4, 5).error().code(), ErrorCode::kNotFound);
  EXPECT_EQ(replace(1, 1).error().code(), ErrorCode::kInvalidArgument);
  EXPECT_EQ(members(), "n1:8485 (voter), n2:8485 (voter), n3:8485 (voter)");
}

}  // namespace
}  // namespace varve
