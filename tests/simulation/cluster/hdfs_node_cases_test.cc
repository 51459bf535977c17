// The cases of HDFS's quorum journal about what a journal node keeps and answers, and cases that
// seeds of cluster_simulation have found.
#include <gmock/gmock.h>

#include "journal/quorum/reader/quorum_reader.h"
#include "tests/simulation/cluster/hdfs_case.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;

// A node starts although its newest file is empty.
TEST_F(HdfsCase, testEmptyEditsInProgressMovedAside) {
  auto writer = reign(1);
  append(*writer, {"a", "b"});
  EXPECT_EQ(level(), "");
  const std::uint64_t next = copy(1).log()->end().txid.value + 1;
  cluster_.kill(1);
  const std::vector<std::byte> nothing(8192, std::byte{0xff});
  char name[64];
  std::snprintf(name, sizeof(name), "/journal/rm/edits_inprogress_%019llu",
                static_cast<unsigned long long>(next));
  cluster_.machine(1).disk().write_all(name, nothing);
  cluster_.start(1);
  ASSERT_TRUE(cluster_.runs(1));
  append(*writer, {"c"});
  EXPECT_EQ(level(), "");
}

TEST_F(HdfsCase, testEpochHandling) {
  const auto promise = [this](std::uint64_t epoch, std::uint64_t writer) {
    const auto answer = world().wait(copy(1).promise(Epoch{epoch}, Uuid{writer, writer}));
    return std::holds_alternative<wire::CopyState>(answer);
  };
  EXPECT_TRUE(promise(5, 1));
  EXPECT_TRUE(promise(5, 1));
  EXPECT_FALSE(promise(5, 2));
  EXPECT_FALSE(promise(4, 1));
  EXPECT_TRUE(promise(6, 2));
  AppendRequest old;
  old.epoch = Epoch{5};
  old.writer = Uuid{1, 1};
  old.prev = copy(1).log()->end();
  const StoreAnswer answer = world().wait(copy(1).append(std::move(old)));
  ASSERT_TRUE(std::holds_alternative<wire::Refusal>(answer));
  EXPECT_EQ(std::get<wire::Refusal>(answer).code, ErrorCode::kFenced);
}

TEST_F(HdfsCase, testNewEpochAtBeginningOfSegment) {
  auto writer = reign(1);
  append(*writer, {"a"});
  EXPECT_EQ(level(), "");
  writer->writer().roll();
  writer->die();
  const LogPosition end = copy(1).log()->end();
  const std::size_t segments = copy(1).log()->segments().size();
  const auto answer = world().wait(copy(1).promise(Epoch{end.epoch.value + 1}, Uuid{7, 7}));
  ASSERT_TRUE(std::holds_alternative<wire::CopyState>(answer));
  EXPECT_EQ(std::get<wire::CopyState>(answer).end(), end);
  EXPECT_EQ(copy(1).log()->segments().size(), segments);
}

// A node finalizes a segment only when it has the last frame, and not because it was restarted.
TEST_F(HdfsCase, testFinalizeWhenEditsAreMissed) {
  auto writer = reign(1);
  append(*writer, {"a", "b"});
  pass(milliseconds(50));
  reach(1, {2, 3});
  append(*writer, {"c"});
  writer->writer().roll();
  append(*writer, {"d", "e"});
  pass(milliseconds(200));
  EXPECT_TRUE(segments(1).empty());
  EXPECT_FALSE(segments(2).empty());
  cluster_.kill(1);
  cluster_.start(1);
  EXPECT_TRUE(segments(1).empty());
  reach(1, {1, 2, 3});
  EXPECT_EQ(level(), "");
  expect_same_segments();
}

// Only one node has the end of a segment, and it was never committed. The node takes the next
// writer's frames instead.
TEST_F(HdfsCase, testAbortOldSegmentIfFinalizeIsMissed) {
  auto writer = reign(1);
  append(*writer, {"a"});
  pass(milliseconds(50));
  reach(1, {1});
  append_in_vain(*writer, "lost");
  writer->die();
  cluster_.kill(1);
  auto next = reign(2);
  append(*next, {"b"});
  cluster_.start(1);
  EXPECT_EQ(level(), "");
  EXPECT_EQ(copy(1).counts().cuts, 1u);
  EXPECT_THAT(next->read_all(), ElementsAre("a", "b"));
  expect_same_segments();
}

