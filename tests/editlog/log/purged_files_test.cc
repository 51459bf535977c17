// A busy log makes its next segments of the files that it has purged.
#include "editlog/segment/purged_files.h"

#include <algorithm>

#include "editlog/format/directory_survey.h"
#include "editlog/segment/reuse_tables.h"
#include "tests/editlog/log_fixture.h"

namespace varve {
namespace {

class PurgedFilesTest : public LogFixture {
 protected:
  using Ms = std::chrono::milliseconds;
  static constexpr std::uint64_t kSegment = 256u << 10;

  PurgedFilesTest() {
    options_.segment_bytes = kSegment;
    options_.step_bytes = kPageBytes;
    options_.prepared_segments = 3;
    world_.disk().observe([this](std::uint64_t, const SimOperation& operation) {
      if (operation.op == SimOp::kCreate) ++created_;
      if (operation.op == SimOp::kWrite) bytes_written_ += operation.bytes;
    });
    open();
  }

  // The log is too busy to fill its stock.
  void write_segments(int count, std::size_t bytes = 3 * kSegment / 4) {
    while (count-- > 0) {
      append({bytes});
      roll();
      settle();
    }
  }
  void purge_all() { take(world_.wait(log_->purge(log_->end().txid))); }
  void rest() { world_.run_for(Ms(2000)); }
  std::size_t kept() {
    return static_cast<std::size_t>(std::ranges::count_if(
        files(), [](const std::string& name) { return name.starts_with("edits_purged"); }));
  }
  void expect_all_frames() {
    const TxId first = log_->start().position.txid.next();
    EXPECT_EQ(read(first), written_from(first));
  }
  bool newest_has_a_table() {
    const std::string newest = content(file_name(log_->segments().back().name));
    return load_as<PreallocationRecord>(as_bytes(newest).subspan(kPreallocationOffset)).is_reused();
  }
  void expect_clean_end_after_a_power_loss() {
    lose_power();
    open_and_commit();
    EXPECT_EQ(log_->recovery().torn_bytes_cut, 0u);
    EXPECT_TRUE(log_->tail_certain());
    expect_all_frames();
    EXPECT_EQ(kept(), 0u);
  }

