// The rules of a pair (R53 to R66) that need no cluster: ballots in a store, the pure rules, and a
// real writer with members whose answers the test chooses.
#include <gmock/gmock.h>

#include <chrono>
#include <optional>
#include <string>

#include "base/uuid.h"
#include "editlog/format/log_level.h"
#include "journal/quorum/election/arbiter.h"
#include "journal/quorum/rules/log_choice.h"
#include "store/directory_store.h"
#include "tests/simulation/rules/writer_rules.h"
#include "tests/support/sim_store.h"

namespace varve {
namespace {

constexpr Uuid kFirstDisk{1, 1};
constexpr Uuid kSecondDisk{2, 1};
constexpr Uuid kFirstBallot{7, 4};

Configuration pair_with_ballot(Uuid only = Uuid()) {
  Configuration pair;
  pair.members = {{kFirstDisk, "n1:8485"}, {kSecondDisk, "n2:8485"}};
  pair.level = kBallotLevel;
  pair.ballot = kFirstBallot;
  pair.only = only;
  return pair;
}

Ballot first_ballot() {
  const Configuration pair = pair_with_ballot();
  return {kTestNamespace, pair.ballot, {pair.members[0], pair.members[1]}};
}

// --- Ballots in a store ---

class BallotBox : public ::testing::Test {
 protected:
  BallotBox() { EXPECT_TRUE(world_.wait(create_ballot(*box_, ballot_))); }
  ~BallotBox() noexcept override {}

  bool wins(Uuid disk) {
    return world_.wait(decide_ballot(*box_, ballot_, disk)).value().winner == disk;
  }
  wire::ArbiterState state() { return world_.wait(read_ballot(*box_, ballot_)).value().state; }
  void delete_the_verdict() {
    std::erase_if(store_.objects, [](const auto& one) { return one.first.ends_with("verdict"); });
  }