// A newer writer's frame replaces one that is not committed, and never a committed one.
TEST_F(HdfsCase, testStartLogSegmentWhenAlreadyExists) {
  auto writer = reign(1);
  append(*writer, {"a", "b"});
  EXPECT_EQ(level(), "");
  const LogPosition end = copy(1).log()->end();
  writer->die();
  const auto before = world().wait(copy(1).log()->find(end.txid.previous()));
  ASSERT_TRUE(before && *before);
  FrameBuilder builder(transaction_space(1));
  builder.add(as_bytes(std::string("z")));
  FrameSeal seal;
  seal.kind = FrameKind::kData;
  seal.epoch = Epoch{end.epoch.value + 1};
  seal.first = end.txid;
  seal.lineage = copy(1).lineage();
  seal.namespace_id = copy(1).namespace_id();
  seal.previous = (*before)->digest;
  AppendRequest request;
  request.epoch = seal.epoch;
  request.writer = Uuid{9, 9};
  request.prev = **before;
  request.frames.push_back(kj::mv(builder).seal(seal));
  const StoreAnswer answer = world().wait(copy(1).append(std::move(request)));
  ASSERT_TRUE(std::holds_alternative<wire::Refusal>(answer));
  EXPECT_EQ(copy(1).log()->end(), end);
}

// With its promise a node says what it has stored. From then on it refuses older epochs.
TEST_F(HdfsCase, testAcceptRecoveryBehavior) {
  const auto before = world().wait(copy(1).promise(Epoch{1}, Uuid{1, 1}));
  ASSERT_TRUE(std::holds_alternative<wire::CopyState>(before));
  EXPECT_EQ(std::get<wire::CopyState>(before).end().txid, TxId{0});
  auto writer = reign(1);
  append(*writer, {"a"});
  EXPECT_EQ(level(), "");
  const LogPosition end = copy(1).log()->end();
  const auto after = world().wait(copy(1).promise(Epoch{end.epoch.value + 5}, Uuid{2, 2}));
  ASSERT_TRUE(std::holds_alternative<wire::CopyState>(after));
  EXPECT_EQ(std::get<wire::CopyState>(after).end(), end);
  const auto old = world().wait(copy(1).promise(Epoch{end.epoch.value + 4}, Uuid{3, 3}));
  EXPECT_TRUE(std::holds_alternative<wire::Refusal>(old));
}

// --- The cluster ---

// A node that was away for whole segments catches up, even when no transaction is submitted.
TEST_F(HdfsCase, TestJournalNodeSync_after_downtime) {
  options.writer.retained_bytes = 0;
  auto writer = reign(1);
  append(*writer, {"a"});
  cluster_.kill(1);
  for (unsigned i = 0; i < 10; ++i) {
    append(*writer, {"b", std::string(3000, 'c')});
    writer->writer().roll();
  }
  cluster_.start(1);
  EXPECT_EQ(level(), "");
  EXPECT_GT(copy(1).counts().frames_pulled, 0u);
  expect_same_segments();
}

TEST_F(HdfsCase, TestNNWithQJM_the_second_takes_over_and_the_first_ends_at_its_next_operation) {
  auto first = reign(1);
  append(*first, {"a"});
  auto second = reign(2);
  append(*second, {"b"});
  const auto refused = first->append_and_wait("c");
  EXPECT_FALSE(refused);
  EXPECT_THAT(second->read_all(), ElementsAre("a", "b"));
}

// --- Found by seeds ---

// A bit rots in the newest segment of a node that is away. Meanwhile the others purge the frames
// that could mend it.
TEST_F(HdfsCase, a_hole_in_the_newest_segment_that_the_others_have_purged_holds_nobody_up) {
  auto writer = reign(1);
  append(*writer, {"a", "b", "c", "d"});
  EXPECT_EQ(level(), "");
  cluster_.kill(1);
  const std::vector<std::string> names = cluster_.machine(1).disk().list("/journal/rm");
  const auto newest = std::ranges::find_if(
      names, [](const std::string& name) { return name.starts_with("edits_inprogress_"); });
  ASSERT_NE(newest, names.end());
  cluster_.machine(1).disk().flip_bits("/journal/rm/" + *newest, 4096 + 3 * kSectorBytes + 16);
  for (unsigned i = 0; i < 3; ++i) {
    writer->writer().roll();
    append(*writer, {"e", "f"});
  }
  writer->bring_images();
  ASSERT_TRUE(world().wait(writer->journal().purge(writer->writer().committed().txid)));
  cluster_.start(1);
  ASSERT_FALSE(copy(1).log()->damaged().empty());
  append(*writer, {"g"});
  pass(seconds(60));
  EXPECT_EQ(level(), "");
}

// The member that does not answer might still have the purged frames.
TEST_F(HdfsCase, a_reader_hears_that_it_was_overtaken_by_a_purge_though_a_member_is_away) {
  auto writer = reign(1);
  append(*writer, {"a", "b"});
  auto reading = open(2);
  cluster_.kill(3);
  for (unsigned i = 0; i < 3; ++i) {
    writer->writer().roll();
    append(*writer, {"c", "d"});
  }
  writer->bring_images();
  ASSERT_TRUE(world().wait(writer->journal().purge(writer->writer().committed().txid)));
  QuorumReader reader(reading->journal().members(), LogPosition(reading->journal().start()));
  const auto frames = world().wait(reader.follow());
  ASSERT_FALSE(frames);
  EXPECT_EQ(frames.error().code(), ErrorCode::kNotFound) << frames.error().text();
}

}  // namespace
}  // namespace varve
