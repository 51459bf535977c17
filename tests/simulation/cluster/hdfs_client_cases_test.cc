// The cases of HDFS's quorum journal in which a writer or its connections fail. testRandomized is
// cluster_simulation itself.
#include <gmock/gmock.h>

#include <tuple>

#include "tests/simulation/cluster/hdfs_case.h"

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;

// The writer loses one node after `i` messages, and another one after `j`. The next writer must
// find everything that was acknowledged.
TEST_F(HdfsCase, testRecoverAfterDoubleFailures) {
  std::vector<std::string> acknowledged;
  for (unsigned i = 0; i < 6; ++i) {
    for (unsigned j = 0; j < 6; ++j) {
      reach(1, {1, 2, 3});
      auto writer = reign(1);
      auto cuts = [&](unsigned node, unsigned after) {
        return world()
            .clock()
            .after(microseconds(300 * after))
            .then([this, node] { world().network().cut("rm1", SimCluster::name_of(node)); })
            .eagerlyEvaluate(nullptr);
      };
      auto first = cuts(1, i);
      auto second = cuts(2, j);
      std::vector<std::string> told;
      kj::Vector<kj::Promise<void>> appending;
      for (unsigned n = 0; n < 3; ++n) {
        const std::string text = "x" + std::to_string(i) + std::to_string(j) + std::to_string(n);
        auto noted = [&told, text](Result<FramePtr>&& frame) {
          if (frame) told.push_back(text);
        };
        appending.add(writer->append(text).then(kj::mv(noted)).eagerlyEvaluate(nullptr));
        pass(milliseconds(1));
      }
      pass(milliseconds(5));
      appending.clear();
      writer->die();
      auto next = reign(2);
      const std::vector<std::string> found = next->read_all();
      acknowledged.insert(acknowledged.end(), told.begin(), told.end());
      for (const std::string& text : acknowledged)
        ASSERT_THAT(found, ::testing::Contains(text)) << i << " " << j;
      append(*next, {"y"});
      next->die();
    }
  }
}

TEST_F(HdfsCase, testCrashAtBeginningOfSegment) {
  auto writer = reign(1);
  append(*writer, {"a", "b", "c"});
  writer->writer().roll();
  writer->die();
  auto next = reign(2);
  EXPECT_THAT(next->read_all(), ElementsAre("a", "b", "c"));
  append(*next, {"d"});
  EXPECT_EQ(level(), "");
  expect_same_segments();
}

// Only one node has the first frame of a segment, and one node is stopped when the next writer
// begins.
class OutOfSyncAtBeginningOfSegment
    : public HdfsCase,
      public ::testing::WithParamInterface<std::tuple<unsigned, unsigned>> {};

TEST_P(OutOfSyncAtBeginningOfSegment, testOutOfSyncAtBeginningOfSegment) {
  const auto [holder, stopped] = GetParam();
  auto writer = reign(1);
  append(*writer, {"a", "b", "c"});
  pass(milliseconds(50));
  writer->writer().roll();
  reach(1, {holder});
  append_in_vain(*writer, "d");
  writer->die();
  cluster_.kill(stopped);
  auto next = reign(2);
  const std::vector<std::string> found = next->read_all();
  EXPECT_EQ(found.size(), holder == stopped ? 3u : 4u);
  append(*next, {"e"});
  cluster_.start(stopped);
  EXPECT_EQ(level(), "");
  expect_same_segments();
}

INSTANTIATE_TEST_SUITE_P(, OutOfSyncAtBeginningOfSegment,
                         ::testing::Combine(::testing::Values(1u, 2u, 3u),
                                            ::testing::Values(1u, 2u, 3u)));

class ChangeWritersLogsOutOfSync : public HdfsCase,
                                   public ::testing::WithParamInterface<unsigned> {};

TEST_P(ChangeWritersLogsOutOfSync, testChangeWritersLogsOutOfSync) {
  const unsigned absent = GetParam();
  write_lengths_3_4_5();
  cluster_.kill(absent);
  auto next = reign(2);
  EXPECT_EQ(next->read_all().size(), absent == 3 ? 4u : 5u);
  append(*next, {"f"});
  cluster_.start(absent);
  EXPECT_EQ(level(), "");
  expect_same_segments();
}

INSTANTIATE_TEST_SUITE_P(, ChangeWritersLogsOutOfSync, ::testing::Values(1u, 2u, 3u));

TEST_F(HdfsCase, testMissFinalizeAndNextStart) {
  auto writer = reign(1);
  append(*writer, {"a"});
  pass(milliseconds(50));
  reach(1, {2, 3});
  for (unsigned i = 0; i < 3; ++i) {
    append(*writer, {"b", "c"});
    writer->writer().roll();
  }
  reach(1, {1, 2, 3});
  append(*writer, {"d"});
  EXPECT_EQ(level(), "");
  expect_same_segments();
}

