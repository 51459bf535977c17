#include "journal/quorum/quorum_journal.h"

#include <gtest/gtest.h>

#include "journal/admin/journal_source.h"
#include "journal/admin/member_change.h"
#include "tests/editlog/frame_source.h"
#include "tests/journal/noting_watcher.h"
#include "tests/journal/sim_cluster.h"
#include "tests/support/wiped_directory.h"

namespace varve {
namespace {

class QuorumJournalTest : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.start_all();
    cluster_.format();
  }
  void begin() {
    auto opened = rm_.open();
    ASSERT_TRUE(opened) << opened.error().text();
    auto reigns = rm_.reign();
    ASSERT_TRUE(reigns) << reigns.error().text();
  }
  // Node 2 lags by more than the writer keeps in memory.
  void begin_and_leave_node_2_behind() {
    QuorumOptions options;
    options.writer.retained_bytes = 8u << 10;
    options.writer.segment_bytes = 64u << 10;
    ASSERT_TRUE(rm_.open(options));
    ASSERT_TRUE(rm_.reign());
    rm_.append_many(10);
    cluster_.kill(2);
    rm_.append_many(300, 1000);
  }
  void begin_reading() {
    auto opened = rm_.open();
    ASSERT_TRUE(opened) << opened.error().text();
  }
  void pass(std::chrono::nanoseconds time) { cluster_.world().run_for(time); }
  TxId end_of(unsigned node) { return cluster_.copy(node).log()->end().txid; }
  TxId committed_on(unsigned node) { return cluster_.copy(node).log()->committed().txid; }

  SimCluster cluster_;
  SimWriter rm_{cluster_};
};

TEST_F(QuorumJournalTest, an_append_is_durable_on_all_nodes_and_read_back) {
  begin();
  ASSERT_TRUE(rm_.append_and_wait("one"));
  ASSERT_TRUE(rm_.append_and_wait("two"));
  EXPECT_EQ(rm_.read_all(), (std::vector<std::string>{"one", "two"}));
  pass(std::chrono::seconds(1));
  for (unsigned node = 1; node <= 3; ++node) {
    EXPECT_EQ(end_of(node), rm_.writer().end().txid);
    EXPECT_EQ(committed_on(node), rm_.writer().committed().txid);
  }
}

TEST_F(QuorumJournalTest, two_of_three_go_on_when_one_dies_and_it_is_level_again_when_it_is_back) {
  begin();
  rm_.append_many(10);
  cluster_.kill(2);
  rm_.append_many(10);
  cluster_.start(2);
  pass(std::chrono::seconds(5));
  EXPECT_EQ(end_of(2), rm_.writer().end().txid);
}

TEST_F(QuorumJournalTest, a_node_that_was_away_for_long_pulls_segments_from_another_one) {
  begin_and_leave_node_2_behind();
  cluster_.start(2);
  pass(std::chrono::seconds(5));
  EXPECT_EQ(end_of(2), rm_.writer().end().txid);
  EXPECT_GT(cluster_.copy(2).counts().frames_pulled, 100u);
}

TEST_F(QuorumJournalTest, a_new_writer_fences_the_old_one) {
  begin();
  rm_.append_many(3);
  SimWriter other(cluster_, 2);
  ASSERT_TRUE(other.open());
  ASSERT_TRUE(other.reign());
  auto refused = rm_.append_and_wait("late");
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().code() == ErrorCode::kOutcomeUnknown ||
              refused.error().code() == ErrorCode::kFenced);
  ASSERT_TRUE(other.append_and_wait("mine"));
  EXPECT_EQ(other.read_all().back(), "mine");
  EXPECT_EQ(other.read_all().size(), 4u);
}

// Protocol R50. A new segment would cost the first commits of the reign the time in which the nodes
// finalize the old one.
TEST_F(QuorumJournalTest, a_reign_goes_on_in_the_newest_segment_unless_its_schema_is_another_one) {
  begin();
  rm_.append_many(3);
  SimWriter next(cluster_, 2);
  ASSERT_TRUE(next.open());
  ASSERT_TRUE(next.reign());
  next.append_many(3);
  EXPECT_EQ(next.journal().segments().size(), 1u);
  rm_.die();
  ASSERT_TRUE(rm_.open());
  ASSERT_TRUE(rm_.reign({.compiled = "", .transaction_type = 7, .name = "later"}));
  rm_.append_many(3);
  EXPECT_EQ(rm_.journal().segments().size(), 2u);
  pass(std::chrono::seconds(1));
  for (unsigned node = 1; node <= 3; ++node) {
    EXPECT_EQ(cluster_.copy(node).log()->segments().size(), 2u);
    EXPECT_EQ(end_of(node), rm_.writer().end().txid);
  }
}

