// Files of a user's program with versions, numbered transactions and notes of apply().
#include <gmock/gmock.h>

#include <atomic>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "library/records/change_rule.h"
#include "library/state/submit/idempotency_keys.h"
#include "tests/golden/old_rules.h"
#include "tests/golden/page_rules.h"
#include "tests/golden/slips.h"
#include "tests/library/books.h"
#include "tests/library/crew.h"
#include "tests/library/jobs.h"
#include "tests/library/unchecked.h"
#include "tests/support/temp_directory.h"
#include "tests/support/test_paths.h"
#include "tests/tools/observatory_world.h"
#include "tools/log/commands.h"
#include "varve/engine.h"
#include "varve/log_reader.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

class GoldenProgram : public ::testing::Test {
 protected:
  void copy(const std::string& files) {
    namespace fs = std::filesystem;
    fs::copy(source_path("tests/golden/" + files), data_, fs::copy_options::recursive);
    for (const auto& entry : fs::recursive_directory_iterator(data_))
      fs::permissions(entry.path(), fs::perms::owner_all);
    options_.journal = "file://" + data_ + "/journal";
    options_.image_directory = data_ + "/images";
    options_.segment_bytes_max = options_.disk_reserve_bytes = 64U << 10;
  }
  // Empty: it has opened.
  std::string open(const BooksBuild& build) {
    engine_.reset();
    books_ = make_books(build);
    auto opened = Engine::open(options_, unchecked(books_->machine()));
    if (!opened) return opened.error().text();
    engine_ = std::move(*opened);
    return "";
  }
  std::int64_t balance() const {
    std::int64_t read = 0;
    engine_->inspect([&] { read = books_->balance(); });
    return read;
  }

  TempDirectory scratch_;
  const std::string data_ = scratch_.path("data");
  Options options_;
  std::unique_ptr<Books> books_;
  std::unique_ptr<Engine> engine_;
};

TEST_F(GoldenProgram, level_5_keeps_timers_and_replays_expiries) {
  copy("level5");
  crew::Crew state;
  const auto engine = Engine::open(options_, state).value();
  engine->inspect([&state] {
    EXPECT_EQ(crew::text_of(state.items), "early=1 late=1 ");
    EXPECT_EQ(state.timers.size(), 3U);
    for (const char* key : {"lease", "deadline", "logged"})
      EXPECT_TRUE(state.timers.contains(key)) << key;
  });
  EXPECT_TRUE(state.timers.renew("lease"));
}

TEST_F(GoldenProgram, a_skip_by_0_5_0_removes_all_timers_of_its_expiry) {
  copy("skipped_expiry");
  crew::Crew state;
  const auto engine = Engine::open(options_, state).value();
  EXPECT_GE(engine->status().applied, TxId{9});
  engine->inspect([&state] { EXPECT_EQ(state.items.size() + state.timers.size(), 0U); });
}

TEST_F(GoldenProgram, canonical_1_starts_from_its_image) {
  copy("canonical1");
  crew::Crew state;
  const auto engine = Engine::open(options_, state).value();
  EXPECT_EQ(engine->status().checkpoint.last_txid, TxId{4});
  engine->inspect([&state] {
    EXPECT_EQ(crew::text_of(state.items), "a=1 ");
    EXPECT_TRUE(state.timers.contains("b"));
  });
}

TEST_F(GoldenProgram, level_4_opens_whole_and_goes_on) {
  copy("level4");
  ASSERT_EQ(open({.new_schema = true, .versions = {2, 2}}), "");
  EXPECT_EQ(balance(), 1851);
  EXPECT_EQ(engine_->status().program.version, 2U);
  const SubmissionId first{{Uuid{1, 1}, TxId{}}, 1};
  EXPECT_EQ(engine_->submit(first, as_bytes(books::statement(2000))).get().error().code(),
            ErrorCode::kExpired);
  EXPECT_TRUE(engine_->submit(as_bytes(books::bonus(1))).get());
}

TEST_F(GoldenProgram, level_4_is_replayed_by_the_rules_of_each_version) {
  copy("level4");
  options_.image_directory = data_ + "/no_images";
  ASSERT_EQ(open({.new_schema = true, .versions = {1, 2}}), "");
  EXPECT_EQ(balance(), 1851);
}

TEST_F(GoldenProgram, its_notes_tell_a_changed_rule) {
  copy("level4");
  EXPECT_THAT(open({.new_schema = true, .versions = {2, 2}, .stamps = true}),
              HasSubstr("another state than the last one had, in \"accounts\""));
}

TEST_F(GoldenProgram, guards_1_has_no_residue_in_its_image_or_its_log) {
  copy("guards1/jobs");
  for (const char* images : {"/images", "/no_images"}) {
    options_.image_directory = data_ + images;
    ASSERT_EQ(open(kBuildOf<FirstJobs>), "");
    EXPECT_EQ(balance(), 1);
  }
  ASSERT_EQ(open(kBuildOf<JobsWithRetries>), "");
  EXPECT_EQ(balance(), 1);
}

