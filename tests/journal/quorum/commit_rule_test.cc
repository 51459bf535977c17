// The rule against its definition, for every small configuration and every set of acknowledgements.
#include "journal/quorum/rules/commit_rule.h"

#include <gtest/gtest.h>

namespace varve {
namespace {

constexpr std::uint64_t kTxids = 3;  // each member acknowledged 0 to this

std::vector<Acknowledgement> acknowledgements_of(const Configuration& configuration,
                                                 std::uint64_t number) {
  std::vector<Acknowledgement> all;
  for (const Member& member : configuration.members) {
    all.push_back({member.role, TxId{number % (kTxids + 1)}});
    number /= kTxids + 1;
  }
  return all;
}

// Protocol R18, word for word.
bool is_committed(const std::vector<Acknowledgement>& all, std::uint64_t txid) {
  unsigned voters = 0;
  unsigned voters_for = 0;
  for (const Acknowledgement& a : all) {
    if (a.role == MemberRole::kVoter) ++voters;
    if (a.role == MemberRole::kVoter && a.txid.value >= txid) ++voters_for;
  }
  return 2 * voters_for > voters;
}

TxId highest_committed(const std::vector<Acknowledgement>& all) {
  std::uint64_t highest = 0;
  for (std::uint64_t txid = 1; txid <= kTxids; ++txid)
    if (is_committed(all, txid)) highest = txid;
  return TxId{highest};
}

Configuration configuration_of(unsigned voters, unsigned learners) {
  Configuration configuration;
  const auto add = [&](MemberRole role) {
    const auto number = configuration.members.size() + 1;
    configuration.members.push_back(
        {Uuid{number, number}, "n" + std::to_string(number) + ":1", role});
  };
  for (unsigned i = 0; i < voters; ++i) add(MemberRole::kVoter);
  for (unsigned i = 0; i < learners; ++i) add(MemberRole::kLearner);
  return configuration;
}

void check_all_acknowledgements(const Configuration& configuration) {
  std::uint64_t cases = 1;
  for (std::size_t i = 0; i < configuration.members.size(); ++i) cases *= kTxids + 1;
  for (std::uint64_t number = 0; number < cases; ++number) {
    const auto all = acknowledgements_of(configuration, number);
    ASSERT_EQ(acknowledged_by_majority(configuration, all), highest_committed(all))
        << configuration.members.size() << " members, case " << number;
  }
}

TEST(CommitRule, equals_its_definition_for_every_small_configuration) {
  for (unsigned voters = 1; voters <= 5; ++voters)
    for (unsigned learners = 0; learners <= 2 && voters + learners <= 6; ++learners)
      check_all_acknowledgements(configuration_of(voters, learners));
}

TEST(CommitRule, any_two_majorities_share_a_voter) {
  for (unsigned voters = 1; voters <= 9; ++voters) {
    const std::size_t majority = majority_of(configuration_of(voters, 2));
    EXPECT_GT(2 * majority, voters);
    EXPECT_LE(majority, voters);
  }
}

TEST(CommitRule, learners_never_count) {
  const Configuration configuration = configuration_of(1, 3);
  EXPECT_EQ(acknowledged_by_majority(configuration, {{MemberRole::kVoter, TxId{0}},
                                                     {MemberRole::kLearner, TxId{9}},
                                                     {MemberRole::kLearner, TxId{9}},
                                                     {MemberRole::kLearner, TxId{9}}}),
            TxId{0});
}

TEST(CommitRule, nothing_is_committed_without_a_voter) {
  EXPECT_EQ(acknowledged_by_majority(Configuration{}, {}), TxId{0});
}

}  // namespace
}  // namespace varve
