#include "journal/wire/newest_members.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace varve {
namespace {

using ::testing::ElementsAre;

Configuration one_member(const std::string& address, std::uint64_t txid) {
  Configuration configuration;
  configuration.txid = TxId{txid};
  configuration.members.push_back({Uuid{1, txid}, address});
  return configuration;
}

// Its log ends in `epoch`, with the record at `txid` that names `address`.
wire::CopyState copy_that_names(const std::string& address, std::uint64_t epoch,
                                std::uint64_t txid) {
  wire::CopyState copy;
  copy.branches.push_back({TxId{txid}, Epoch{epoch}, {}});
  copy.configuration = {TxId{txid}, encode(one_member(address, txid))};
  return copy;
}

TEST(NewestMembers, a_later_term_wins_over_a_higher_txid_in_any_order) {
  const wire::CopyState stale = copy_that_names("stale:1", 2, 90);
  const wire::CopyState current = copy_that_names("current:1", 3, 10);
  NewestMembers stale_first;
  EXPECT_TRUE(stale_first.offer(stale));
  EXPECT_TRUE(stale_first.offer(current));
  EXPECT_THAT(nodes_of(stale_first.configuration()), ElementsAre("current:1"));
  NewestMembers stale_last;
  EXPECT_TRUE(stale_last.offer(current));
  EXPECT_FALSE(stale_last.offer(stale));
  EXPECT_THAT(nodes_of(stale_last.configuration()), ElementsAre("current:1"));
}

TEST(NewestMembers, within_a_term_the_higher_txid_wins) {
  NewestMembers newest;
  newest.offer(copy_that_names("old:1", 3, 10));
  EXPECT_TRUE(newest.is_older_than(Epoch{3}, one_member("new:1", 11)));
  EXPECT_TRUE(newest.offer(Epoch{3}, one_member("new:1", 11)));
  EXPECT_FALSE(newest.offer(copy_that_names("old:1", 3, 10)));
  EXPECT_THAT(nodes_of(newest.configuration()), ElementsAre("new:1"));
}

TEST(NewestMembers, the_same_record_in_a_later_term_is_no_change_and_blocks_older_terms) {
  NewestMembers newest;
  newest.offer(copy_that_names("a:1", 1, 10));
  EXPECT_FALSE(newest.offer(copy_that_names("a:1", 3, 10)));
  EXPECT_FALSE(newest.offer(copy_that_names("stale:1", 2, 90)));
}

TEST(NewestMembers, a_corrupt_copy_counts_only_while_it_is_alone) {
  wire::CopyState corrupt = copy_that_names("corrupt:1", 9, 90);
  corrupt.holed = true;
  NewestMembers newest;
  EXPECT_TRUE(newest.offer(corrupt));
  EXPECT_TRUE(newest.offer(copy_that_names("whole:1", 1, 1)));
  EXPECT_FALSE(newest.offer(corrupt));
}

TEST(NewestMembers, a_directory_is_no_node) {
  Configuration moved = one_member("a:1", 5);
  moved.members.push_back({Uuid{2, 2}, "file://host/journal", MemberRole::kLearner});
  EXPECT_THAT(nodes_of(moved), ElementsAre("a:1"));
}

}  // namespace
}  // namespace varve
