// Images by standbys, and replicas whose memory is damaged (protocol R42).
#include "library/roles/state_checks.h"

#include "journal/node/lease/replica_table.h"
#include "journal/wire/state_votes.h"
#include "tests/checkpointer/fake_journal.h"
#include "tests/library/three_replicas.h"

namespace varve {
namespace {

using std::chrono::seconds;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

class StateChecksTest : public ThreeReplicas {
 protected:
  void SetUp() override {
    ThreeReplicas::SetUp();
    for (auto& replica : replicas_) replica->options.extra_transactions_kept = 0;
    start_all();
    pass(seconds(1));
  }
  SimReplica& leader() { return *next_after(nullptr); }
  // The standby that makes the images.
  SimReplica& maker() { return leader_is(2) ? *replicas_[1] : *replicas_[2]; }
  SimReplica& other_standby() { return leader_is(0) ? *replicas_[1] : *replicas_[0]; }
  bool leader_is(std::size_t index) { return &leader() == replicas_[index].get(); }

  TxId checkpoint() {
    commit(leader(), 100);
    const auto made = world().wait(leader().core().checkpoint());
    EXPECT_TRUE(made) << made.error().text();
    pass(seconds(3));
    return made.value_or(TxId{0});
  }
  std::vector<std::string> images_of(SimReplica& replica) {
    return replica.disk().list("/rm/images");
  }
  std::vector<std::string> images_on_node(unsigned node) {
    return cluster_.machine(node).disk().list("/journal/rm/images");
  }
  static std::string image(TxId txid) { return fmt::format("fsimage_{:019}", txid.value); }
  void expect_equal_states() {
    pass(seconds(1));
    for (auto& replica : replicas_) EXPECT_EQ(replica->state(), leader().state());
  }
  TxId log_start(unsigned node) { return cluster_.copy(node).log()->start().position.txid; }
};

TEST_F(StateChecksTest, a_standby_makes_the_image_and_all_nodes_have_it) {
  const TxId made = checkpoint();
  for (unsigned node = 1; node <= 3; ++node)
    EXPECT_THAT(images_on_node(node), Contains(image(made))) << node;
  EXPECT_THAT(images_of(maker()), Contains(image(made)));
  EXPECT_THAT(images_of(leader()), Not(Contains(image(made))));
  EXPECT_THAT(images_of(other_standby()), Not(Contains(image(made))));
  for (auto& replica : replicas_) EXPECT_EQ(replica->core().checked().txid, made);
  EXPECT_EQ(leader().core().status().checkpoint.last_txid, made);
}

TEST_F(StateChecksTest, R79_the_active_one_purges_by_the_images_of_the_nodes_and_fetches_none) {
  const auto fill_and_checkpoint = [this] {
    commit(leader(), 1500);
    return checkpoint();
  };
  fill_and_checkpoint();
  EXPECT_EQ(log_start(1), TxId{0}) << "the log is the second copy";
  const TxId second = fill_and_checkpoint();
  const TxId before = log_start(1);
  EXPECT_GT(before, TxId{0});
  EXPECT_THAT(images_of(leader()), Not(Contains(HasSubstr("fsimage"))));
  SimReplica& next = other_standby();
  ASSERT_TRUE(next.lead());
  pass(seconds(3));
  ASSERT_EQ(&leader(), &next);
  fill_and_checkpoint();
  EXPECT_GT(log_start(1), before) << "the images of the last reign count";
  EXPECT_LE(log_start(1), second);
  EXPECT_THAT(images_of(next), Not(Contains(HasSubstr("fsimage"))));
}

TEST_F(StateChecksTest, the_other_standby_makes_the_image_when_the_first_one_dies) {
  commit(leader(), 100);
  auto making = leader().core().checkpoint();
  world().run_for(std::chrono::microseconds(600));  // the mark is on its way
  maker().kill();
  const auto made = world().wait(kj::mv(making));
  ASSERT_TRUE(made) << made.error().text();
  EXPECT_THAT(images_of(other_standby()), Contains(image(*made)));
}

TEST_F(StateChecksTest, the_active_one_makes_the_image_when_the_last_standby_dies) {
  other_standby().kill();
  pass(seconds(1));
  commit(leader(), 100);
  SimReplica* dying = &maker();
  auto making = leader().core().checkpoint();
  world().run_for(std::chrono::microseconds(600));  // the mark is on its way
  dying->kill();
  const auto made = world().wait(kj::mv(making));
  ASSERT_TRUE(made) << made.error().text();
  EXPECT_THAT(images_of(leader()), Contains(image(*made)));
}

TEST_F(StateChecksTest, history_9_nothing_is_purged_for_the_image_of_a_damaged_memory) {
  checkpoint();
  checkpoint();
  const TxId before = log_start(1);
  SimReplica& damaged = maker();
  damaged.ledger().damage_memory();
  const TxId made = checkpoint();
  // Then came a record of checksums, and the active replica asked again.
  const TxId disputed = made.previous().previous();
  const Digest right = leader().core().checked().state;
  for (unsigned node = 1; node <= 3; ++node) {
    EXPECT_EQ(log_start(node), before) << node;
    EXPECT_THAT(images_on_node(node), Contains(image(disputed) + ".damaged")) << node;
    const wire::HeldImage newest = cluster_.copy(node).images().all().front();
    EXPECT_EQ(newest.position.txid, made);
    EXPECT_EQ(newest.state, right) << node;
  }
  expect_equal_states();
  EXPECT_FALSE(damaged.core().checked().made_anew) << "it agrees with the others again";
  EXPECT_THAT(images_of(damaged), Contains(image(disputed) + ".damaged"));
  const TxId good = checkpoint();
  for (unsigned node = 1; node <= 3; ++node)
    EXPECT_THAT(images_on_node(node), Contains(image(good))) << node;
}

// A damaged standby makes two images, and the third replica votes only after both.
class ContestedImage : public StateChecksTest {
 protected:
  // `sync`: how long the standby's disk needs while it makes the second image.
  void expect_that_the_right_image_stays(std::chrono::nanoseconds sync) {
    checkpoint();
    const TxId good = checkpoint();
    commit(leader(), 100);
    SimMachine& late = machine_of(other_standby());
    late.suspend();
    maker().ledger().damage_memory();
    const auto first = world().wait(leader().core().checkpoint());
    pass(std::chrono::milliseconds(200));  // the nodes hear two votes
    maker().disk().set_latency({.sync = sync});
    commit(leader(), 1);
    const auto second = world().wait(leader().core().checkpoint());
    ASSERT_TRUE(first && second);
    late.resume();
    pass(seconds(3));
    for (unsigned node = 1; node <= 3; ++node) {
      EXPECT_THAT(images_on_node(node), Not(Contains(image(*first)))) << node;
      EXPECT_THAT(images_on_node(node), Contains(image(good))) << node;
      EXPECT_LE(log_start(node), good) << node;
    }
    expect_equal_states();
  }
};

TEST_F(ContestedImage, R42_stays_on_the_node_that_got_it) {
  checkpoint();
  commit(leader(), 100);
  SimLink slow;  // the votes arrive before a node hears of the image
  slow.delay = {std::chrono::milliseconds(50), std::chrono::milliseconds(50)};
  for (const char* from : {"n1", "n2", "n3"})
    for (const char* to : {"n1", "n2", "n3"}) world().network().set_link(from, to, slow);
  machine_of(other_standby()).suspend();
  maker().ledger().damage_memory();
  const TxId contested = world().wait(leader().core().checkpoint()).value();
  pass(std::chrono::milliseconds(1500));
  std::vector<std::string> held;
  for (unsigned node = 1; node <= 3; ++node)
    std::ranges::copy(images_on_node(node), std::back_inserter(held));
  EXPECT_THAT(held, Contains(image(contested)).Times(1));
}

TEST_F(ContestedImage, R42_makes_way_for_the_next_one) {
  expect_that_the_right_image_stays(std::chrono::nanoseconds(0));
}

// The nodes hear the active replica's next digest before the next image comes.
TEST_F(ContestedImage, R42_makes_way_for_a_slow_next_one) {
  expect_that_the_right_image_stays(std::chrono::milliseconds(100));
}

TEST_F(StateChecksTest, an_active_replica_with_a_damaged_memory_gives_up) {
  SimReplica& damaged = leader();
  commit(damaged, 100);
  damaged.ledger().damage_memory();
  auto made = world().wait(damaged.core().checkpoint());
  pass(seconds(5));
  EXPECT_FALSE(damaged.leads());
  EXPECT_THAT(damaged.roles, Contains(HasSubstr("not that of 2 others")));
  expect_equal_states();
  commit(leader(), 10);
}

TEST_F(StateChecksTest, a_replica_that_differs_does_not_lead_before_its_state_is_made_anew) {
  commit(leader(), 100);
  SimReplica& damaged = other_standby();
  damaged.ledger().damage_memory();
  checkpoint();
  expect_equal_states();
  ASSERT_TRUE(damaged.lead());
  commit(damaged, 10);
  expect_equal_states();
}

TEST_F(StateChecksTest, a_replica_that_differs_takes_a_newer_image_when_the_older_ones_are_gone) {
  const auto purge = [this] {
    for (int round = 0; round < 3; ++round) {
      commit(leader(), 1500);
      checkpoint();
    }
  };
  purge();
  SimReplica& damaged = other_standby();
  damaged.ledger().damage_memory();
  damaged.disk().inject({.path_part = "/rm/images", .times = SimFault::kForever});
  const TxId disputed = checkpoint();
  purge();
  ASSERT_GT(log_start(1), disputed);
  ASSERT_TRUE(damaged.core().unfit());
  EXPECT_FALSE(damaged.view_if_right());
  damaged.disk().clear_faults();
  pass(seconds(1));
  EXPECT_FALSE(damaged.core().unfit()) << damaged.core().status().failure;
  expect_equal_states();
}

// Its memory is damaged again after each time that its state is made anew.
TEST_F(StateChecksTest, R42_a_state_that_stays_wrong_is_in_the_status_and_in_no_view) {
  SimReplica& damaged = other_standby();
  checkpoint();
  for (int round = 0; round < 4; ++round) {
    EXPECT_TRUE(damaged.view_if_right()) << round;
    damaged.ledger().damage_memory();
    checkpoint();
  }
  commit(leader(), 10);
  pass(seconds(1));
  EXPECT_THAT(damaged.core().status().failure, HasSubstr("not that of 2 others"));
  const Result<View> view = damaged.view_if_right();
  ASSERT_FALSE(view);
  EXPECT_EQ(view.error().code(), ErrorCode::kBusy);
  EXPECT_FALSE(world().wait(damaged.core().latest(seconds(1))));
}

// The active one is to make an image of its own state, while a standby lags behind the mark.
class ConfirmedState : public ::testing::Test {
 protected:
  ConfirmedState() {
    FrozenState frozen;
    frozen.point.position.txid = TxId{5};
    frozen.declare = [](ImageSink&) {};
    checks_.begin(CheckpointMark{"rm2"}, std::move(frozen), images_);
    standby_.applied = TxId{4};
    hear(seconds(1));
    confirming_ = checks_.confirm()
                      .then([this](Result<void>&& result) { confirmed_ = std::move(result); })
                      .eagerlyEvaluate(nullptr);
  }
  ~ConfirmedState() noexcept override {}
  void hear(std::chrono::nanoseconds time) {
    for (auto end = world_.clock().now() + time; world_.clock().now() < end;) {
      EXPECT_FALSE(checks_.compare({standby_}, true));
      world_.run_for(std::chrono::milliseconds(100));
    }
  }
  void standby_says(Digest state) {
    standby_.applied = TxId{5};
    standby_.checked = {.txid = TxId{5}, .state = state};
    hear(seconds(1));
  }

