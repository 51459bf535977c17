#include "journal/shared/shared_verifier.h"

#include <gmock/gmock.h>

#include "editlog/format/directory_survey.h"
#include "journal/shared/shared_view.h"
#include "tests/journal/shared_fixture.h"
#include "tests/support/exhaustive_stride.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class SharedVerifierTest : public SharedFixture {
 protected:
  // Finalized segments of two older epochs, and the newest epoch's log behind them.
  void three_reigns() {
    for (int reign = 0; reign < 3; ++reign) {
      write_two_segments(0);
      kill(0);
    }
    world_.disk().settle();
  }
  LogVerification verify() {
    auto verified = world_.wait(verify_shared(world_.seams(), kPath));
    EXPECT_TRUE(verified) << verified.error().text();
    return verified ? std::move(*verified) : LogVerification();
  }
  static std::string text_of(const LogVerification& log) {
    std::string text;
    for (const LogFinding& finding : log.findings.all())
      text += fmt::format("{} at {}: {}\n", finding.file, finding.offset, finding.what);
    return text;
  }
  void expect_each_flipped_byte_is_found(const std::string& path) {
    const std::uint64_t size = world_.disk().size_of(path);
    for (std::uint64_t offset = 0; offset < size; offset += 61 * kExhaustiveStride) {
      world_.disk().flip_bits(path, offset);
      EXPECT_TRUE(verify().damaged()) << path << " at " << offset;
      world_.disk().flip_bits(path, offset);
    }
  }
};

TEST_F(SharedVerifierTest, a_healthy_journal_of_several_epochs_is_good_and_all_of_it_is_looked_at) {
  three_reigns();
  const LogVerification log = verify();
  EXPECT_FALSE(log.damaged()) << text_of(log);
  open(1);
  EXPECT_EQ(log.segments, at(1).journal->segments().size());
  EXPECT_EQ(log.last, at(1).journal->status().last);
  EXPECT_EQ(log.transactions, log.last.value) << "none is looked at twice";
}

TEST_F(SharedVerifierTest, what_a_purge_left_is_good) {
  three_reigns();
  lead(0);
  ASSERT_TRUE(world_.wait(at(0).journal->purge(at(0).journal->segments()[1].last)));
  kill(0);
  const LogVerification log = verify();
  EXPECT_FALSE(log.damaged()) << text_of(log);
}

TEST_F(SharedVerifierTest, a_view_that_a_takeover_and_a_purge_overtake_is_not_empty) {
  write_two_segments(0);
  const TxId end = at(0).journal->status().last;
  kill(0);
  auto shared = world_.wait(SharedDirectory::open_existing(world_.seams(), kPath));
  world_.disk().inject(
      {.op = SimOp::kList, .path_part = "epochs", .error = 0, .delay = std::chrono::minutes(5)});
  kj::Promise<Result<SharedView>> viewing = view_shared(**shared);
  world_.run_for(std::chrono::seconds(1));
  write_two_segments(0);
  ASSERT_TRUE(world_.wait(at(0).journal->purge(at(0).journal->status().last)));
  ASSERT_FALSE(world_.disk().exists(epoch_path(2)));
  EXPECT_GE(world_.wait(kj::mv(viewing)).value().end.txid, end);
}

TEST_F(SharedVerifierTest, each_flipped_byte_of_what_counts_is_found) {
  three_reigns();
  auto shared = world_.wait(SharedDirectory::open_existing(world_.seams(), kPath));
  const auto view = world_.wait(view_shared(**shared));
  ASSERT_GE(view->older.size(), 2u);
  for (const SharedSegment& segment : view->older)
    expect_each_flipped_byte_is_found(log_path(static_cast<int>(segment.epoch.value)) + "/" +
                                      file_name(segment.name));
  expect_each_flipped_byte_is_found(epoch_path(4));
  expect_each_flipped_byte_is_found(std::string(kPath) + "/VERSION");
}

TEST_F(SharedVerifierTest, what_a_deposed_writer_left_behind_the_take_over_point_is_nobodys) {
  write_two_segments(0);
  lead(1);  // process 1 goes on in a copy of the segment that was not finalized
  world_.run_for(std::chrono::seconds(2));
  const std::vector<std::string> names = segments_of(2);
  ASSERT_THAT(names, ElementsAre(HasSubstr("edits_0"), HasSubstr("inprogress")));
  world_.disk().flip_bits(log_path(2) + "/" + names.back(), kFramesOffset + 140);
  const LogVerification log = verify();
  EXPECT_FALSE(log.damaged()) << text_of(log);
}

TEST_F(SharedVerifierTest, what_a_power_loss_leaves_after_a_first_slot_is_no_damage) {
  three_reigns();
  const auto newest = world_.disk().read_all(epoch_path(4));
  SharedEpochRecord record = decode_epoch_slot(Bytes(newest).first(kEpochSlotBytes))->record;
  record.epoch = Epoch{5};
  record.committed = {};
  std::string file = encode_epoch_slot(record, 1);
  file.resize(kEpochSlotDistance + kEpochSlotBytes, 'x');
  world_.disk().write_all(epoch_path(5), as_bytes(file));
  const LogVerification log = verify();
  EXPECT_FALSE(log.damaged()) << text_of(log);
  EXPECT_THAT(text_of(log), HasSubstr("went no further"));
}

TEST_F(SharedVerifierTest, another_directory_holds_no_shared_journal) {
  world_.disk().add_directory("/mnt/other");
  const auto verified = world_.wait(verify_shared(world_.seams(), "/mnt/other"));
  ASSERT_TRUE(verified);
  EXPECT_THAT(text_of(*verified), HasSubstr("holds no shared journal"));
}

}  // namespace
}  // namespace varve
