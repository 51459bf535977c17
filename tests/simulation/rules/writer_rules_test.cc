// Which answers a writer counts, and when it changes its members: rules R17, R18, R30 and R31 of
// docs/internals/protocol.md. The test chooses each answer of the nodes.
#include "tests/simulation/rules/writer_rules.h"

namespace varve {
namespace {

TEST_F(ThreeVoters, one_voter_of_three_commits_nothing) {
  begin();
  prove({1});
  EXPECT_EQ(writer_->committed(), reign_.base);
  prove({1, 2});
  EXPECT_EQ(writer_->committed(), writer_->end());
}

// When the writer wakes up, all answers wait in its sockets. Its clock has gone on by more than its
// patience.
TEST_F(ThreeVoters, a_writer_that_slept_reads_what_has_come_before_it_gives_up) {
  begin();
  prove({1, 2, 3});
  append();
  SimMachine& machine = world_.machine("rm1");
  machine.suspend();
  for (unsigned i = 1; i <= 3; ++i) node(i).prove();
  pass(std::chrono::minutes(10));
  ASSERT_LT(writer_->committed().txid, writer_->end().txid);
  machine.resume();
  pass(std::chrono::seconds(1));
  EXPECT_EQ(writer_->committed(), writer_->end());
  append();
  prove({1, 2});
  EXPECT_EQ(writer_->committed(), writer_->end());
}

TEST_F(ThreeVoters, a_writer_that_nobody_answers_gives_up_and_says_who_is_missing) {
  begin();
  prove({1, 2, 3});
  std::string over;
  tasks_.add(writer_->when_over().then([&over](Error&& error) { over = error.text(); }));
  for (unsigned i = 2; i <= 3; ++i) nodes_[i].reset();
  append();
  pass(options_.commit_patience - std::chrono::seconds(1));
  EXPECT_EQ(over, "");
  pass(std::chrono::seconds(2));
  EXPECT_NE(over.find("no majority of the voters has answered for 20 s: "), std::string::npos)
      << over;
  EXPECT_NE(over.find("n3:8485"), std::string::npos) << over;
}

// A clock that jumps by two hours when it is read for the n-th time.
class JumpingClock final : public Clock {
 public:
  explicit JumpingClock(Clock& clock) : clock_(clock) {}
  void jump_at(int look) { looks_left_ = look; }

  std::chrono::nanoseconds now() const override {
    if (looks_left_ > 0 && --looks_left_ == 0) ahead_ += std::chrono::hours(2);
    return clock_.now() + ahead_;
  }
  std::uint64_t wall_us() const override { return clock_.wall_us(); }
  kj::Promise<void> after(std::chrono::nanoseconds delay) override { return clock_.after(delay); }

