// The bounds of a checkpoint count from the last image, however short the terms are (R121).
#include "tests/library/books_replicas.h"

namespace varve {
namespace {

class CheckpointBounds : public BooksReplicas {
 protected:
  void set_all(const std::function<void(Options&)>& change) {
    for (auto& one : all_) change(one->options);
    restart(a());
    lead(a());
    if (GetParam() == "file") return;
    restart(b());
    restart(c());
  }
  // All have one build. Beside another build a leader would frame a record for each transaction.
  void restart(BooksReplica& one) {
    ASSERT_EQ(text_of_error(one.start({}, builds_)), "");
    rest();
  }
  // A term has five transactions, and lasts at most 20 s.
  int images_in_twelve_terms() {
    std::uint64_t made = 0;
    BooksReplica* leader = &a();
    for (int term = 0; term < 12; ++term) {
      for (int i = 0; i < 5; ++i) commit(*leader, books::deposit(1));
      rest();
      made += leader->core().status().checkpoint.succeeded;
      if (GetParam() != "file") leader = leader == &a() ? &b() : &a();
      if (GetParam() == "file" || term % 3 == 0) restart(*leader);
      lead(*leader);
    }
    return static_cast<int>(made);
  }
  static auto a_few() { return ::testing::AllOf(::testing::Ge(2), ::testing::Le(6)); }
};

TEST_P(CheckpointBounds, R121_transactions_count_across_terms) {
  set_all([](Options& options) { options.checkpoint_transactions = 25; });
  EXPECT_THAT(images_in_twelve_terms(), a_few());
}

TEST_P(CheckpointBounds, R121_bytes_count_across_terms) {
  set_all([](Options& options) { options.checkpoint_log_bytes = 30 * kSectorBytes; });
  EXPECT_THAT(images_in_twelve_terms(), a_few());
}

TEST_P(CheckpointBounds, R121_time_counts_across_terms) {
  set_all([](Options& options) { options.checkpoint_interval = std::chrono::seconds(45); });
  EXPECT_THAT(images_in_twelve_terms(), a_few());
}

INSTANTIATE_TEST_SUITE_P(Kinds, CheckpointBounds,
                         ::testing::Values("quorum", "store", "shared", "file"), name_of_kind);

class MarkWithoutImage : public CheckpointBounds {};

TEST_P(MarkWithoutImage, R121_resets_no_bound) {
  set_all([](Options& options) { options.checkpoint_transactions = 25; });
  world().disk().inject({.op = SimOp::kWrite, .path_part = "fsimage", .times = SimFault::kForever});
  for (int i = 0; i < 30; ++i) commit(a(), books::deposit(1));
  world().run_for(std::chrono::seconds(2));
  a().kill();
  world().disk().clear_faults();
  lead(b());
  EXPECT_EQ(b().core().status().checkpoint.succeeded, 1U);
}

INSTANTIATE_TEST_SUITE_P(Kinds, MarkWithoutImage, ::testing::Values("quorum"), name_of_kind);

}  // namespace
}  // namespace varve