// State, promise, list of segments, opening for appends, append. No connect is waited for.
TEST_F(QuorumJournalTest, a_reign_begins_after_five_round_trips) {
  constexpr std::chrono::milliseconds kOneWay{20};
  begin_reading();
  cluster_.world().network().set_delay({kOneWay, kOneWay});
  const auto began = cluster_.world().clock().now();
  ASSERT_TRUE(rm_.reign());
  EXPECT_EQ((cluster_.world().clock().now() - began) / kOneWay, 5 * 2);
}

TEST_F(QuorumJournalTest, who_does_not_stand_keeps_no_connection) {
  begin_reading();
  pass(std::chrono::seconds(1));
  EXPECT_EQ(rm_.journal().members().take_connection(SimCluster::address_of(1)).get(), nullptr);
}

TEST_F(QuorumJournalTest, a_kept_connection_that_broke_does_not_delay_the_reign) {
  begin_reading();
  for (const unsigned node : {2u, 3u}) {
    cluster_.kill(node);
    cluster_.start(node);
  }
  const auto began = cluster_.world().clock().now();
  ASSERT_TRUE(rm_.reign());
  EXPECT_LT(cluster_.world().clock().now() - began, CandidacyOptions().retry);
}

TEST_F(QuorumJournalTest, answers_to_the_opening_do_not_count_for_a_candidate) {
  begin_reading();
  for (const unsigned node : {2u, 3u}) cluster_.kill(node);
  EXPECT_FALSE(rm_.reign());
  EXPECT_EQ(cluster_.copy(1).state().promised, Epoch{0});
}

TEST_F(QuorumJournalTest, entries_that_a_dead_writer_left_on_one_node_are_taken_back) {
  begin();
  rm_.append_many(3);
  cluster_.kill(2);
  cluster_.kill(3);
  auto lost = rm_.append("lost");
  pass(std::chrono::seconds(1));
  const TxId before = end_of(1);
  cluster_.kill(1);
  rm_.die();
  cluster_.start(2);
  cluster_.start(3);
  SimWriter other(cluster_, 2);
  ASSERT_TRUE(other.open());
  ASSERT_TRUE(other.reign());
  ASSERT_TRUE(other.append_and_wait("other"));
  cluster_.start(1);
  pass(std::chrono::seconds(5));
  EXPECT_EQ(before.value, 6u);
  EXPECT_EQ(end_of(1), other.writer().end().txid);
  EXPECT_EQ(cluster_.copy(1).counts().cuts, 1u);
  EXPECT_EQ(other.read_all().size(), 4u);
}

TEST_F(QuorumJournalTest, a_best_log_whose_frames_turn_out_rotten_is_left_out) {
  begin();
  rm_.append_many(3);
  cluster_.kill(2);
  cluster_.kill(3);
  auto lost = rm_.append("lost");
  pass(std::chrono::seconds(1));
  rm_.die();
  cluster_.rot(1, "lost");
  cluster_.start(2);
  SimWriter other(cluster_, 2);
  ASSERT_TRUE(other.open());
  auto standing = other.journal().become_writer({"writer", "host", {}});
  pass(std::chrono::seconds(2));
  cluster_.start(3);
  auto writer = cluster_.world().wait(kj::mv(standing));
  ASSERT_TRUE(writer) << writer.error().text();
  EXPECT_EQ((*writer)->end().txid, TxId{6}) << "behind txid 5, which is what the two others have";
}

// The writer has framed everything of its own epoch: a member that knows more has another history.
TEST_F(QuorumJournalTest, a_writer_that_meets_more_committed_than_it_has_framed_stops) {
  begin();
  rm_.append_many(3);
  pass(std::chrono::seconds(1));
  const wire::CopyState state = cluster_.copy(3).state();
  FrameSource source(state.end(), state.namespace_id, state.lineage);
  AppendRequest alien;
  alien.epoch = state.promised;
  alien.writer = state.promised_to;
  alien.prev = state.end();
  // The last frame says that the first one is committed.
  alien.frames = {source.data({10}), source.data({10}), source.data({10})};
  alien.committed = source.end().txid;
  const StoreAnswer stored = cluster_.world().wait(cluster_.copy(3).append(std::move(alien)));
  ASSERT_TRUE(std::holds_alternative<Stored>(stored));
  cluster_.kill(3);
  cluster_.start(3);
  pass(std::chrono::seconds(3));
  const auto refused = rm_.append_and_wait("more");
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().text().find("is committed there"), std::string::npos)
      << refused.error().text();
}

