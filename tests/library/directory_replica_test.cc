// Replicas whose journal is a directory: one that they share, or one that belongs to a process.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/library/sim_replica.h"

namespace varve {
namespace {

using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

class DirectoryReplicaTest : public ::testing::Test {
 protected:
  ~DirectoryReplicaTest() noexcept override {}
  static JournalUrl url(JournalUrl::Kind kind) {
    JournalUrl url;
    url.kind = kind;
    url.path = "/rm/journal";
    return url;
  }

  SimWorld world_{1};
};

TEST_F(DirectoryReplicaTest, replicas_of_a_shared_directory_follow_and_take_over) {
  SimReplica a(world_, url(JournalUrl::Kind::kShared), "", "/rm/images-a");
  SimReplica b(world_, url(JournalUrl::Kind::kShared), "", "/rm/images-b");
  ASSERT_TRUE(a.start());
  ASSERT_TRUE(b.start());
  ASSERT_TRUE(a.lead());
  a.submit_many(100);
  a.settle();
  world_.run_for(seconds(3));
  EXPECT_EQ(b.state().size(), 100u);
  const auto led = b.lead();
  ASSERT_TRUE(led) << led.error().text();
  b.submit_many(10);
  b.settle();
  EXPECT_THAT(b.errors, IsEmpty());
  world_.run_for(seconds(5));
  EXPECT_EQ(a.state(), b.state());
  EXPECT_THAT(a.roles, ElementsAre(StartsWith("active"), StartsWith("standby")));
}

TEST_F(DirectoryReplicaTest, one_that_starts_behind_a_purge_needs_a_shared_image) {
  SimReplica a(world_, url(JournalUrl::Kind::kShared), "", "/rm/images-a");
  SimReplica b(world_, url(JournalUrl::Kind::kShared), "", "/rm/images-b");
  a.options.extra_transactions_kept = 0;
  ASSERT_TRUE(a.start());
  ASSERT_TRUE(a.lead());
  for (int image = 0; image < 3; ++image) {
    a.submit_many(2000);
    a.settle();
    ASSERT_TRUE(world_.wait(a.core().checkpoint()));
  }
  ASSERT_GT(a.core().status().first_in_log, TxId{1});
  world_.disk().inject({.path_part = "/store_0", .times = SimFault::kForever, .error = ENOENT});
  const auto started = b.start();
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code(), ErrorCode::kDamaged);
  EXPECT_THAT(started.error().text(), HasSubstr("no image at or above it"));
  world_.disk().clear_faults();
  ASSERT_TRUE(b.start());
  EXPECT_EQ(b.state(), a.state());
}

TEST_F(DirectoryReplicaTest, in_a_shared_directory_the_caller_elects_unless_the_address_says_so) {
  SimReplica a(world_, url(JournalUrl::Kind::kShared), "");
  a.election.stands = true;
  ASSERT_TRUE(a.start());
  world_.run_for(seconds(20));
  EXPECT_THAT(a.roles, IsEmpty());
  EXPECT_FALSE(world_.disk().exists("/rm/journal/replicas"));
  EXPECT_FALSE(parse_journal_url("shared:///rm/journal?elect=no").value().elects);
  EXPECT_FALSE(parse_journal_url("shared:///rm/journal?elect=true"));
}

TEST_F(DirectoryReplicaTest, a_local_journal_has_one_replica_which_may_lead_again_and_again) {
  SimReplica a(world_, url(JournalUrl::Kind::kFile), "", "/rm/images-a");
  SimReplica b(world_, url(JournalUrl::Kind::kFile), "", "/rm/images-b");
  ASSERT_TRUE(a.start());
  const auto second = b.start();
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code(), ErrorCode::kLocked);
  for (int reign = 1; reign <= 3; ++reign) {
    const auto led = a.lead();
    ASSERT_TRUE(led) << led.error().text();
    a.submit_many(10);
    a.settle();
    ASSERT_TRUE(a.step_down());
  }
  EXPECT_EQ(a.state().size(), 30u);
  EXPECT_THAT(a.errors, IsEmpty());
}

}  // namespace
}  // namespace varve
