// Damage that a reader meets: it goes on elsewhere, or ends with an error that names the damage;
// and the copy is mended.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "journal/quorum/quorum_follower.h"
#include "journal/wire/frame_stream.h"
#include "tests/journal/sim_cluster.h"

namespace varve {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::HasSubstr;

class DamageMet : public ::testing::Test {
 protected:
  ~DamageMet() noexcept override {}
  void begin() {
    cluster_.start_all();
    cluster_.format();
    ASSERT_TRUE(rm_.open());
    ASSERT_TRUE(rm_.reign());
  }
  // A segment with this text in the middle, and another one behind it.
  void write_segment(const std::string& text) {
    rm_.append_many(3);
    ASSERT_TRUE(rm_.append_and_wait(text));
    rm_.append_many(3);
    roll();
  }
  void roll() {
    rm_.writer().roll();
    rm_.append_many(1);
    pass(seconds(2));
  }
  void pass(std::chrono::nanoseconds time) { cluster_.world().run_for(time); }
  std::uint64_t mends(unsigned node) { return cluster_.copy(node).counts().mends; }

  // Until it has read everything, or fails; nullopt: neither, within five minutes.
  static Task<Result<void>> read(QuorumJournal& journal) {
    auto opened = co_await journal.read_after(journal.start());
    if (!opened) co_return fail(opened.error());
    while (true) {
      auto frames = co_await (*opened)->next();
      if (!frames) co_return fail(frames.error());
      if (frames->empty()) co_return Result<void>();
    }
  }
  static Task<Result<void>> follow(QuorumFollower& follower) {
    while (true) {
      auto frames = co_await follower.next();
      if (!frames) co_return fail(frames.error());
    }
  }
  std::optional<Result<void>> within_minutes(kj::Promise<Result<void>> work) {
    std::optional<Result<void>> result;
    kj::Promise<void> ending = work.then([&](Result<void>&& done) { result = std::move(done); });
    cluster_.world().wait(ending.exclusiveJoin(cluster_.world().clock().after(minutes(5))));
    return result;
  }
  // Of one member, up to where it ends.
  Error read_from(unsigned node) {
    JournalIdentity journal;
    journal.name = SimCluster::kJournal;
    journal.namespace_id = rm_.journal().namespace_id();
    std::vector<LogPosition> after{rm_.journal().start()};
    auto stream = cluster_.world().wait(
        FrameStream::open(cluster_.client(2), SimCluster::address_of(node), std::move(journal),
                          std::move(after), {}, seconds(5)));
    while (stream) {
      auto frames = cluster_.world().wait((*stream)->next());
      if (!frames) return frames.error();
      if (frames->empty()) return Error(ErrorCode::kExists, "it gave everything");
    }
    return stream.error();
  }
  void expect_named(const std::optional<Result<void>>& ended, std::size_t log_lines_before) {
    ASSERT_TRUE(ended) << "it reads in circles";
    ASSERT_FALSE(*ended);
    EXPECT_EQ(ended->error().code(), ErrorCode::kDamaged);
    EXPECT_THAT(ended->error().text(), AllOf(HasSubstr("n1:8485"), HasSubstr("n2:8485"),
                                             HasSubstr("n3:8485"), HasSubstr("edits_")));
    EXPECT_LT(cluster_.world().log_lines().size() - log_lines_before, 40u);
  }

