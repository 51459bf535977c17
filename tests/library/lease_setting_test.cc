// The lease as a setting of the journal: protocol R67.
#include "journal/lease_setting.h"

#include <gmock/gmock.h>

#include "editlog/format/log_level.h"
#include "journal/lease_times.h"
#include "tests/library/replica_hosts.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

class LeaseSetting : public ReplicaHosts {
 protected:
  Configuration configuration() {
    return decode_configuration(as_bytes(cluster_.copy(2).log()->configuration().bytes)).value();
  }
  // The time without a write when the active replica hangs.
  Time after_a_hang() {
    const unsigned hanging = leader();
    process_of(hanging).suspend();
    const Time waited = until_written();
    process_of(hanging).resume();
    rest(seconds(1));
    return waited;
  }
};

TEST_F(LeaseSetting, a_new_journal_has_the_newest_level_and_two_seconds) {
  start();
  EXPECT_EQ(configuration().level, newest_level());
  EXPECT_EQ(configuration().lease_ms, 0u);
  EXPECT_EQ(lease_of(configuration()), seconds(2));
}

TEST_F(LeaseSetting, R67_a_leader_that_hangs_is_replaced_after_the_lease_that_was_set_last) {
  start();
  for (const milliseconds lease : {milliseconds(6000), milliseconds(300)}) {
    ASSERT_TRUE(set_the_lease(lease));
    rest(milliseconds(100));
    const Time waited = after_a_hang();
    EXPECT_GT(waited, lease - milliseconds(60));
    EXPECT_LT(waited, lease + milliseconds(50));
  }
}

TEST_F(LeaseSetting, R67_a_long_lease_outlasts_a_network_that_is_away) {
  start({.lease = minutes(1)});
  each_way_from(1, [this](const auto& from, const auto& to) { network().block(to, from); });
  EXPECT_GE(work(seconds(25)), seconds(24));
  network().heal_all(SimHeal::kDeliver);
  EXPECT_LT(until_written(), milliseconds(10));
  EXPECT_EQ(reigns(), 1u);
  EXPECT_THAT(replica(1).errors, ::testing::IsEmpty());
}

TEST_F(LeaseSetting, a_killed_leader_is_replaced_at_once_under_any_lease) {
  start({.lease = minutes(5)});
  kill_replica(1);
  EXPECT_LT(until_written(), milliseconds(50));
}

TEST_F(LeaseSetting, the_shortest_one_deposes_nobody_when_the_nodes_start_again) {
  start({.lease = milliseconds(300)});
  rest(seconds(2));
  for (unsigned node = 1; node <= 3; ++node) cluster_.kill(node);
  work(milliseconds(600));  // a second would end the term (R159)
  cluster_.start_all();
  work(seconds(2));
  EXPECT_EQ(reigns(), 1u);
}

TEST_F(LeaseSetting, one_out_of_range_changes_nothing) {
  start();
  for (const std::uint32_t lease_ms : {0u, 299u, 300'001u}) {
    EXPECT_FALSE(set_the_lease(milliseconds(lease_ms)));
    const auto changed = with_lease(configuration(), milliseconds(lease_ms));
    ASSERT_FALSE(changed);
    EXPECT_THAT(changed.error().text(), ::testing::HasSubstr("from 300 ms to 300 s"));
  }
  EXPECT_EQ(configuration().lease_ms, 0u);
}

TEST_F(LeaseSetting, a_second_format_does_not_change_it) {
  cluster_.start_all();
  cluster_.format(3, {.lease = seconds(10)});
  cluster_.format(3, {.lease = seconds(10)});
  const FormatPlan other{.lease = seconds(5)};
  const auto again = world().wait(format_quorum(cluster_.client(), cluster_.url(), other, kLease));
  ASSERT_FALSE(again);
  EXPECT_THAT(again.error().text(), ::testing::HasSubstr("begun with an election timeout of 10 s"));
}

}  // namespace
}  // namespace varve