  unsigned created_ = 0;
  std::uint64_t bytes_written_ = 0;
};

TEST_F(PurgedFilesTest, a_busy_log_needs_no_new_files) {
  write_segments(4);
  purge_all();
  created_ = 0;
  for (int round = 0; round < 3; ++round) {
    write_segments(3);
    purge_all();
  }
  EXPECT_EQ(created_, 0u);
  expect_all_frames();
}

TEST_F(PurgedFilesTest, a_busy_log_writes_each_byte_once) {
  constexpr std::size_t kNearlyFull = kSegment - 4 * kPageBytes;
  write_segments(4, kNearlyFull);
  purge_all();
  write_segments(3, kNearlyFull);
  purge_all();
  bytes_written_ = 0;
  write_segments(3, kNearlyFull);
  EXPECT_LT(bytes_written_, 3 * kSegment * 12 / 10);
  expect_all_frames();
}

TEST(ReuseTablesTest, take_little_memory) {
  SimWorld world;
  ReuseTables tables(world.seams().random, kTestNamespace, 64u << 20);
  std::vector<std::shared_ptr<OldSectors>> living;
  while (auto table = tables.make()) living.push_back(std::move(table));
  EXPECT_EQ(living.size(), 32u);
  EXPECT_NE(living.front()->salt(), living.back()->salt());
  living.pop_back();
  EXPECT_TRUE(tables.make());
}

TEST_F(PurgedFilesTest, old_frames_behind_the_new_ones_do_not_count) {
  write_segments(6);
  purge_all();
  write_segments(3);
  ASSERT_TRUE(newest_has_a_table());
  expect_clean_end_after_a_power_loss();
}

// The segments of a calm log have no tables.
TEST_F(PurgedFilesTest, a_file_without_a_table_gets_the_pattern) {
  for (int segment = 0; segment < 4; ++segment) {
    write_segments(1);
    rest();
  }
  const TxId calm = log_->end().txid;
  write_segments(3);
  take(world_.wait(log_->purge(calm)));
  created_ = 0;
  write_segments(3);
  ASSERT_EQ(created_, 0u);
  ASSERT_FALSE(newest_has_a_table());
  expect_clean_end_after_a_power_loss();
}

TEST_F(PurgedFilesTest, are_few_and_go_when_the_stock_is_full) {
  write_segments(12);
  purge_all();
  EXPECT_EQ(kept(), PurgedFiles::kFilesMax);
  rest();
  EXPECT_EQ(kept(), 0u);
  EXPECT_EQ(std::ranges::count_if(files(), is_prepared_name), 3);
}

TEST_F(PurgedFilesTest, a_log_with_a_full_stock_keeps_none) {
  write_segments(4);
  rest();
  purge_all();
  EXPECT_EQ(kept(), 0u);
}

// A journal on shared storage is such a log. Its readers are on other machines.
TEST_F(PurgedFilesTest, a_log_with_one_prepared_file_keeps_none) {
  close();
  options_.prepared_segments = 1;
  open_and_commit();
  write_segments(3);
  world_.disk().inject({.op = SimOp::kPreallocate, .error = 0, .delay = Ms(50)});
  write_segments(1);
  purge_all();
  EXPECT_EQ(kept(), 0u);
}

TEST_F(PurgedFilesTest, do_not_stay_when_nothing_is_being_prepared) {
  world_.disk().set_capacity(16 * kSegment);
  write_segments(4);
  rest();
  world_.disk().set_capacity(100 * kSegment);
  purge_all();
  rest();
  EXPECT_EQ(kept(), 0u);
}

TEST_F(PurgedFilesTest, a_file_of_another_size_is_not_kept) {
  write_segments(2, kSegment / 4);
  write_segments(2, 2 * kSegment);
  purge_all();
  EXPECT_EQ(kept(), 0u);
}

TEST_F(PurgedFilesTest, a_small_disk_gets_its_space_back_at_once) {
  world_.disk().set_capacity(16 * kSegment);
  write_segments(4);
  purge_all();
  EXPECT_EQ(kept(), 0u);
}

TEST_F(PurgedFilesTest, go_when_the_disk_fills_up) {
  write_segments(6);
  purge_all();
  world_.disk().set_capacity(16 * kSegment);
  write_segments(1);
  EXPECT_EQ(kept(), 0u);
}

TEST_F(PurgedFilesTest, give_their_space_to_a_large_frame) {
  write_segments(8);
  purge_all();
  world_.disk().set_capacity(10 * kSegment);
  append_frames({source_.segment_start(), source_.data({7 * kSegment})});
  expect_all_frames();
}

TEST_F(PurgedFilesTest, a_file_that_is_being_read_is_not_kept) {
  write_segments(4);
  world_.disk().inject({.op = SimOp::kRead,
                        .path_part = file_name(log_->segments().front().name),
                        .error = 0,
                        .delay = Ms(50)});
  kj::Own<FrameReader> reader = take(world_.wait(log_->read(TxId{1})));
  auto reading = reader->next();
  settle();
  purge_all();
  EXPECT_EQ(kept(), 3u);
  write_segments(6);
  EXPECT_EQ(take(world_.wait(kj::mv(reading))).front().header->first(), TxId{1});
}

TEST_F(PurgedFilesTest, a_file_that_may_get_its_old_name_back_is_not_kept) {
  write_segments(4);
  world_.disk().inject({.op = SimOp::kSyncDirectory});
  EXPECT_FALSE(world_.wait(log_->purge(log_->end().txid)));
  EXPECT_EQ(kept(), 0u);
}

TEST_F(PurgedFilesTest, a_file_that_cannot_be_written_is_given_up) {
  write_segments(4);
  purge_all();
  world_.disk().inject({.op = SimOp::kWrite, .path_part = "edits_purged"});
  write_segments(3);
  EXPECT_EQ(kept(), 0u);
  expect_all_frames();
}

}  // namespace
}  // namespace varve