// The member's process still answers from memory, but never hears that anything new is committed.
TEST_F(QuorumJournalTest, a_new_writer_reads_past_a_member_whose_disk_hangs) {
  begin();
  rm_.append_many(3);
  pass(std::chrono::seconds(1));
  const LogPosition known = cluster_.copy(1).log()->committed();
  rm_.die();
  cluster_.machine(1).disk().inject(
      {.times = SimFault::kForever, .error = 0, .delay = std::chrono::hours(10)});
  begin();
  ASSERT_GT(rm_.writer().committed().txid, known.txid);
  auto reader = cluster_.world().wait(rm_.journal().read_after(known));
  kj::Promise<bool> reading = (*reader)->next().then(
      [](Result<std::vector<FrameView>>&& frames) { return frames && !frames->empty(); });
  kj::Promise<bool> late =
      cluster_.world().clock().after(std::chrono::minutes(1)).then([] { return false; });
  EXPECT_TRUE(cluster_.world().wait(reading.exclusiveJoin(kj::mv(late))));
}

// All members have purged what the node misses. To ask another member where its log begins takes
// longer than the time between two attempts.
TEST_F(QuorumJournalTest, a_node_behind_a_purge_returns_over_a_slow_link) {
  begin_and_leave_node_2_behind();
  rm_.bring_images();
  ASSERT_TRUE(cluster_.world().wait(rm_.journal().purge(rm_.writer().committed().txid)));
  SimLink link;
  link.delay = {std::chrono::milliseconds(70), std::chrono::milliseconds(70)};
  cluster_.world().network().set_link(link);
  cluster_.start(2);
  pass(std::chrono::seconds(60));
  EXPECT_EQ(end_of(2), rm_.writer().end().txid);
  EXPECT_EQ(cluster_.copy(2).counts().restarts, 1u);
}

class ReplacedMembers : public ::testing::Test {
 protected:
  ~ReplacedMembers() noexcept override {}
  void SetUp() override {
    cluster_.start_all(6);
    cluster_.format();
    ASSERT_TRUE(cluster_.world().wait(cluster_.client().disk.create_directory("/images")));
    ASSERT_TRUE(rm_.open(remembering()));
    ASSERT_TRUE(rm_.reign());
    rm_.append_many(3);
    NotingWatcher watcher;
    MemberChange change(cluster_.client(2), cluster_.url(), MemberChangeOptions(), watcher);
    for (unsigned node = 1; node <= 3; ++node) {
      ASSERT_TRUE(cluster_.world().wait(
          change.replace(SimCluster::address_of(node), SimCluster::address_of(node + 3))));
      cluster_.kill(node);
    }
    cluster_.world().run_for(std::chrono::seconds(1));
    rm_.die();
  }
  static QuorumOptions remembering() {
    QuorumOptions options;
    options.members_directory = "/images";
    return options;
  }

  SimCluster cluster_{1, 6};
  SimWriter rm_{cluster_};
};

// The addresses in its options are those of nodes 1 to 3, which are gone.
TEST_F(ReplacedMembers, are_found_by_a_writer_that_noted_them) {
  ASSERT_TRUE(rm_.open(remembering()));
  ASSERT_TRUE(rm_.reign());
  EXPECT_EQ(rm_.read_all().size(), 3u);
}

TEST_F(ReplacedMembers, are_not_found_by_a_damaged_note_which_is_reported_and_no_more) {
  cluster_.world().machine("rm1").disk().flip_bits("/images/members", 70);
  EXPECT_FALSE(rm_.open(remembering()));
  EXPECT_TRUE(cluster_.world().log_contains("/images/members"));
  for (unsigned node = 1; node <= 3; ++node) cluster_.start(node);
  EXPECT_TRUE(rm_.open(remembering())) << "removed nodes know who the members are";
}

// The options name nodes 1 to 3. These serve another cluster by now, whose journal has the same
// name. The members are nodes 4 to 6.
class OldAddresses : public ReplacedMembers {
 protected:
  ~OldAddresses() noexcept override {}
  void SetUp() override {
    ReplacedMembers::SetUp();
    own_ = cluster_.copy(4).namespace_id();
    give_away({1, 2, 3});
  }
  // These nodes now belong to another cluster.
  void give_away(const std::vector<unsigned>& nodes) {
    JournalUrl another = cluster_.url();
    another.hosts.clear();
    for (unsigned node : nodes) {
      if (cluster_.runs(node)) cluster_.kill(node);
      wipe_directory(cluster_.machine(node).disk(), "/journal/rm");
      cluster_.start(node);
      another.hosts.push_back(SimCluster::address_of(node));
    }
    ASSERT_TRUE(cluster_.world().wait(
        format_quorum(cluster_.client(2), another, {}, std::chrono::seconds(5))));
  }
  void expect_strangers_untouched() {
    for (unsigned node = 1; node <= 3; ++node)
      EXPECT_EQ(cluster_.copy(node).log()->promised(), Epoch{0}) << node;
  }

