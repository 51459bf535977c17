#include "journal/quorum/reader/journal_choice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace varve {
namespace {

constexpr Uuid kMeantJournal{1, 1};
constexpr Uuid kStrangeJournal{2, 2};

JournalVote vote_of(char host, Uuid journal, const std::string& members) {
  JournalVote vote{host + std::string(":1"), false, journal, Uuid{std::uint64_t(host), 9}};
  for (const char member : members) vote.members.push_back(member + std::string(":1"));
  return vote;
}
JournalVote host_is_down(char host) {
  return {host + std::string(":1"), false};
}
JournalVote host_is_awaited(char host) {
  return {host + std::string(":1"), true};
}

std::string choice_among(const std::vector<JournalVote>& votes) {
  const Result<JournalChoice> choice = choose_journal(votes);
  if (!choice) return "refused";
  if (choice->namespace_id.is_nil()) return "none";
  return std::string(choice->namespace_id == kMeantJournal ? "ours" : "theirs") +
         (choice->has_majority ? "" : ", so far");
}

TEST(JournalChoice, R125_a_majority_decides_whatever_the_members_are_called) {
  EXPECT_EQ(choice_among({vote_of('a', kStrangeJournal, "abc"), vote_of('b', kMeantJournal, "xyz"),
                          vote_of('c', kMeantJournal, "xyz")}),
            "ours");
  EXPECT_EQ(choice_among({vote_of('a', kMeantJournal, "xyz")}), "ours");
}

TEST(JournalChoice, R125_a_stranger_is_not_chosen_while_the_others_are_down) {
  const std::vector votes{host_is_down('a'), vote_of('b', kStrangeJournal, "xyz"),
                          host_is_down('c')};
  EXPECT_EQ(choice_among(votes), "refused");
  EXPECT_THAT(choose_journal(votes).error().text(),
              ::testing::HasSubstr("a:1 shows none; b:1 has namespace"));
}

TEST(JournalChoice, R125_two_names_of_one_stranger_are_one_vote) {
  std::vector votes{vote_of('a', kStrangeJournal, "xyz"), vote_of('b', kStrangeJournal, "xyz"),
                    vote_of('c', kMeantJournal, "abc")};
  votes[1].voter = votes[0].voter;
  EXPECT_EQ(choice_among(votes), "ours, so far");
}

TEST(JournalChoice, R125_the_survivor_of_a_pair_is_chosen_without_a_wait) {
  EXPECT_EQ(choice_among({vote_of('a', kMeantJournal, "ab"), host_is_awaited('b')}),
            "ours, so far");
  EXPECT_EQ(choice_among({vote_of('a', kMeantJournal, "ab"), vote_of('b', kStrangeJournal, "xy")}),
            "ours, so far");
}

TEST(JournalChoice, R125_a_former_member_in_a_new_cluster_does_not_decide_by_answering_first) {
  const JournalVote reused = vote_of('a', kStrangeJournal, "axy");
  EXPECT_EQ(choice_among({reused, host_is_awaited('b'), host_is_awaited('c')}), "refused");
  EXPECT_EQ(choice_among({reused, host_is_down('b'), vote_of('c', kMeantJournal, "cde")}),
            "refused");
}

TEST(JournalChoice, R125_the_last_member_of_an_old_address_is_chosen) {
  EXPECT_EQ(
      choice_among({host_is_down('a'), host_is_down('b'), vote_of('c', kMeantJournal, "cde")}),
      "ours, so far");
  EXPECT_EQ(choice_among({host_is_down('a'), host_is_awaited('b')}), "none");
}

}  // namespace
}  // namespace varve