TEST_F(GoldenProgram, guards_1_has_the_checksum_of_a_plain_state_machine) {
  copy("guards1/checksum");
  EXPECT_THAT(open(kBuildOf<PlainSum<PlainRules{.caps_large = true, .has_checksum = true}>>),
              HasSubstr("another state than the last one had"));
  ASSERT_EQ(open(kBuildOf<PlainSum<PlainRules{.has_checksum = true}>>), "");
  EXPECT_EQ(balance(), 901);
}

TEST_F(GoldenProgram, guards_1_has_the_replies_of_a_machine_without_checksums) {
  copy("guards1/replies");
  EXPECT_THAT(open(kBuildOf<PlainSum<PlainRules{.refuses_large = true}>>),
              HasSubstr("in its replies"));
  ASSERT_EQ(open(kBuildOf<PlainSum<PlainRules{}>>), "");
  EXPECT_EQ(balance(), 901);
}

class GoldenSlips : public GoldenProgram {
 protected:
  // Or why the start has failed.
  template <bool kIndexThrows = true>
  std::string keys() {
    slips::Items<kIndexThrows> state;
    const auto engine = Engine::open(options_, state);
    if (!engine) return engine.error().text();
    EXPECT_TRUE((*engine)->close());
    return state.keys();
  }
  void expect_a_changed_replay_that_the_option_accepts() {
    EXPECT_THAT(keys(), HasSubstr("another state than the last one had, in \"items\""));
    options_.accept_changed_replay = true;
    EXPECT_EQ(keys(), "a;");
    options_.accept_changed_replay = false;
    EXPECT_EQ(keys(), "a;");
  }
};

TEST_F(GoldenSlips, a_start_tells_of_an_erase_by_a_truncated_key) {
  copy("9b9d6849/zero_byte");
  expect_a_changed_replay_that_the_option_accepts();
}

TEST_F(GoldenSlips, a_start_tells_of_a_put_that_has_thrown) {
  copy("9b9d6849/index_throws");
  expect_a_changed_replay_that_the_option_accepts();
}

TEST_F(GoldenSlips, an_image_of_0_6_0_keeps_the_result_of_the_erase) {
  copy("9b9d6849/zero_byte_with_image");
  EXPECT_EQ(keys(), std::string("a\0x;", 4));
}

TEST_F(GoldenSlips, an_image_of_0_6_0_needs_a_key_function_that_does_not_throw) {
  copy("9b9d6849/index_throws_with_image");
  EXPECT_THAT(keys(), HasSubstr("an index of items throws"));
  EXPECT_EQ(keys<false>(), "b;a;");
}

TEST_F(GoldenProgram, R151_a_log_of_0_8_0_replays_by_the_old_rules) {
  const std::pair<std::string, std::string> logs[] = {
      {"loop", "1=51 2=55 3=60 "},    {"has_more", "3=60 "},
      {"wide_key", "2=25 3=60 "},     {"move", "2=1 3=60 "},
      {"nested", "1=-29 2=25 3=60 "}, {"turned_page", "1=1 2=25 3=160 "},
      {"lease", "1=1 2=26 3=60 "},    {"renew", "1=1001 2=26 3=60 "}};
  for (const auto& [verb, result] : logs) {
    std::filesystem::remove_all(data_);
    copy("b2a65316/" + verb);
    for (int start = 0; start < 2; ++start) {  // the second start has a log of both versions
      std::filesystem::remove_all(data_ + "/images");
      old_rules::Items state;
      const auto engine = Engine::open(options_, state).value();
      engine->inspect([&, &expected = result] { EXPECT_EQ(state.text(), expected); });
    }
  }
}

TEST_F(GoldenProgram, R151_the_new_rules_begin_with_the_first_term_of_this_release) {
  copy("b2a65316/turned_page");
  old_rules::Items state;
  const auto engine = Engine::open(options_, state).value();
  EXPECT_EQ(feature_version_of(state), kBaseLevel);
  const auto text_after = [&](const std::string& verb) {
    const bool is_done = engine->submit(crew::request(verb, "", (1LL << 32) + 2)).get().has_value();
    std::string text;
    engine->inspect([&] { text = state.text(); });
    return is_done ? text : "refused; " + text;
  };
  for (const char* verb : {"nested", "move", "turned_page"})
    EXPECT_EQ(text_after(verb), "refused; 1=1 2=25 3=160 ") << verb;
  EXPECT_EQ(text_after("wide_key"), "1=1 2=25 3=160 ");
  EXPECT_EQ(text_after("loop"), "1=11 2=35 3=160 ");
  EXPECT_EQ(text_after("has_more"), "");
}

