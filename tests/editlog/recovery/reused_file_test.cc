// A reused file has old frames where a new file has the pattern. Recovery must still tell a torn
// append from rot, also when new frames repeat the old bytes.
#include "editlog/format/directory_survey.h"
#include "editlog/format/old_sectors.h"
#include "editlog/verify/log_verifier.h"
#include "tests/editlog/log_fixture.h"
#include "tests/editlog/reused_segment.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

class ReusedFileTest : public LogFixture {
 protected:
  // Of a frame with one transaction of kText bytes.
  static constexpr std::size_t kSectors = 5;
  static constexpr std::size_t kText = kSectors * kSectorBytes - 200;

  // The old file has three frames full of `old`. The new frames take exactly their places.
  void begin_over(char old) {
    open();
    append_frames({source_.segment_start(), frame_of(old), frame_of(old), frame_of(old)});
    append_frames({source_.segment_start()});
    settle();
    const std::string old_file = content(file_name(log_->segments().front().name));
    name_ = file_name(log_->segments().back().name);
    next_ = kFramesOffset + log_->segment_bytes_used();
    close();
    take(world_.wait(move_to_reused_file(*directory(), name_, old_file)));
    before_ = content(name_);
    open_and_commit();
    ASSERT_EQ(log_->recovery().segments_copied, 0u);
  }

  FramePtr frame_of(char letter) { return source_.texts({std::string(kText, letter)}); }
  std::uint64_t sector(std::size_t number) const { return next_ + number * kSectorBytes; }
  void bring_back_old(std::size_t number) {
    world_.disk().write_at(path(name_), sector(number),
                           as_bytes(before_).subspan(sector(number), kSectorBytes));
  }
  std::uint64_t table_offset() const { return options_.segment_bytes; }

  kj::Own<Directory> directory() {
    return take(world_.wait(world_.disk().open_directory(kLogPath)));
  }
  bool verifier_finds_damage() { return take(world_.wait(verify_log(*directory()))).damaged(); }
  void expect_refused(const std::string& row) {
    EXPECT_TRUE(verifier_finds_damage());
    const auto error = open_fails();
    ASSERT_TRUE(error);
    EXPECT_THAT(error->text(), HasSubstr(row));
  }

  std::string name_;
  std::string before_;      // the file before the first append
  std::uint64_t next_ = 0;  // where that append begins
};

TEST_F(ReusedFileTest, an_old_frame_behind_the_last_new_one_is_unwritten_space) {
  begin_over('a');
  ASSERT_EQ(load_as<FrameHeader>(as_bytes(before_).subspan(next_)).first_txid, 2u);
  append_frames({frame_of('b')});
  close();
  const LogVerification verified = take(world_.wait(verify_log(*directory())));
  EXPECT_THAT(verified.findings.all(), ::testing::IsEmpty());
  open_and_commit();
  EXPECT_EQ(log_->recovery().segments_copied, 0u);
  EXPECT_EQ(read(), written_);
}

TEST_F(ReusedFileTest, an_append_is_torn_when_any_of_its_sectors_is_old) {
  begin_over('a');
  const std::vector<std::string> acknowledged = written_;
  append_frames({frame_of('b')});
  kill();
  const SimDiskState whole = world_.disk().snapshot();
  for (unsigned old = 1; old < 1u << kSectors; ++old) {
    SCOPED_TRACE(old);
    world_.disk().restore(whole);
    for (std::size_t number = 0; number < kSectors; ++number)
      if ((old >> number & 1) != 0) bring_back_old(number);
    EXPECT_FALSE(verifier_finds_damage());
    open_and_commit();
    EXPECT_EQ(read(), acknowledged);
    kill();
  }
}

TEST_F(ReusedFileTest, rot_is_no_torn_append) {
  begin_over('a');
  append_frames({frame_of('b')});
  kill();
  world_.disk().flip_bits(path(name_), sector(2));
  expect_refused("tail.rotten_body");
}