  SimWorld world_;
  SimStore store_{world_, "store://arbiter/rm"};
  kj::Own<AsyncStore> box_ = store_.connect(world_.clock());
  Ballot ballot_ = first_ballot();
};

TEST_F(BallotBox, R53_the_first_request_wins_and_may_be_repeated) {
  EXPECT_EQ(state(), wire::ArbiterState::kOpen);
  EXPECT_TRUE(wins(kSecondDisk));
  EXPECT_FALSE(wins(kFirstDisk));
  EXPECT_TRUE(wins(kSecondDisk));
  EXPECT_EQ(world_.wait(read_ballot(*box_, ballot_)).value().winner, kSecondDisk);
}

TEST_F(BallotBox, R53_a_deleted_verdict_is_not_given_to_the_loser) {
  EXPECT_TRUE(wins(kFirstDisk));
  delete_the_verdict();
  EXPECT_EQ(state(), wire::ArbiterState::kMissing);
  EXPECT_FALSE(wins(kSecondDisk));
}

TEST_F(BallotBox, R53_two_never_win_while_somebody_deletes_each_verdict) {
  store_.after = [this](const SimStoreCall&) {
    delete_the_verdict();
    return kj::Promise<Result<void>>(ok());
  };
  for (std::uint64_t round = 1; round <= 50; ++round) {
    ballot_.id = {round, 5};
    ASSERT_TRUE(world_.wait(create_ballot(*box_, ballot_)));
    Task<Result<BallotFinding>> first = decide_ballot(*box_, ballot_, kFirstDisk);
    world_.run_for(std::chrono::microseconds(100 * round));
    const Result<BallotFinding> second = world_.wait(decide_ballot(*box_, ballot_, kSecondDisk));
    const bool first_wins =
        world_.wait(kj::mv(first)).value_or(BallotFinding()).winner == kFirstDisk;
    EXPECT_FALSE(first_wins && second && second->winner == kSecondDisk) << round;
  }
}

TEST_F(BallotBox, R54_a_missing_ballot_gives_no_verdict) {
  store_.objects.clear();
  EXPECT_EQ(state(), wire::ArbiterState::kMissing);
  EXPECT_FALSE(wins(kFirstDisk));
  EXPECT_FALSE(wins(kFirstDisk));
  EXPECT_EQ(state(), wire::ArbiterState::kMissing);
}

TEST_F(BallotBox, a_verdict_that_names_no_voter_lets_nobody_win) {
  EXPECT_TRUE(wins(kFirstDisk));
  store_.objects.rbegin()->second.resize(5);
  EXPECT_EQ(state(), wire::ArbiterState::kMissing);
  EXPECT_FALSE(wins(kSecondDisk));
}

TEST_F(BallotBox, removes_only_the_spent_ballots_of_its_own_journal) {
  Ballot foreign = ballot_;
  foreign.namespace_id.high += 1;
  Ballot newer = ballot_;
  newer.id = {8, 5};
  for (const Ballot& other : {foreign, newer})
    ASSERT_TRUE(world_.wait(create_ballot(*box_, other)));
  EXPECT_TRUE(wins(kFirstDisk));
  ASSERT_TRUE(
      world_.wait(remove_ballots(*box_, kTestNamespace, [](Uuid id) { return id.high < 5; })));
  EXPECT_EQ(store_.objects.size(), 4u);
  EXPECT_EQ(state(), wire::ArbiterState::kMissing);
}

TEST_F(BallotBox, refuses_a_store_that_could_give_two_verdicts) {
  const auto check = [this] {
    return world_.wait(check_ballot_box(*box_, kTestNamespace, world_.random()));
  };
  EXPECT_TRUE(check());
  store_.faults.ignores_condition = true;
  EXPECT_EQ(check().error().code(), ErrorCode::kRefused);
  store_.faults.ignores_condition = false;
  store_.after = [this](const SimStoreCall& call) {
    if (call.verb == SimStoreCall::kRemove) store_.objects[call.name] = {};
    return kj::Promise<Result<void>>(ok());
  };
  EXPECT_THAT(check().error().text(), ::testing::HasSubstr("an object that it has removed"));
}

TEST_F(BallotBox, a_verdict_in_a_directory_survives_the_loss_of_power) {
  box_ = directory_store(world_.seams(), "/arbiter");
  ASSERT_TRUE(world_.wait(create_ballot(*box_, ballot_)));
  EXPECT_TRUE(wins(kFirstDisk));
  world_.disk().power_off();
  CrashOutcome outcome;
  outcome.fates.assign(world_.disk().unsynced().size(), UnitFate::lost());
  world_.disk().crash(outcome);
  EXPECT_EQ(world_.disk().list("/arbiter/ballots").size(), 2u);
  EXPECT_FALSE(wins(kSecondDisk));
  EXPECT_TRUE(wins(kFirstDisk));
}

TEST(ArbiterAddress, is_a_store_or_a_shared_directory) {
  EXPECT_EQ(parse_arbiter_address("shared:///mnt/arbiter").value().path, "/mnt/arbiter");
  EXPECT_EQ(parse_arbiter_address("zk://a:2181,b:2181/varve/rm").value().hosts.size(), 2u);
  for (const char* text :
       {"", "/mnt/arbiter", "file:///mnt/a", "shared://mnt", "zk://", "zookeeper"})
    EXPECT_EQ(parse_arbiter_address(text).error().code(), ErrorCode::kInvalidArgument) << text;
}

// --- The pure rules ---

TEST(PairRule, R55_a_verdict_counts_only_for_its_own_ballot) {
  EXPECT_EQ(voting_disks(counted(pair_with_ballot(), {kFirstBallot, kSecondDisk})),
            std::vector{kSecondDisk});
  EXPECT_EQ(counted(pair_with_ballot(), {{8, 4}, kSecondDisk}), pair_with_ballot());
  EXPECT_EQ(counted(pair_with_ballot(), {kFirstBallot, {3, 1}}), pair_with_ballot());
}

TEST(PairRule, R55_a_verdict_does_not_beat_the_restriction) {
  const Configuration pair = pair_with_ballot(kFirstDisk);
  EXPECT_TRUE(settles({kFirstBallot, kFirstDisk}, pair));
  EXPECT_FALSE(settles({kFirstBallot, kSecondDisk}, pair));
}

TEST(PairRule, R56_a_verdict_does_not_make_an_unknown_tail_certain) {
  PromiseAnswer answer;
  answer.address = "n1:8485";
  answer.state.disk = kFirstDisk;
  answer.state.configuration.bytes = encode(pair_with_ballot());
  const BallotVerdict verdict{kFirstBallot, kFirstDisk};
  EXPECT_FALSE(choose_log({answer}).value());
  EXPECT_TRUE(choose_log({answer}, verdict).value());
  answer.state.tail_certain = false;
  EXPECT_FALSE(choose_log({answer}, verdict).value());
}

TEST(PairRule, all_fields_pass_through_the_log_and_the_wire) {
  Configuration pair = pair_with_ballot(kSecondDisk);
  pair.alone_since = TxId{9};
  pair.alone_since_us = 10;
  EXPECT_EQ(decode_configuration(as_bytes(encode(pair))).value(), pair);
  wire::ReplicaInfo replica;
  replica.arbiter = {wire::ArbiterState::kDecided, "zk://a/b", kFirstBallot, kFirstDisk, "why"};
  EXPECT_EQ(wire::decode_replica(as_bytes(wire::encode(replica))).value(), replica);
}

// --- The writer ---

class WriterOfAPair : public WriterRules {
 protected:
  WriterOfAPair() {
    reign_.configuration.level = kBallotLevel;
    options_.arbiter = &arbiter_;
  }
  ~WriterOfAPair() noexcept override {
    tasks_.clear();
    writer_ = nullptr;
  }