  SimWorld world_{1};
  FakeJournal journal_;
  HostImages images_{world_.seams(), kj::heap<ImageDirectory>(world_.seams(), "/images", Uuid()),
                     journal_};
  StateChecks checks_{world_.seams(), {.name = "rm1"}, [] { return std::uint64_t{0}; }};
  wire::ReplicaInfo standby_;
  std::optional<Result<void>> confirmed_;
  kj::Promise<void> confirming_ = nullptr;
};

TEST_F(ConfirmedState, waits_for_the_standby) {
  hear(seconds(5));
  EXPECT_FALSE(confirmed_) << "the standby has not said what state it has";
  standby_says(checks_.own().state);
  ASSERT_TRUE(confirmed_);
  EXPECT_TRUE(*confirmed_);
}

TEST_F(ConfirmedState, is_refused_when_the_standby_has_another_one) {
  standby_says(Digest{7, 7});
  ASSERT_TRUE(confirmed_);
  ASSERT_FALSE(*confirmed_);
  EXPECT_EQ(confirmed_->error().code(), ErrorCode::kBusy);
}

TEST_F(ConfirmedState, does_not_wait_for_ever) {
  hear(seconds(11));
  ASSERT_TRUE(confirmed_);
  EXPECT_TRUE(*confirmed_);
}

wire::ReplicaInfo saying(std::uint64_t digest, bool made_anew = false) {
  wire::ReplicaInfo replica;
  replica.checked = {TxId{5}, Digest{digest, 0}, made_anew};
  return replica;
}

TEST(StateVotesTest, the_majority_is_right_and_of_two_the_one_that_was_made_anew) {
  const wire::CheckedState own{TxId{5}, Digest{1, 0}, false};
  const wire::CheckedState anew{TxId{5}, Digest{1, 0}, true};
  for (const bool leads : {false, true}) {
    EXPECT_FALSE(is_outvoted(own, leads, {}));
    EXPECT_FALSE(is_outvoted(own, leads, {saying(1)}));
    EXPECT_FALSE(is_outvoted(own, leads, {saying(1), saying(2)}));
    EXPECT_TRUE(is_outvoted(own, leads, {saying(2), saying(2)}));
    EXPECT_FALSE(is_outvoted(anew, leads, {saying(2)}));
    EXPECT_TRUE(is_outvoted(own, leads, {saying(2, true)}));
    EXPECT_EQ(is_outvoted(own, leads, {saying(2)}), !leads) << "one of two must go on";
  }
  EXPECT_FALSE(is_outvoted({TxId{4}, Digest{1, 0}, false}, false, {saying(2), saying(2)}))
      << "of another transaction";
}

// The standby has made a wrong image. It has begun to make its state anew before a node heard its
// digest, so it never votes. The node may set the image aside when that standby has passed it.
TEST(StateVotesTest, a_node_decides_when_the_last_replica_passes_the_image_without_a_vote) {
  SimWorld world(1);
  const wire::HeldImage image{{TxId{5}, {}, {}}, 100, Digest{1, 0}};
  bool disputed = false;
  ReplicaTable table(world.clock(), [&] { disputed = is_disputed(image, table.all()); });
  kj::TwoWayPipe pipe = kj::newTwoWayPipe();
  StreamChannel channel(kj::mv(pipe.ends[0]), "nobody");
  PassedQuestions questions(channel, "nobody");
  wire::ReplicaInfo maker;
  maker.id = world.seams().random.uuid();
  maker.name = "maker";
  maker.applied = TxId{2};
  ReplicaTable::Row of_maker(table, maker, questions);
  const ReplicaTable::Row of_leader(table, saying(2), questions);
  EXPECT_FALSE(disputed);
  maker.applied = TxId{7};
  of_maker.update(maker);
  EXPECT_TRUE(disputed);
}

TEST(StateVotesTest, an_image_needs_more_replicas_than_its_dispute) {
  const wire::HeldImage image{{TxId{5}, {}, {}}, 100, Digest{1, 0}};
  EXPECT_FALSE(is_disputed(image, {}));
  EXPECT_FALSE(is_disputed(image, {saying(1), saying(1), saying(2)}));
  EXPECT_TRUE(is_disputed(image, {saying(1), saying(2)}));
  EXPECT_TRUE(is_disputed(image, {saying(2)}));
  wire::ReplicaInfo late;
  EXPECT_FALSE(is_disputed(image, {saying(2), late})) << "it may agree with the image";
  late.role = wire::ReplicaRole::kUnfit;
  EXPECT_TRUE(is_disputed(image, {saying(2), late}));
  late.role = wire::ReplicaRole::kStandby;
  late.applied = TxId{5};
  late.checked.pending = TxId{5};
  EXPECT_FALSE(is_disputed(image, {saying(2), late})) << "it is busy with that state";
  late.checked.pending = TxId{0};
  EXPECT_TRUE(is_disputed(image, {saying(2), late})) << "it will never say anything of it";
  EXPECT_FALSE(is_disputed({{TxId{5}, {}, {}}, 100, {}}, {saying(2)})) << "of an older version";
}

// Replica number `who` has this digest at that mark.
wire::ReplicaInfo voting(std::uint64_t who, TxId mark, std::uint64_t digest) {
  wire::ReplicaInfo replica;
  replica.id = {who, 0};
  replica.applied = mark;
  replica.checked = {mark, Digest{digest, 0}};
  return replica;
}

TEST(StateVotesTest, R42_a_vote_counts_after_its_replica_has_gone_on) {
  const wire::HeldImage image{{TxId{5}, {}, {}}, 100, Digest{1, 0}};
  const std::vector all{voting(1, TxId{5}, 1), voting(2, TxId{5}, 1), voting(3, TxId{5}, 2)};
  const std::vector later{voting(1, TxId{9}, 7), all[1], all[2]};
  EXPECT_FALSE(is_disputed(image, with_earlier_votes(later, all)));
  const std::vector two{all[0], all[2]};
  EXPECT_TRUE(is_disputed(image, with_earlier_votes({all[0], voting(3, TxId{9}, 7)}, two)));
  EXPECT_FALSE(is_disputed(image, with_earlier_votes({all[0]}, two))) << "it has left";
}

TEST(StateVotesTest, B12_a_state_is_undecided_while_the_missing_votes_could_change_the_result) {
  const TxId mark{5};
  const wire::ReplicaInfo late;
  wire::ReplicaInfo passed;
  passed.applied = mark;
  wire::ReplicaInfo busy = passed;
  busy.checked.pending = mark;
  EXPECT_FALSE(is_undecided(mark, {}));
  EXPECT_FALSE(is_undecided(mark, {voting(1, mark, 1), voting(2, mark, 2)}));
  EXPECT_TRUE(is_undecided(mark, {voting(1, mark, 1), late}));
  EXPECT_TRUE(is_undecided(mark, {voting(1, mark, 1), voting(2, mark, 2), late}));
  EXPECT_FALSE(is_undecided(mark, {voting(1, mark, 1), voting(2, mark, 1), late}));
  EXPECT_TRUE(is_undecided(mark, {voting(1, mark, 1), voting(2, mark, 1), late, busy}));
  EXPECT_TRUE(is_undecided(mark, {late})) << "its report may be old";
  EXPECT_TRUE(is_undecided(mark, {passed, busy}));
  EXPECT_FALSE(is_undecided(mark, {passed, late})) << "no checkpoint record has that txid";
}

TEST(StateVotesTest, only_the_last_votes_of_a_replica_are_kept) {
  std::vector<wire::ReplicaInfo> heard;
  for (std::uint64_t mark = 1; mark <= 20; ++mark)
    for (int told = 0; told < 3; ++told)
      heard = with_earlier_votes({voting(1, TxId{mark}, 1)}, heard);
  std::vector<std::uint64_t> marks;
  for (const wire::ReplicaInfo& vote : heard) marks.push_back(vote.checked.txid.value);
  EXPECT_THAT(marks, ::testing::ElementsAre(20, 19, 18, 17, 16));
}

}  // namespace
}  // namespace varve
