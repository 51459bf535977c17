#include "journal/node/copy/append_batch.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/editlog/frame_source.h"

namespace varve {
namespace {

class AppendBatchTest : public ::testing::Test {
 protected:
  ~AppendBatchTest() noexcept override {}

  AppendRequest next(Epoch epoch = Epoch{1}) {
    AppendRequest append;
    append.epoch = epoch;
    append.prev = source_.end();
    append.frames = {source_.data({10, 10})};
    append.committed = append.prev.txid;
    return append;
  }
  void add(AppendRequest append) {
    auto paf = kj::newPromiseAndFulfiller<StoreAnswer>();
    batch_.add(std::move(append), kj::mv(paf.fulfiller));
    answers_.push_back(kj::mv(paf.promise));
  }
  // The txid up to which this append was told that it is stored.
  TxId proven(std::size_t append) {
    return std::get<Stored>(answers_[append].wait(scope_)).proven.txid;
  }

  kj::EventLoop loop_;
  kj::WaitScope scope_{loop_};
  FrameSource source_;
  AppendBatch batch_;
  std::vector<kj::Promise<StoreAnswer>> answers_;
};

TEST_F(AppendBatchTest, is_one_request_for_all_of_its_appends) {
  for (int i = 0; i < 3; ++i) add(next());
  EXPECT_EQ(batch_.request().prev.txid, TxId{0});
  EXPECT_EQ(batch_.request().frames.size(), 3u);
  EXPECT_EQ(batch_.request().committed, TxId{4});
  EXPECT_EQ(batch_.request().end(), source_.end());
}

TEST_F(AppendBatchTest, is_continued_only_by_the_same_writer_behind_its_end) {
  add(next());
  const AppendRequest follows = next();
  EXPECT_TRUE(batch_.is_continued_by(follows));
  EXPECT_FALSE(batch_.is_continued_by(next())) << "there is a gap";
  AppendRequest of_another = follows;
  of_another.writer = Uuid{7, 7};
  EXPECT_FALSE(batch_.is_continued_by(of_another));
  of_another = follows;
  of_another.epoch = Epoch{2};
  EXPECT_FALSE(batch_.is_continued_by(of_another));
}

TEST_F(AppendBatchTest, tells_each_append_what_of_it_is_stored) {
  for (int i = 0; i < 3; ++i) add(next());
  batch_.answer(Stored{batch_.request().frames[1]->header().position()});
  EXPECT_EQ(proven(0), TxId{2});
  EXPECT_EQ(proven(1), TxId{4});
  EXPECT_EQ(proven(2), TxId{4}) << "of the last one nothing is stored";
}

TEST_F(AppendBatchTest, tells_a_refusal_to_each_append) {
  for (int i = 0; i < 2; ++i) add(next());
  batch_.answer(Mismatch{});
  for (auto& answer : answers_) EXPECT_TRUE(std::holds_alternative<Mismatch>(answer.wait(scope_)));
}

}  // namespace
}  // namespace varve