  void add_pair() {
    for (unsigned number : {1u, 2u}) add_member(number);
  }
  void add_sole_voter_and_learner() {
    add_member(1);
    add_member(2, MemberRole::kLearner);
  }
  void name_a_ballot() {
    ASSERT_TRUE(world_.wait(create_ballot(*store().connect(world_.clock()), first_ballot())));
    reign_.configuration.ballot = kFirstBallot;
  }
  void kill_node(unsigned number) {
    nodes_[number] = nullptr;
    world_.machine(name_of(number)).kill_connections();
  }
  // Both store one message after the other, until the writer has framed such a configuration.
  void prove_until(const std::function<bool(const Configuration&)>& is_framed) {
    for (int round = 0; !is_framed(writer_->configuration()); ++round) {
      ASSERT_LT(round, 100);
      for (unsigned number : {1u, 2u}) node(number).prove();
      pass(std::chrono::milliseconds(60));
    }
  }
  bool has_verdict() {
    return std::ranges::any_of(store().objects,
                               [](const auto& one) { return one.first.ends_with("verdict"); });
  }
  std::size_t voters() const { return voting_disks(writer_->configuration()).size(); }
  SimStore& store() { return stores_.at("store://arbiter/rm"); }

  SimStores stores_{world_};
  Arbiter arbiter_{world_.machine("rm1").seams(), reign_.journal,
                   parse_arbiter_address("store://arbiter/rm").value()};
};

TEST_F(WriterOfAPair, R57_asks_only_for_a_copy_that_has_stored_the_record) {
  add_pair();
  store().faults.away = true;
  begin();
  prove({1, 2});
  store().faults.away = false;
  pass(std::chrono::seconds(2));
  ASSERT_TRUE(has_ballot(writer_->configuration()));
  kill_node(2);
  pass(std::chrono::seconds(2));
  EXPECT_FALSE(has_verdict());
  prove({1});
  EXPECT_TRUE(has_verdict());
  EXPECT_EQ(voters(), 1u);
}

TEST_F(WriterOfAPair, R58_asks_while_the_reign_begins) {
  add_pair();
  name_a_ballot();
  kill_node(2);
  begin();
  prove({1});
  EXPECT_EQ(writer_->committed(), writer_->end());
  EXPECT_EQ(voters(), 1u);
}

TEST_F(WriterOfAPair, R61_keeps_the_ballot_while_a_voter_may_have_died_unnoticed) {
  add_pair();
  name_a_ballot();
  begin();
  prove({1, 2});
  change({wire::RemoveMember{kSecondDisk}, true});
  for (int round = 0; round < 8; ++round) prove({1});
  EXPECT_EQ(writer_->committed(), writer_->end());
  EXPECT_GT(writer_->configuration().alone_since, TxId{0});
  EXPECT_EQ(members(), 2u);
}

TEST_F(WriterOfAPair, R61_a_missing_ballot_is_dropped_before_the_next_one_is_named) {
  add_pair();
  reign_.configuration.ballot = kFirstBallot;
  begin();
  prove_until([](const Configuration& now) { return now.ballot != kFirstBallot; });
  EXPECT_TRUE(writer_->configuration().ballot.is_nil());
  prove({1, 2});
  EXPECT_TRUE(has_ballot(writer_->configuration()));
}

TEST_F(WriterOfAPair, R61_the_removal_of_a_third_voter_names_no_ballot) {
  add_pair();
  add_member(3);
  begin();
  prove({1, 2, 3});
  remove(3);
  pass(std::chrono::seconds(1));
  EXPECT_EQ(voters(), 2u);
  EXPECT_FALSE(has_ballot(writer_->configuration()));
  prove({1, 2});
  EXPECT_TRUE(has_ballot(writer_->configuration()));
}

TEST_F(WriterOfAPair, R62_the_restriction_stays_until_the_promotion_is_committed) {
  add_sole_voter_and_learner();
  begin();
  prove_until(has_ballot);
  pass(std::chrono::milliseconds(500));
  EXPECT_EQ(writer_->configuration().only, kFirstDisk);
  prove({1, 2});
  EXPECT_TRUE(has_ballot(writer_->configuration()));
  EXPECT_TRUE(writer_->configuration().only.is_nil());
}

// As a new writer finds it when its predecessor has died between the two records.
TEST_F(WriterOfAPair, R62_the_restriction_stays_until_a_frame_of_the_own_epoch_is_committed) {
  add_pair();
  name_a_ballot();
  reign_.configuration.only = kFirstDisk;
  begin();
  pass(std::chrono::milliseconds(500));
  EXPECT_EQ(writer_->configuration().only, kFirstDisk);
  prove({1, 2});
  EXPECT_TRUE(writer_->configuration().only.is_nil());
}

TEST_F(WriterOfAPair, history_6_the_partner_returns_only_after_older_holds) {
  add_sole_voter_and_learner();
  reign_.older_holds_until = world_.machine("rm1").clock().since_boot() + std::chrono::seconds(1);
  begin();
  for (int round = 0; round < 4; ++round) prove({1, 2});
  EXPECT_EQ(voters(), 1u);
  for (int round = 0; round < 3; ++round) prove({1, 2});
  EXPECT_EQ(voters(), 2u);
}

}  // namespace
}  // namespace varve