// The first recovery chose the log with four transactions, and one node has stored its EpochStart.
// The next recovery sees this node and the one with five transactions.
TEST_F(HdfsCase, testRecoverAfterIncompleteRecovery) {
  write_lengths_3_4_5();
  reach(2, {1, 2});
  begin_and_die(2, {2});
  cluster_.kill(1);
  auto next = reign(3);
  EXPECT_THAT(next->read_all(), ElementsAre("a", "b", "c", "d"));
  append(*next, {"f"});
  cluster_.start(1);
  EXPECT_EQ(level(), "");
}

// A log of a newer epoch is chosen, although a log of an older epoch stands beside it.
TEST_F(HdfsCase, testNewerVersionOfSegmentWins) {
  write_two_versions();
  auto next = reign(4);
  EXPECT_THAT(next->read_all(), ElementsAre("a", "b", "c", "d", "e"));
  EXPECT_EQ(level(), "");
}

TEST_F(HdfsCase, testNewerVersionOfSegmentWins2) {
  write_two_versions();
  cluster_.kill(3);
  auto next = reign(4);
  EXPECT_THAT(next->read_all(), ElementsAre("a", "b", "c", "d", "e"));
}

// A node fetches the frames that it has missed, and loses its power before each operation of its
// disk.
TEST_F(HdfsCase, testCrashBetweenSyncLogAndPersistPaxosData) {
  options.writer.retained_bytes = 0;
  options.writer.replication.silence_max = seconds(1);
  auto writer = reign(1);
  for (unsigned operations = 0; operations < 24; ++operations) {
    cluster_.kill(1);
    append(*writer, {"a", "b", "c"});
    writer->writer().roll();
    append(*writer, {std::string(4000, 'd')});
    cluster_.start(1);
    SimDisk& disk = cluster_.machine(1).disk();
    disk.crash_before(disk.operations() + 1 + operations);
    pass(seconds(2));
    disk.crash_before(~std::uint64_t{0});
    if (cluster_.machine(1).is_off()) {
      cluster_.lose_power(1);
      cluster_.power_on(1);
    }
    ASSERT_EQ(level(), "") << operations;
  }
  expect_same_segments();
}

// One node does not answer, and more is submitted than its window takes. The writer goes on, and
// the node catches up when it answers again.
TEST_F(HdfsCase, testQueueLimiting) {
  options.writer.replication.window_bytes = 16u << 10;
  options.writer.retained_bytes = 16u << 10;
  auto writer = reign(1);
  world().network().block("rm1", "n1");
  for (unsigned i = 0; i < 100; ++i) append(*writer, {std::string(2000, 'x')});
  EXPECT_LT(copy(1).log()->end().txid, copy(2).log()->end().txid);
  world().network().heal("rm1", "n1");
  EXPECT_EQ(level(), "");
}

// The writer has purged the frames that a node needs from its memory, and the node reaches no
// member that has them. So the writer must bring it those before any later frame (R73).
TEST_F(HdfsCase, testStopSendingEditsWhenOutOfSync) {
  options.writer.retained_bytes = 0;
  auto writer = reign(1);
  append(*writer, {"a"});
  pass(milliseconds(50));
  cluster_.kill(1);
  append(*writer, {"b", "c", "d"});
  for (const char* other : {"n2", "n3"}) world().network().cut("n1", other);
  cluster_.start(1);
  const TxId end = copy(1).log()->end().txid;
  for (unsigned i = 0; i < 20; ++i) {
    append(*writer, {"e"});
    pass(milliseconds(100));
  }
  EXPECT_EQ(copy(1).log()->end().txid.value, end.value + 23);
  EXPECT_EQ(copy(1).counts().frames, 23u);
  EXPECT_EQ(copy(1).counts().frames_pulled, 0u);
  EXPECT_EQ(level(), "");
}

TEST_F(HdfsCase, TestEpochsAreUnique) {
  std::set<Epoch> epochs;
  for (unsigned i = 0; i < 20; ++i) {
    const unsigned client = 1 + i % 4;
    std::set<unsigned> nodes{1, 2, 3};
    nodes.erase(1 + static_cast<unsigned>(world().random().below(3)));
    reach(client, nodes);
    auto writer = reign(client);
    const Epoch epoch = writer->writer().epoch();
    EXPECT_TRUE(epochs.empty() || *epochs.rbegin() < epoch);
    epochs.insert(epoch);
    writer->die();
  }
}

}  // namespace
}  // namespace varve
