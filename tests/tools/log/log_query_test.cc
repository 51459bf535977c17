// Counts and follow, on a schema that the viewers do not know.
#include <gmock/gmock.h>

#include "editlog/format/segment_format.h"
#include "tests/tools/observatory_world.h"
#include "tests/tools/view_in.h"
#include "tools/image/histogram.h"
#include "tools/log/commands.h"

namespace varve {

namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;
using varve::testing::kDataPath;
using varve::testing::make_long_night;
using varve::testing::Printed;

class LogQueryTest : public ::testing::Test {
 protected:
  LogQueryTest() {
    world_.start();
    world_.record_nights(10);
  }
  ~LogQueryTest() noexcept override { world_.kill(); }

  Printed follow(std::optional<TxId> from, TxId to, const std::function<void()>& meanwhile) {
    const auto view = [&](Viewer& viewer) { return log_follow(viewer, kDataPath, from); };
    return view_in(world_.world(), {.json = true, .to = to}, view, meanwhile);
  }
  void pause() { world_.world().run_for(std::chrono::seconds(1)); }

  testing::ObservatoryWorld world_;
};

TEST_F(LogQueryTest, stat_counts_by_kind_epoch_and_minute) {
  world_.stop();
  world_.world().run_for(std::chrono::minutes(2));
  world_.start();
  world_.record_nights(2, make_long_night());
  const std::size_t large = make_long_night().bytes().size();
  const std::size_t bytes = 10 * testing::make_full_night().bytes().size() + 2 * large;
  const std::string out =
      world_
          .view(log_stat_and_counts, {.paths = {kDataPath}, .where = *Filter::parse("kind = data")})
          .out;
  EXPECT_THAT(out, ContainsRegex(fmt::format("data +12 +{}\n", bytes)));
  EXPECT_THAT(out, ContainsRegex("dome +10 +[0-9]+\n +fault +2 "));
  EXPECT_THAT(out, ContainsRegex(
                       fmt::format("\n +2 +[0-9]+ +[0-9]+ +2 +{} [^\n]* dome +hill\n", 2 * large)));
  EXPECT_THAT(out, ContainsRegex("T..:.. +10 +[0-9]+\n[^\n]*T..:.. +2 "));
  EXPECT_THAT(out, ContainsRegex(fmt::format("largest:\n[^\n]*\n +fault +[0-9]+ +{}\n", large)));
  EXPECT_THAT(out, ContainsRegex("pauses:\n[^\n]*\n[^\n]* 120...\n"));
  EXPECT_THAT(out, Not(HasSubstr("gaps")));
}

TEST_F(LogQueryTest, stat_names_the_txids_of_a_missing_segment) {
  world_.stop();
  const std::string path = world_.files_named("edits_0")[1];
  const SegmentName gone = *parse_segment_name(path.substr(path.rfind('/') + 1));
  world_.disk().remove_file(path);
  const Printed counted = world_.view_json(log_stat_and_counts);
  EXPECT_EQ(counted.exit_status, kExitFailed);
  EXPECT_EQ(counted.lines().back(),
            fmt::format(R"({{"table":"gaps","first_missing":{},"last_missing":{}}})",
                        gone.first.value, gone.last->value));
}

TEST_F(LogQueryTest, follow_prints_what_comes_across_segments_and_a_kill) {
  const TxId next{world_.view_json(log_cat).lines().size() + 1};
  const TxId to{next.value + 11};
  const Printed followed = follow(std::nullopt, to, [this] {
    for (int i = 0; i < 12; ++i) {
      pause();
      world_.record_nights(1);
      if (i != 4) continue;
      world_.kill();
      world_.start();
    }
  });
  EXPECT_EQ(followed.problems, "");
  EXPECT_EQ(followed.lines().size(), 12u);
  EXPECT_EQ(followed.out,
            world_.view(log_cat, {.paths = {kDataPath}, .json = true, .from = next, .to = to}).out);
}

TEST_F(LogQueryTest, follow_ends_at_damage) {
  const std::string path = world_.files_named("edits_0")[1];
  world_.disk().flip_bits(path, kFramesOffset + 200);
  const Printed followed = follow(TxId{2}, TxId{100}, [] {});
  EXPECT_THAT(followed.out, ::testing::StartsWith(R"({"txid":2,)"));
  EXPECT_THAT(followed.problems, HasSubstr(path));
}

TEST(Histogram, puts_a_number_on_a_bound_into_the_range_above) {
  Histogram histogram({});
  for (const double number : {-2.0, -1.0, 0.0, 0.5, 2.0, 3.0, 4.0}) histogram.add(number);
  std::string bars;
  for (const Bar& bar : histogram.bars()) bars += fmt::format("{} {} ", bar.label, bar.count);
  EXPECT_EQ(bars, "[-2, -1) 1 [-1, 0) 1 [0, 1) 2 [1, 2) 0 [2, 4) 2 [4, 8) 1 ");
}

}  // namespace

}  // namespace varve
