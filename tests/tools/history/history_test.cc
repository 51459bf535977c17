// What the model does not show: the words of the commands, secrets, damage, and wrong input.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "base/result.h"
#include "base/text/wall_time.h"
#include "fsimage/image_names.h"
#include "tests/tools/history/rm_world.h"
#include "tools/history/browser_query.h"
#include "tools/history/browser_rows.h"
#include "tools/history/explain.h"
#include "tools/history/log_timeline.h"
#include "tools/history/rm_records.h"

namespace varve::testing {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;
using ::testing::Not;

class PastTest : public ::testing::Test {
 public:
  ~PastTest() noexcept override {}

 protected:
  void SetUp() override { ASSERT_TRUE(rm_.start()); }

  TxId store(const std::string& user) {
    return rm_.write(rm::StoreApplication{application_of(1, user)});
  }
  TxId store_many() {
    for (int i = 0; i < 20; ++i) store(std::to_string(i));
    return store("anna");
  }
  Printed replay(TxId to, const std::string& directory = "/out") {
    return rm_.replay(std::to_string(to.value), directory);
  }
  static std::string image(TxId txid, const std::string& directory = "/data/images") {
    return directory + "/" + image_name(txid);
  }

  SimWorld world_;
  SimDisk& disk_ = world_.disk();
  RmWorld rm_{world_};
};

TEST_F(PastTest, explain_shows_only_the_changes_whose_transactions_fit_the_filter) {
  for (const char* user : {"anna", "bert", "carl", "dora"}) store(user);
  const Filter where = *Filter::parse("kind = storeApplication and user = carl");
  EXPECT_THAT(
      rm_.explain({"applications/7/1"}, {.where = where}).out,
      AllOf(HasSubstr(R"("bert" -> "carl")"), Not(HasSubstr("anna")), Not(HasSubstr("dora"))));
}

TEST_F(PastTest, explain_names_writer_operation_and_changed_fields) {
  rm::Attempt attempt{.id = {{7, 1}, 2}, .tracking_url = "url"};
  rm_.write(rm::StoreAttempt{attempt});
  ASSERT_TRUE(rm_.start("rm2\x1b[2J"));
  attempt.state = rm::Attempt::State::kFailed;
  attempt.tracking_url = "";
  rm_.write(rm::UpdateAttempt{attempt});
  rm_.write(rm::RemoveApplication{{7, 1}});
  const Printed printed = rm_.explain({"appattempt_7_0001_000002"});
  EXPECT_THAT(printed.lines().at(0), MatchesRegex("txid 3  20.*Z  epoch 1 of rm1"));
  EXPECT_THAT(printed.out, HasSubstr("epoch 2 of rm2\\u001b[2J\n"
                                     "  appattempt_7_0001_000002 is changed by updateAttempt\n"
                                     "    state        \"none\" -> \"failed\"\n"
                                     "    trackingUrl  \"url\" -> (not set)\ntxid"));
  EXPECT_EQ(printed.lines().back(), "  appattempt_7_0001_000002 is removed by removeApplication");
}

TEST_F(PastTest, explain_takes_the_ids_of_jobs_and_containers) {
  rm_.write(rm::StoreApplication{{.id = {7, 1}}});
  rm_.write(rm::StoreAttempt{{.id = {{7, 1}, 2}}});
  EXPECT_THAT(rm_.explain({"job_7_0001"}).out, HasSubstr("by storeApplication"));
  for (const char* container : {"container_7_0001_02_000009", "container_e03_7_0001_02_000001"})
    EXPECT_THAT(rm_.explain({container}).out, HasSubstr("by storeAttempt")) << container;
}

TEST_F(PastTest, explain_tells_that_a_secret_has_changed_and_hides_it) {
  for (const std::byte fill : {std::byte{0xab}, std::byte{0xcd}})
    rm_.write(rm::StoreMasterKey{{.id = 1, .key = rm::Data(2, fill)}});
  const std::vector<std::string> key = {"delegation_keys/1"};
  EXPECT_THAT(rm_.explain(key).out,
              HasSubstr(R"(key  "<hidden, 2 bytes>" -> "<hidden, 2 bytes>")"));
  EXPECT_THAT(rm_.explain(key, {.json = true}).out, Not(HasSubstr("abab")));
  EXPECT_THAT(rm_.explain(key, {.secrets = Secrets::kShow}).out, HasSubstr(R"("abab" -> "cdcd")"));
}

TEST_F(PastTest, a_wrong_key_or_time_is_answered_with_what_there_is) {
  store("anna");
  EXPECT_THAT(rm_.explain({"application_7"}).problems, HasSubstr("expected application_TIME_ID"));
  EXPECT_THAT(rm_.explain({"application_7_2"}).problems, HasSubstr("has no record"));
  EXPECT_THAT(rm_.replay("1999-01-01", "/out").problems, HasSubstr("next transaction is txid 1 "));
}

TEST_F(PastTest, replay_gives_the_bytes_of_the_writers_own_image) {
  const SubmissionId id{.client = {.id = {1, 2}}, .number = 1};
  rm_.write_all({{rm::IncrementEpoch{}}}, &id);
  store_many();
  const TxId txid = rm_.checkpoint();
  store("bert");
  const std::vector<std::byte> original = disk_.read_all(image(txid));
  disk_.remove_file(image(txid));
  EXPECT_THAT(replay(txid).out, HasSubstr("made of the empty state"));
  EXPECT_TRUE(disk_.read_all(image(txid, "/out")) == original);
}

TEST_F(PastTest, an_image_from_within_a_frame_is_no_beginning) {
  const rm::Transaction one = {rm::IncrementEpoch{}};
  const TxId txid = rm_.write_all({one, one, one})[1];
  rm_.stop();
  EXPECT_THAT(replay(txid, "/data/images").problems, HasSubstr("within a frame"));
  EXPECT_THAT(replay(txid.next()).out, HasSubstr("made of the empty state"));
  EXPECT_FALSE(rm_.start());
}

TEST_F(PastTest, replay_does_not_write_beside_other_images) {
  const TxId txid = store("anna");
  store("bert");
  rm_.checkpoint();
  EXPECT_THAT(replay(txid, "/data/images").problems, HasSubstr("holds images already"));
  EXPECT_FALSE(disk_.exists(image(txid)));
}

TEST_F(PastTest, a_damaged_image_is_named_and_an_older_one_is_used) {
  store_many();
  const TxId older = rm_.checkpoint();
  store_many();
  const TxId newer = rm_.checkpoint();
  disk_.flip_bits(image(newer), kChunksOffset + 100);
  rm_.place = "/data/journal";
  const Printed printed = replay(store("bert"));
  EXPECT_THAT(printed.out, HasSubstr(fmt::format("the image of txid {} ", older.value)));
  EXPECT_THAT(printed.problems, HasSubstr(image(newer)));
  EXPECT_EQ(printed.exit_status, 1);
}

TEST_F(PastTest, no_state_is_made_across_a_gap_in_the_log) {
  const TxId before = store("anna");
  store_many();
  const TxId behind = store_many();
  store("bert");
  const TxId kept = rm_.checkpoint();
  const TxId end = store("carl");
  rm_.stop();  // it adds a record of checksums
  disk_.remove_file("/data/journal/" + disk_.list("/data/journal").at(2));  // the second segment
  EXPECT_THAT(replay(behind).problems,
              AllOf(HasSubstr("does not continue the log"),
                    HasSubstr(fmt::format(" and {} to {}\n", kept.value, end.next().value))));
  EXPECT_FALSE(disk_.exists("/out"));
  EXPECT_THAT(replay(before).out, HasSubstr("the state after txid 3,"));
  EXPECT_THAT(rm_.explain({"application_7_1"}).out,
              AllOf(HasSubstr(R"("bert" -> "carl")"), Not(HasSubstr("anna"))));
}

TEST(HistoryIndex, passes_over_an_image_that_may_hold_a_skipped_transaction) {
  HistoryIndex index;
  std::vector<FramePtr> frames;
  for (std::uint64_t txid = 1; txid <= 4; ++txid) {
    FrameBuilder builder(512);
    builder.add(as_bytes(encode(Skip{TxId{2}})));
    frames.push_back(std::move(builder).seal(
        {.kind = txid == 4 ? FrameKind::kSkip : FrameKind::kData, .epoch = {1}, .first = {txid}}));
    index.add_image("", frames.back()->header().position());
  }
  for (const FramePtr& frame : frames)
    ASSERT_TRUE(index.add_frame(frame->header(), frame->transactions()));
  EXPECT_THAT(index.bases_for(TxId{4}).value(), ElementsAre(TxId{0}, TxId{1}, TxId{4}));
}

TEST(LogTimeline, joins_intervals_and_loses_no_transaction) {
  LogTimeline timeline;
  FrameHeader header{.kind = static_cast<std::uint8_t>(FrameKind::kData), .transactions = 1};
  for (std::uint64_t second = 0; second < 3600; ++second) {
    ++header.first_txid;
    header.wall_us = (second ^ 1) * 1'000'000;  // the clock also goes back
    timeline.add(header, {header, {}});
  }
  JsonWriter json;
  json.begin_object();
  timeline.print(json);
  json.end_object();
  const nlohmann::json rates = nlohmann::json::parse(json.whole()).at("rates");
  ASSERT_EQ(rates.size(), 120U);
  for (std::uint64_t i = 0; i < rates.size(); ++i) {
    EXPECT_EQ(rates[i].at("us"), i * 30'000'000);
    EXPECT_EQ(rates[i].at("epoch"), 0);
    EXPECT_EQ(rates[i].at("transactions"), 30);
  }
}

TEST(SplitKeys, a_comma_parts_only_what_are_keys) {
  const RecordFinder find = [](std::string_view key) -> Result<RecordLookup> {
    if (key.starts_with("users/")) return RecordLookup{};
    return fail(ErrorCode::kInvalidArgument, "no key");
  };
  using ::testing::ElementsAre;
  EXPECT_THAT(split_keys({"users/a,b,users/c"}, find), ElementsAre("users/a,b", "users/c"));
  EXPECT_THAT(split_keys({"users/a\\,users/c", "d"}, find), ElementsAre("users/a,users/c", "d"));
}

TEST(BrowserRows, a_filter_with_an_unknown_name_is_refused) {
  RmState state;
  StringSink out;
  const auto rows = [&](const std::string& where) {
    return print_record_rows(StateSections(state), StateSchema::of(state.schema()).value(), TxId{},
                             BrowserQuery::parse("section=applications&where=" + where).value(),
                             out);
  };
  EXPECT_TRUE(rows("user%3Dada"));
  EXPECT_THAT(rows("usr%3Dada").error().text(), HasSubstr("no field"));
}

TEST(LogMoment, is_a_txid_or_a_time_with_its_zone) {
  const auto time = [](const char* text) { return to_utc(*parse_moment(text).value().wall_us); };
  EXPECT_EQ(parse_moment("2026")->txid, TxId{2026});
  EXPECT_EQ(time("2024-02-29"), "2024-02-29T00:00:00.000000Z");
  EXPECT_EQ(time("2024-03-01 00:30+01:00"), "2024-02-29T23:30:00.000000Z");
  EXPECT_EQ(time("2024-03-01T08:00:30.25-02:30"), "2024-03-01T10:30:30.250000Z");
  for (const char* wrong : {"", "-1", "18446744073709551616", "2023-02-29", "2024-03-01T24:00",
                            "2024-03-01T08", "2024-03-01T08:00 CET", "1969-12-31"})
    EXPECT_FALSE(parse_moment(wrong)) << wrong;
}

TEST(BrowserQuery, takes_or_refuses_each_flipped_bit_and_each_cut) {
  const std::string good =
      "key=appattempt_7_1_2&at=2024-03-01T08:00:30.25%2B01:00&where=id+%3D+1&rows=1000&skip=5";
  ASSERT_EQ(BrowserQuery::parse(good).value().skip, 5u);
  RmState state;
  for (std::size_t bit = 0; bit < 8 * good.size(); ++bit) {
    std::string flipped = good;
    flipped[bit / 8] ^= static_cast<char>(1 << bit % 8);
    for (const std::string& text : {flipped, good.substr(0, bit / 8)}) {
      const BrowserQuery query = BrowserQuery::parse(text).value_or(BrowserQuery());
      EXPECT_LE(query.rows, BrowserQuery::kRowsMax) << text;
      for (const std::string& key : query.keys) {
        const auto lookup = find_rm_record(state, key);
        EXPECT_FALSE(lookup && lookup->read()) << text;
      }
    }
  }
}

}  // namespace
}  // namespace varve::testing