  SimCluster cluster_;
  SimWriter rm_{cluster_};
};

TEST_F(DamageMet, at_one_place_of_all_copies_ends_a_read_with_an_error_that_names_it) {
  begin();
  write_segment("rotten");
  for (unsigned node = 1; node <= 3; ++node) cluster_.rot(node, "rotten");
  const std::size_t lines = cluster_.world().log_lines().size();
  SimWriter next(cluster_, 2);
  ASSERT_TRUE(next.open());
  expect_named(within_minutes(read(next.journal())), lines);
}

TEST_F(DamageMet, at_one_place_of_all_copies_ends_a_follower_too) {
  begin();
  write_segment("rotten");
  for (unsigned node = 1; node <= 3; ++node) cluster_.rot(node, "rotten");
  QuorumFollower follower(cluster_.client(2), cluster_.url(), QuorumOptions());
  ASSERT_TRUE(cluster_.world().wait(follower.begin()));
  const std::size_t lines = cluster_.world().log_lines().size();
  expect_named(within_minutes(follow(follower)), lines);
}

TEST_F(DamageMet, on_two_members_does_not_end_a_read_when_the_third_comes_back) {
  begin();
  write_segment("rotten");
  for (unsigned node = 1; node <= 2; ++node) cluster_.rot(node, "rotten");
  SimWriter next(cluster_, 2);
  ASSERT_TRUE(next.open());
  cluster_.kill(3);
  kj::Promise<std::optional<Result<void>>> reading =
      read(next.journal()).then([](Result<void>&& done) { return std::optional(std::move(done)); });
  reading = reading.eagerlyEvaluate(nullptr);
  pass(seconds(3));
  cluster_.start(3);
  const auto ended = cluster_.world().wait(kj::mv(reading));
  EXPECT_TRUE(*ended) << ended->error().text();
}

TEST_F(DamageMet, is_mended_soon_and_not_only_when_everything_is_read_again) {
  begin();
  write_segment("rotten");
  cluster_.rot(1, "rotten");
  pass(seconds(10));
  EXPECT_EQ(mends(1), 0u) << "nobody knows of it";
  EXPECT_EQ(read_from(1).code(), ErrorCode::kDamaged);
  pass(seconds(10));
  EXPECT_EQ(mends(1), 1u);
  EXPECT_EQ(read_from(1).code(), ErrorCode::kExists);
}

TEST_F(DamageMet,
       in_the_segment_that_grows_keeps_nobody_from_writing_and_is_mended_when_it_is_finalized) {
  begin();
  rm_.append_many(3);
  ASSERT_TRUE(rm_.append_and_wait("rotten"));
  rm_.append_many(3);
  for (unsigned node = 1; node <= 2; ++node) cluster_.rot(node, "rotten");
  for (unsigned node = 1; node <= 2; ++node) EXPECT_EQ(read_from(node).code(), ErrorCode::kDamaged);
  cluster_.kill(3);
  pass(seconds(10));
  rm_.append_many(3);
  cluster_.start(3);
  pass(seconds(5));
  roll();
  pass(seconds(10));
  for (unsigned node = 1; node <= 2; ++node) EXPECT_EQ(mends(node), 1u);
}

TEST_F(DamageMet, by_the_scrub_of_a_node_that_is_started_again_before_each_one_is_due) {
  begin();
  write_segment("rotten");
  rm_.die();
  cluster_.rot(1, "rotten");
  for (int life = 0; life < 2; ++life) {
    pass(hours(10));
    EXPECT_EQ(mends(1), 0u);
    cluster_.kill(1);
    cluster_.start(1);
  }
  pass(hours(5));
  EXPECT_EQ(mends(1), 1u);
}

TEST_F(DamageMet, by_a_scrub_that_is_interrupted_again_and_again) {
  cluster_.adapt_nodes = [](NodeOptions& options) {
    options.repair.scrub_interval = minutes(30);
    options.repair.scrub_bytes_per_second = 5;  // some ten minutes for each segment
  };
  begin();
  for (int i = 0; i < 5; ++i) write_segment(fmt::format("text {}", i));
  rm_.die();
  cluster_.rot(1, "text 4");
  int starts = 0;
  for (; starts < 30 && mends(1) == 0; ++starts) {
    pass(minutes(35));
    if (mends(1) > 0) break;
    cluster_.kill(1);
    cluster_.start(1);
  }
  EXPECT_GT(starts, 1) << "one life is too short for it";
  EXPECT_LT(starts, 30);
}

}  // namespace
}  // namespace varve