  Uuid own_;
};

TEST_F(OldAddresses, that_lead_to_another_journal_are_passed_over_and_reported) {
  const auto opened = rm_.open(remembering());
  ASSERT_TRUE(opened) << opened.error().text();
  ASSERT_TRUE(rm_.reign());
  EXPECT_EQ(rm_.read_all().size(), 3u);
  EXPECT_TRUE(cluster_.world().log_contains("n1:8485 leads to another journal of that name"));
  expect_strangers_untouched();
}

TEST_F(OldAddresses, are_not_taken_over_while_the_own_nodes_are_silent) {
  for (unsigned node = 4; node <= 6; ++node) cluster_.kill(node);
  const auto opened = rm_.open(remembering());
  EXPECT_FALSE(opened && rm_.reign());
  ASSERT_FALSE(opened);
  EXPECT_NE(
      opened.error().text().find("/images belongs to the journal of namespace " + to_hex(own_)),
      std::string::npos)
      << opened.error().text();
  expect_strangers_untouched();
  for (unsigned node = 4; node <= 6; ++node) cluster_.start(node);
  ASSERT_TRUE(rm_.open(remembering()));
  ASSERT_TRUE(rm_.reign());
  EXPECT_EQ(rm_.read_all().size(), 3u);
}

TEST_F(OldAddresses, are_known_by_the_images_too) {
  QuorumOptions options;
  options.namespace_id = own_;
  const auto begun = cluster_.world().clock().now();
  const auto opened = rm_.open(options);
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code(), ErrorCode::kForeign) << opened.error().text();
  EXPECT_LT(cluster_.world().clock().now() - begun, std::chrono::seconds(1))
      << "there is nobody to wait for";
}

TEST_F(OldAddresses, a_reader_goes_on_past_a_member_that_was_given_away) {
  ASSERT_TRUE(rm_.open(remembering()));
  const std::string first = rm_.journal().members().addresses().front();
  give_away({static_cast<unsigned>(first[1] - '0')});
  EXPECT_EQ(rm_.read_all().size(), 3u);
}

TEST_F(QuorumJournalTest, a_purge_moves_where_the_log_begins) {
  begin_and_leave_node_2_behind();
  rm_.bring_images();
  ASSERT_TRUE(cluster_.world().wait(rm_.journal().purge(rm_.writer().committed().txid)));
  const auto log = cluster_.copy(1).log();
  ASSERT_GT(log->start().position.txid, TxId{100});
  EXPECT_EQ(rm_.journal().status().first, log->start().position.txid.next());
  EXPECT_EQ(rm_.journal().status().segments, log->segments().size());
  EXPECT_FALSE(rm_.read_all().empty()) << "it is read from there";
}

// No writer brings the node back, as in a closed quorum.
TEST_F(QuorumJournalTest, the_source_of_a_backup_does_not_begin_before_a_gap) {
  begin_and_leave_node_2_behind();
  rm_.bring_images();
  ASSERT_TRUE(cluster_.world().wait(rm_.journal().purge(rm_.writer().committed().txid)));
  rm_.die();
  cluster_.start(2);
  UnheardWork watcher;
  const auto source = cluster_.world().wait(
      open_quorum_source(cluster_.client(), cluster_.url(), {}, std::nullopt, watcher));
  ASSERT_LT(end_of(2), TxId{100});
  EXPECT_GT(source.value()->start().position.txid, TxId{100});
}

TEST_F(QuorumJournalTest, a_purge_counts_although_the_nodes_take_long_to_remove_the_files) {
  begin_and_leave_node_2_behind();
  rm_.bring_images();
  for (unsigned node : {1, 3})
    cluster_.machine(node).disk().inject({.op = SimOp::kRemove,
                                          .path_part = "edits_0",
                                          .error = 0,
                                          .delay = std::chrono::minutes(1)});
  ASSERT_TRUE(cluster_.world().wait(rm_.journal().purge(rm_.writer().committed().txid)));
  EXPECT_GT(rm_.journal().status().first, TxId{100});
}

TEST_F(QuorumJournalTest,
       reading_without_a_writer_goes_past_a_member_that_was_away_when_the_writer_died) {
  begin();
  rm_.append_many(10);
  for (unsigned node = 1; node <= 3; ++node) {
    cluster_.kill(node);
    rm_.append_many(10);
    pass(std::chrono::seconds(1));  // the others know what is committed
    rm_.die();
    cluster_.start(node);
    begin_reading();
    EXPECT_EQ(rm_.read_all().size(), 10u + 10u * node) << node;
    auto reigns = rm_.reign();
    ASSERT_TRUE(reigns) << reigns.error().text();
    pass(std::chrono::seconds(1));
  }
}

}  // namespace
}  // namespace varve
