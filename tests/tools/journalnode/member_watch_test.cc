#include "journal/health/member_watch.h"

#include <gmock/gmock.h>

#include "tests/journal/sim_cluster.h"
#include "tests/support/wiped_directory.h"

namespace varve {
namespace {

using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

// The first of three nodes watches the others.
class MemberWatchTest : public ::testing::Test {
 public:
  ~MemberWatchTest() noexcept override {}

 protected:
  void SetUp() override {
    cluster_.start_all();
    cluster_.format();
  }
  // Looks as often as an open page does.
  std::vector<OtherNode> watch(std::chrono::seconds time) {
    std::vector<OtherNode> others;
    for (auto passed = seconds(0); passed <= time; passed += seconds(1)) {
      others = watch_.look(cluster_.world().wait(cluster_.node(1).status()));
      cluster_.world().run_for(seconds(1));
    }
    return others;
  }
  static std::vector<std::string> silent(const std::vector<OtherNode>& others) {
    std::vector<std::string> addresses;
    for (const OtherNode& other : others)
      if (!other.answers) addresses.push_back(other.address);
    return addresses;
  }

  SimCluster cluster_;
  MemberWatch watch_{cluster_.machine(1).seams()};
};

TEST_F(MemberWatchTest, finds_the_others_well) {
  const auto others = watch(seconds(2));
  ASSERT_EQ(others.size(), 2u);
  for (const OtherNode& other : others) {
    EXPECT_TRUE(other.answers) << other.problem;
    EXPECT_THAT(other.missing, IsEmpty());
  }
}

TEST_F(MemberWatchTest, does_not_take_a_node_of_another_journal_for_a_member) {
  cluster_.kill(3);
  wipe_directory(cluster_.machine(3).disk(), "/journal/rm");
  cluster_.start(3);
  ASSERT_TRUE(cluster_.world().wait(
      format_quorum(cluster_.client(), quorum_url({"n3:8485"}, "rm"), {}, seconds(5))));
  EXPECT_THAT(silent(watch(seconds(2))), ElementsAre("n3:8485"));
}

TEST_F(MemberWatchTest, looks_for_no_node_where_the_journal_has_moved_to_a_directory) {
  NodeStatus status = cluster_.world().wait(cluster_.node(1).status());
  status.journals[0].configuration.members.push_back(
      {Uuid{9, 9}, "file://hill/home", MemberRole::kLearner});
  watch_.look(status);
  cluster_.world().run_for(seconds(5));
  EXPECT_THAT(watch_.look(status), IsEmpty()) << "the other members may be retired";
}

TEST_F(MemberWatchTest, notices_that_a_node_has_died_and_that_it_is_back) {
  watch(seconds(2));
  cluster_.kill(3);
  EXPECT_THAT(silent(watch(seconds(10))), ElementsAre(SimCluster::address_of(3)));
  cluster_.start(3);
  EXPECT_THAT(silent(watch(seconds(10))), IsEmpty());
}

TEST_F(MemberWatchTest, notices_a_node_that_says_nothing) {
  watch(seconds(2));
  cluster_.lose_power(2);
  EXPECT_THAT(silent(watch(seconds(15))), ElementsAre(SimCluster::address_of(2)));
}

TEST_F(MemberWatchTest, notices_a_node_whose_disk_was_emptied) {
  watch(seconds(2));
  cluster_.kill(2);
  wipe_directory(cluster_.machine(2).disk(), "/journal/rm");
  cluster_.start(2);
  const auto others = watch(seconds(10));
  ASSERT_EQ(others.size(), 2u);
  EXPECT_TRUE(others[0].answers);
  EXPECT_THAT(others[0].missing, ElementsAre("rm"));
}

}  // namespace
}  // namespace varve
