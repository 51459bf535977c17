#include "tools/view/filter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

namespace varve {
namespace {

using ::testing::HasSubstr;

FilterSubject a_subject() {
  FilterSubject subject;
  subject.add("txid", FilterNumber{17});
  subject.add("time", FilterNumber{1'772'352'000'000'000});  // 2026-03-01T08:00:00Z
  subject.add("kind", std::string("data"));
  subject.add("operations.storeApplication.user", std::string("anna"));
  subject.add("operations.storeApplication.id", FilterNumber{5});
  subject.add("operations.storeAttempt.user", std::string("ben"));
  subject.add("moon", 0.25);
  subject.add("open", false);
  subject.add("dry", true);
  subject.add("large", FilterNumber{std::numeric_limits<std::uint64_t>::max()});
  subject.add("shift", FilterNumber{-3});
  return subject;
}

bool fits(const std::string& text) {
  const auto filter = Filter::parse(text);
  EXPECT_TRUE(filter) << filter.error().text();
  return filter && filter->matches(a_subject());
}

TEST(FilterTest, compares_numbers_texts_and_times) {
  for (const char* true_text :
       {"txid = 17", "txid != 18", "txid < 18 and txid <= 17 and txid > 16 and txid >= 17",
        "kind = data", "kind = \"data\"", "user ~ nn", "moon < 0.3", "moon >= 0.25", "open = false",
        "large = 18446744073709551615", "large > 18446744073709551614", "shift = -3", "shift < 0",
        "time = 2026-03-01T08:00", "time < 2026-03-01T08:00:01Z", "time >= 2026-03-01"})
    EXPECT_TRUE(fits(true_text)) << true_text;
  for (const char* false_text : {"txid = 18", "txid != 17", "kind = Data", "user ~ x", "moon > 1",
                                 "open = true", "large < 5", "time < 2026-03-01", "kind < 5x"})
    EXPECT_FALSE(fits(false_text)) << false_text;
}

TEST(FilterTest, a_name_means_a_field_at_any_depth) {
  EXPECT_TRUE(fits("user = anna"));
  EXPECT_TRUE(fits("user = ben")) << "one of them is enough";
  EXPECT_TRUE(fits("storeApplication.user = anna"));
  EXPECT_FALSE(fits("storeApplication.user = ben"));
  EXPECT_FALSE(fits("plication.user = anna"));
  EXPECT_TRUE(fits("moon"));
  EXPECT_FALSE(fits("sun"));
}

TEST(FilterTest, a_bool_alone_means_its_value) {
  EXPECT_FALSE(fits("open"));
  EXPECT_TRUE(fits("not open"));
  EXPECT_TRUE(fits("dry"));
}

TEST(FilterTest, and_binds_closer_than_or) {
  EXPECT_TRUE(fits("txid = 17 or txid = 18 and kind = nothing"));
  EXPECT_FALSE(fits("(txid = 17 or txid = 18) and kind = nothing"));
  EXPECT_TRUE(fits("not txid = 18 and not (kind = x or user = y)"));
}

TEST(FilterTest, mistakes_are_shown_with_their_place) {
  const auto problem = [](const std::string& text) {
    const auto filter = Filter::parse(text);
    EXPECT_FALSE(filter) << text;
    return filter ? std::string() : filter.error().text();
  };
  EXPECT_THAT(problem(""), HasSubstr("expected the name of a field at character 1"));
  EXPECT_THAT(problem("txid ="), HasSubstr("expected a value at character 7"));
  EXPECT_THAT(problem("txid = 1 kind = 2"), HasSubstr("at character 10"));
  EXPECT_THAT(problem("(txid = 1"), HasSubstr("\")\""));
  EXPECT_THAT(problem("user = \"anna"), HasSubstr("a second quote"));
  EXPECT_THAT(problem(std::string(1000, '(') + "a"), HasSubstr("fewer brackets"));
}

TEST(FilterTest, a_time_counts_with_its_zone_and_its_time_of_day) {
  for (const std::string time : {"2026-03-01T09:00+01:00", "2026-03-01T03:00:00-0500",
                                 "2026-03-01T10:00+02", "2026-3-1T8:00", "'2026-03-01 08:00'",
                                 "'2026-03-01 09:00:00,0 +0100'", "'2026-03-01 08:00:00 UTC'"})
    EXPECT_TRUE(fits("time = " + time)) << time;
}

TEST(FilterTest, a_date_does_not_meet_a_field_that_is_named_time) {
  FilterSubject subject = a_subject();
  subject.add("resources.time", FilterNumber{1'700'000'000'000});
  EXPECT_FALSE(Filter::parse("time < 2020-01-01")->matches(subject));
  EXPECT_TRUE(Filter::parse("time = 1700000000000")->matches(subject));
}

TEST(FilterTest, single_quotes_are_quotes) {
  EXPECT_TRUE(fits("user = 'anna'"));
  EXPECT_TRUE(fits("user != o'anna and user != '\"'"));
  EXPECT_FALSE(Filter::parse("user = 'anna"));
  EXPECT_FALSE(Filter::parse("user = \u201canna\u201d"));
}

TEST(FilterTest, a_long_chain_is_answered_and_a_longer_one_is_refused) {
  std::string chain;
  for (int i = 0; i < 25'000; ++i) chain += "a or ";
  EXPECT_TRUE(fits(chain + "moon"));
  EXPECT_THAT(Filter::parse(chain + chain + "moon").error().text(), HasSubstr("at most 131072"));
}

}  // namespace
}  // namespace varve
