#include "journal/node/copy/fence.h"

#include <gtest/gtest.h>

namespace varve {
namespace {

constexpr Uuid kFirstWriter{1, 1};
constexpr Uuid kSecondWriter{2, 2};

class FenceTest : public ::testing::Test {
 protected:
  FenceTest() { fence_.raise(Epoch{5}, kFirstWriter); }
  ~FenceTest() noexcept override {}

  // kExists: this writer may change the copy.
  ErrorCode objection(std::uint64_t epoch, Uuid writer) const {
    const auto objection = fence_.objection(Epoch{epoch}, writer);
    return objection ? objection->code() : ErrorCode::kExists;
  }

  Fence fence_;
};

TEST_F(FenceTest, shuts_out_older_epochs_and_other_writers_of_the_same) {
  EXPECT_EQ(objection(4, kFirstWriter), ErrorCode::kFenced);
  EXPECT_EQ(objection(5, kSecondWriter), ErrorCode::kFenced);
  EXPECT_EQ(objection(5, kFirstWriter), ErrorCode::kExists);
  EXPECT_EQ(objection(6, kSecondWriter), ErrorCode::kExists);
}

TEST_F(FenceTest, refuses_an_epoch_that_leaps) {
  const std::uint64_t highest = (std::uint64_t{1} << 52) + (std::uint64_t{1} << 32);
  EXPECT_EQ(objection(highest, kSecondWriter), ErrorCode::kExists);
  EXPECT_EQ(objection(highest + 1, kSecondWriter), ErrorCode::kRefused);
}

TEST_F(FenceTest, never_falls) {
  fence_.raise(Epoch{4}, kSecondWriter);
  EXPECT_EQ(fence_.epoch(), Epoch{5});
  EXPECT_EQ(fence_.writer(), kFirstWriter);
}

}  // namespace
}  // namespace varve