 private:
  Clock& clock_;
  mutable int looks_left_ = 0;
  mutable std::chrono::nanoseconds ahead_{0};
};

// The segment gets too old while the writer makes the record. The start of the next segment must
// not take the txid that the record names as its own.
TEST_F(ThreeVoters, a_configuration_stands_at_the_txid_that_it_names) {
  const Seams seams = world_.machine("rm1").seams();
  JumpingClock clock(seams.clock);
  options_.roll.age_max = std::chrono::hours(1);
  const Seams jumping{clock, seams.disk, seams.network, seams.random, seams.workers, seams.log};
  writer_ = kj::heap<QuorumWriter>(jumping, reign_, options_);
  tasks_.add(writer_->begin().then([](Result<void>&&) {}));
  for (unsigned look = 1; look <= 4; ++look) {
    append();
    prove({1, 2, 3});
    wire::ChangeRequest request;
    request.change = wire::AddMember{Uuid{look, 9}, "nobody" + std::to_string(look) + ":8485"};
    clock.jump_at(static_cast<int>(look));
    tasks_.add(writer_->change(std::move(request)).then([](Result<void>&&) {}));
    pass();
    EXPECT_EQ(members(), 3 + look);
    EXPECT_EQ(writer_->configuration().txid, writer_->end().txid)
        << "when the clock is looked at for the " << look << ". time";
  }
  tasks_.clear();
  writer_ = nullptr;  // before its clock
}

TEST_F(WriterRules, a_learner_commits_nothing) {
  for (unsigned i = 1; i <= 3; ++i) add_member(i);
  add_member(4, MemberRole::kLearner);
  begin();
  prove({1, 4});
  EXPECT_EQ(writer_->committed(), reign_.base);
}

// The first learner dies before it has caught up.
TEST_F(WriterRules, a_learner_that_died_keeps_no_other_one_from_its_vote) {
  for (unsigned i = 1; i <= 2; ++i) add_member(i);
  for (unsigned i = 3; i <= 4; ++i) add_member(i, MemberRole::kLearner);
  begin();
  prove({1, 2});
  nodes_[3].reset();
  prove({1, 2, 4});
  EXPECT_EQ(writer_->configuration().members[2].role, MemberRole::kLearner);
  EXPECT_EQ(writer_->configuration().members[3].role, MemberRole::kVoter);
}

// An order of an older connection moves node 3 on after it has said where it stands. The others
// have purged what follows the place that it named.
TEST_F(ThreeVoters, R73_a_member_that_moved_on_by_itself_is_asked_where_it_stands) {
  node(1).begin_anew(reign_.base);
  node(2).begin_anew(reign_.base);
  node(3).begin_anew({TxId{2}, Epoch{1}, Digest{3, 4}});
  begin();
  prove({1, 2});
  pass(std::chrono::seconds(1));
  ASSERT_TRUE(node(3).pull());
  node(3).refuse(*node(3).pull(), ErrorCode::kIo);
  prove({1, 2});
  ASSERT_TRUE(node(3).restart()) << "the relay has found the frames purged";
  node(3).begin_anew(reign_.base);
  for (int round = 0; round < 10; ++round) {
    if (node(3).restart()) node(3).refuse(*node(3).restart(), ErrorCode::kRefused);
    prove({1, 2, 3});
  }
  EXPECT_EQ(writer_->members()[2].acknowledged, writer_->end()) << writer_->members()[2].problem;
}

// One address leads to two machines, and one disk is a copy of the other. A frame that one of them
// has acknowledged may be missing on the other.
TEST_F(ThreeVoters, two_live_nodes_with_one_disk_do_not_count) {
  begin();
  prove({1, 2, 3});
  for (const Uuid boot : {Uuid{1, 1}, Uuid{2, 2}, Uuid{3, 3}}) {
    node(3).go_on_as(boot);
    pass(std::chrono::seconds(5));
    ASSERT_TRUE(writer_->members()[2].streaming)
        << "a process that was started again: " << writer_->members()[2].problem;
  }
  node(3).go_on_as({2, 2});
  pass(std::chrono::seconds(5));
  EXPECT_FALSE(writer_->members()[2].streaming);
  EXPECT_NE(writer_->members()[2].problem.find("two nodes answer there"), std::string::npos)
      << writer_->members()[2].problem;
}

// Figure 8 of Raft. A majority has the frame of epoch 4, and a later writer may still choose a log
// of epoch 5 without it.
TEST_F(ThreeVoters, a_frame_of_an_older_epoch_is_not_committed_by_counting_its_copies) {
  FrameSource older(reign_.base);
  reign_.tail = {older.data({100})};
  begin();
  const TxId tail = older.end().txid;
  for (int round = 0; round < 10; ++round) {
    for (unsigned i = 1; i <= 3; ++i) node(i).prove(tail);
    pass();
  }
  EXPECT_EQ(writer_->members()[0].acknowledged, older.end());
  EXPECT_EQ(writer_->members()[1].acknowledged, older.end());
  EXPECT_EQ(writer_->committed(), reign_.base);
  prove({1, 2});
  EXPECT_EQ(writer_->committed(), writer_->end());
}

TEST_F(ThreeVoters, answers_of_another_reign_do_not_count) {
  begin();
  for (int round = 0; round < 10; ++round) {
    for (unsigned i = 1; i <= 3; ++i) node(i).prove(writer_->end().txid, Epoch{4});
    pass();
  }
  EXPECT_EQ(writer_->committed(), reign_.base);
}

TEST_F(ThreeVoters, an_answer_that_names_another_frame_than_was_sent_does_not_count) {
  begin();
  for (unsigned i = 1; i <= 3; ++i)
    node(i).say_stored(node(i).appends().front().number, writer_->end(), kEpoch);
  pass();
  EXPECT_EQ(writer_->committed(), reign_.base);
}

// Another writer may have changed the members, and this one has not seen that record committed.
TEST_F(ThreeVoters, members_are_not_changed_before_a_frame_of_the_own_epoch_is_committed) {
  begin();
  for (unsigned i = 1; i <= 3; ++i) node(i).prove(reign_.base.txid);
  pass();
  ASSERT_EQ(writer_->members()[1].acknowledged, reign_.base) << "there is a majority that keeps up";
  remove(3);
  EXPECT_EQ(members(), 3u);
  prove({1, 2, 3});
  remove(3);
  EXPECT_EQ(members(), 2u);
}

// With two changes at once, two majorities without a common member could decide.
TEST_F(WriterRules, members_are_not_changed_before_the_last_change_is_committed) {
  for (unsigned i = 1; i <= 4; ++i) add_member(i);
  begin();
  prove({1, 2, 3, 4});
  remove(4);
  EXPECT_EQ(members(), 3u);
  remove(3);
  EXPECT_EQ(members(), 3u);
}

}  // namespace
}  // namespace varve