TEST_F(GoldenProgram, R151_the_rules_of_0_9_0_hold_until_the_upgrade_is_finalized) {
  copy("1cb9ebc5/pages");
  const std::string at_the_end = "r=121 x=110 y=0 ";
  {
    page_rules::Items state;
    const auto engine = Engine::open(options_, state).value();
    engine->inspect([&] { EXPECT_EQ(crew::text_of(state.items), "c=3 p=110 "); });
    ASSERT_TRUE(engine->submit(crew::request("put", "q")).get());
    ASSERT_TRUE(engine->submit(crew::request("page", "x")).get());
    ASSERT_TRUE(engine->submit(crew::request("missing", "y", 5)).get());
    ASSERT_TRUE(engine->finalize_upgrade());
    EXPECT_FALSE(engine->submit(crew::request("missing", "z")).get());
    ASSERT_TRUE(engine->submit(crew::request("put", "a")).get());
    ASSERT_TRUE(engine->submit(crew::request("page", "r")).get());
    engine->inspect([&] { EXPECT_EQ(crew::text_of(state.items), at_the_end); });
  }
  std::filesystem::remove_all(data_ + "/images");
  page_rules::Items state;
  Engine::open(options_, state).value()->inspect([&] {
    EXPECT_EQ(crew::text_of(state.items), at_the_end);
  });
}

TEST_F(GoldenProgram, level_7_begins_at_its_record_or_at_an_image) {
  for (const char* images : {"/images", "/no_images"}) {
    std::filesystem::remove_all(data_);
    copy("level7");
    options_.image_directory = data_ + images;
    page_rules::Items state;
    const auto engine = Engine::open(options_, state).value();
    engine->inspect([&] { EXPECT_EQ(crew::text_of(state.items), "p=110 r=121 "); });
    EXPECT_FALSE(engine->submit(crew::request("missing", "z")).get());
  }
}

TEST_F(GoldenProgram, R46_a_key_keeps_its_promise_on_a_log_of_0_8_0) {
  copy("b2a65316/loop");
  old_rules::Items state;
  const auto engine = Engine::open(options_, state).value();
  const SubmissionId key{{Uuid{6, 6}, kBirthOfKey}, 1};
  ASSERT_TRUE(engine->submit(key, crew::request("wide_key", "", 8)).get());
  const Result<Committed> other = engine->submit(key, crew::request("wide_key", "", 9)).get();
  ASSERT_FALSE(other);
  EXPECT_EQ(other.error().code(), ErrorCode::kOutOfOrder);
}

TEST_F(GoldenProgram, level_6_has_names_checksums_keys_and_a_skip) {
  copy("level6");
  for (const char* images : {"/images", "/no_images"}) {
    options_.image_directory = data_ + images;
    crew::Crew state;
    const auto engine = Engine::open(options_, state).value();
    engine->inspect([&state] { EXPECT_EQ(crew::text_of(state.items), "a=1 ann=2 b=3 "); });
    const SubmissionId key{{Uuid{6, 6}, kBirthOfKey}, 1};
    EXPECT_EQ(engine->submit(key, crew::request("put", "a", 1)).get().value().txid, TxId{3});
    EXPECT_EQ(engine->submit(key, crew::request("put", "a", 9)).get().error().code(),
              ErrorCode::kOutOfOrder);
  }
  std::filesystem::remove_all(data_);  // those starts may have made an image of the whole log
  copy("level6");
  crew::Crew changed;
  changed.probes().on_apply = [&changed] { changed.items.put(crew::Item::Reader()); };
  EXPECT_THAT(Engine::open(options_, changed).error().text(), HasSubstr("\"items\""));
}

TEST_F(GoldenProgram, a_lapsed_key_of_an_image_answers_its_repeat) {
  copy("lapsed_keys1");
  crew::Crew state;
  const auto engine = Engine::open(options_, state).value();
  EXPECT_EQ(engine->status().recovery.image_txid, TxId{10});
  const SubmissionId key{{Uuid{7, 7}, kBirthOfKey}, 1};
  EXPECT_EQ(engine->submit(key, crew::request("put", "a", 1)).get().value().txid, TxId{4});
}

TEST_F(GoldenProgram, the_repeats_in_a_log_of_0_2_0_count_once_for_all_readers) {
  copy("5b8f2dd/repeats");
  varve::testing::ObservatoryWorld viewers;
  viewers.disk().add_directory("/golden");
  for (const auto& file : std::filesystem::directory_iterator(data_ + "/journal"))
    viewers.disk().write_all("/golden/" + file.path().filename().string(),
                             as_bytes(varve::testing::read_file(file.path())));
  std::vector<bool> marks;
  for (const std::string& line :
       viewers.view(log_cat, {.paths = {"/golden"}, .json = true}).lines())
    if (line.find("\"number\":") != std::string::npos)
      marks.push_back(line.ends_with("\"repeat\":true}"));
  EXPECT_THAT(marks, ::testing::ElementsAre(false, true, true, false));

  const auto reader = LogReader::open({.journal = options_.journal}).value();
  std::vector<std::uint64_t> numbers;
  while (numbers.size() < 2) {
    const std::vector<LogEntry> entries = reader->next(std::chrono::seconds(10)).value();
    ASSERT_FALSE(entries.empty());
    for (const LogEntry& entry : entries) numbers.push_back(entry.id.value().number);
  }
  EXPECT_THAT(numbers, ::testing::ElementsAre(1, 2));
  ASSERT_EQ(open({}), "");
  EXPECT_EQ(balance(), 101);
}

}  // namespace
}  // namespace varve