TEST_F(ReusedFileTest, rot_is_no_torn_append_when_the_frame_repeats_old_sectors) {
  begin_over('a');
  append_frames({frame_of('a')});
  lose_power();
  ASSERT_EQ(content(name_).substr(sector(1), 1024), before_.substr(sector(1), 1024));
  world_.disk().flip_bits(path(name_), sector(2));
  expect_refused("tail.rotten_body");
}

TEST_F(ReusedFileTest, a_plain_call_stores_only_frames_that_repeat_nothing) {
  begin_over('a');
  world_.disk().set_latency({.plain_percent = 100});
  const auto stored = log_->append_now({frame_of('b')});
  ASSERT_TRUE(stored && *stored);
  const std::string file = content(name_);
  EXPECT_FALSE(log_->append_now({frame_of('a')}));
  EXPECT_EQ(content(name_), file);
}

TEST_F(ReusedFileTest, a_zeroed_sector_is_damage_also_where_zeros_stood_before) {
  begin_over('\0');
  append_frames({frame_of('b')});
  kill();
  world_.disk().zero(path(name_), sector(2), kSectorBytes);
  expect_refused("tail.zeroed_body");
}

TEST_F(ReusedFileTest, an_erased_sector_is_damage_also_where_ones_stood_before) {
  begin_over('\xff');
  append_frames({frame_of('b')});
  kill();
  world_.disk().write_at(path(name_), sector(2), as_bytes(std::string(kSectorBytes, '\xff')));
  expect_refused("tail.rotten_body");
}

TEST_F(ReusedFileTest, an_append_of_zeros_over_old_zeros_can_be_torn) {
  begin_over('\0');
  const std::vector<std::string> acknowledged = written_;
  append_frames({frame_of('\0')});
  kill();
  bring_back_old(2);
  open_and_commit();
  EXPECT_EQ(read(), acknowledged);
}

TEST_F(ReusedFileTest, a_damaged_table_loses_no_frame) {
  begin_over('a');
  append_frames({frame_of('a'), frame_of('b')});
  kill();
  const SimDiskState whole = world_.disk().snapshot();
  const std::uint64_t end = sector(2 * kSectors);
  for (std::uint64_t offset = 0; offset < table_offset(); offset += kSectorBytes) {
    SCOPED_TRACE(offset);
    world_.disk().restore(whole);
    world_.disk().flip_bits(path(name_), table_offset() + offset / kSectorBytes * kTableEntryBytes);
    if (offset == end) {  // nothing proves that no frame stood there
      expect_refused("tail.broken_chain");
      continue;
    }
    open_and_commit();
    EXPECT_EQ(read(), written_);
    kill();
  }
}

TEST_F(ReusedFileTest, a_file_without_its_table_is_damaged) {
  begin_over('a');
  kill();
  world_.disk().truncate_to(path(name_), table_offset());
  expect_refused("file.wrong_size");
}

TEST_F(ReusedFileTest, frames_end_before_the_table) {
  begin_over('a');
  EXPECT_EQ(log_->segment_bytes_used() + log_->segment_space(), log_->new_segment_space());
}

TEST_F(ReusedFileTest, is_finalized_to_the_same_bytes_as_a_new_file) {
  begin_over('a');
  close();
  const auto finalized = [this] {
    open_and_commit();
    append_frames({frame_of('a')});
    roll();
    settle();
    const std::string bytes = content(file_name(log_->segments()[1].name));
    kill();
    return bytes;
  };
  const SimDiskState reused = world_.disk().snapshot();
  const std::string of_reused = finalized();
  world_.disk().restore(reused);
  world_.disk().flip_bits(path(name_), sector(1));  // recovery copies the frames to a new file
  EXPECT_EQ(finalized(), of_reused);
  EXPECT_EQ(of_reused.size(), sector(kSectors) + footer_bytes(1));
}

}  // namespace
}  // namespace varve
