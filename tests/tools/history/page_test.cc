// `varve report` and `varve serve` as real processes, and their pages in headless Chromium.
#include <gmock/gmock.h>

#include <fstream>

#include "base/real/real_seams.h"
#include "editlog/verify/recovery_record.h"
#include "tests/process/child_process.h"
#include "tests/support/chromium.h"
#include "tests/support/page_client.h"
#include "tests/support/test_paths.h"
#include "tests/tools/history/rm_world.h"

namespace varve::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

// When this ever becomes HTML, the page is empty.
constexpr char kHostile[] = "</script><img src=x onerror=document.body.remove()>";
constexpr char kHostileAsText[] = "&lt;/script&gt;&lt;img src=x onerror=document.body.remove()&gt;";

// Txids 3 to 62 store applications. Then another writer lets the first one fail.
void write_sample(RmWorld& rm, bool upgrades) {
  ASSERT_TRUE(rm.start());
  std::vector<rm::Transaction> all;
  for (std::uint32_t id = 1; id <= 60; ++id)
    all.push_back({rm::StoreApplication{application_of(id, id == 1 ? kHostile : "anna")}});
  rm.write_all(all);
  ASSERT_TRUE(rm.start(kHostile));
  rm.write(rm::StoreAttempt{{.id = {{7, 1}, 1}, .tokens = rm::Data(8, std::byte{0xab})}});
  rm.checkpoint();
  rm::Application failed = application_of(1, kHostile);
  failed.state = rm::Application::State::kFailed;
  const TxId last = rm.write(rm::UpdateApplication{failed});
  if (upgrades)
    rm.end_with_each_kind_of_record(last);
  else
    rm.stop();
}

class HistoryPageTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (find_program("chromium").empty())
      GTEST_SKIP() << "there is no chromium: scripts/setup --long installs it";
  }

  // Flips a bit in each file at this text, unless it is empty.
  void make_journal(const std::string& damage = "") {
    SimWorld world;
    RmWorld rm(world);
    write_sample(rm, upgrades_);
    for (const std::string folder : {"/data/journal", "/data/images"}) {
      std::filesystem::create_directories(directory_.path() + folder);
      for (const std::string& name : world.disk().list(folder)) {
        std::string bytes(as_text(world.disk().read_all(folder + "/" + name)));
        if (!damage.empty() && bytes.find(damage) != bytes.npos) bytes[bytes.find(damage)] ^= 1;
        std::ofstream(directory_.path() + folder + "/" + name) << bytes;
      }
    }
  }

  // The texts of the page, with "|" for the tags between them.
  std::string text_at(const std::string& url) {
    const Ran browser = run(chromium_launch(directory_, url, 10));
    const std::size_t begin = browser.output.find("<body>");
    EXPECT_NE(begin, std::string::npos) << browser.output;
    std::string text;
    bool in_tag = false, in_quotes = false;
    for (const char c : browser.output.substr(begin, browser.output.find("<script>") - begin)) {
      if (c == '<' && !std::exchange(in_tag, true) && !text.ends_with('|')) text += '|';
      if (!in_tag) text += c;
      if (in_tag && c == '"') in_quotes = !in_quotes;
      if (c == '>' && !in_quotes) in_tag = false;
    }
    return text;
  }

  std::string report(int exit_status) {
    const std::string file = directory_.path("report.html");
    const Ran tool =
        run({{built_path("bin/varve"), "report", "-o", file, directory_.path("data")}});
    EXPECT_EQ(tool.status, exit_status) << tool.output;
    return text_at("file://" + file);
  }

  void serve() {
    make_journal();
    server_.emplace(Launch{{built_path("bin/varve"), "serve", directory_.path("data")}});
    ASSERT_TRUE(server_->wait_until([&] { return server_->output().ends_with("server\n"); }))
        << server_->output();
    url_ = server_->output().substr(0, server_->output().find('\n'));
  }

  bool upgrades_ = false;
  TempDirectory directory_;
  std::optional<ChildProcess> server_;
  std::string url_;
};

TEST_F(HistoryPageTest, the_report_shows_epochs_operations_and_images) {
  make_journal();
  std::ofstream(directory_.path("data/journal/" + recovery_record_name(1)))
      << encode_recovery_record({.number = 1, .time = "noon", .by = "bert"});
  EXPECT_THAT(report(0),
              AllOf(HasSubstr("No corruption"), HasSubstr("|Transactions|62|"),
                    HasSubstr("|Failovers and restarts|1|"), HasSubstr("|storeApplication|60|"),
                    HasSubstr(fmt::format("|Epoch 2 of {}: txids", kHostileAsText)),
                    HasSubstr("60&nbsp;applications"), HasSubstr("An image of"),
                    HasSubstr("Recovery 1 at noon by bert")));
}

TEST_F(HistoryPageTest, the_report_and_the_browser_show_each_kind_of_record) {
  upgrades_ = true;
  serve();
  for (const std::string& overview : {report(0), text_at(url_)})
    EXPECT_THAT(overview, AllOf(HasSubstr("|skip|No replica applies txid"),
                                HasSubstr("|checkpoint|The replicas compare"),
                                HasSubstr("|configuration|The members are"),
                                HasSubstr("|program version|The rules of version 2")));
  EXPECT_THAT(text_at(url_ + "#view=log"),
              AllOf(HasSubstr("|program_version|version=2 before=1|"), HasSubstr("level=5")));
}

TEST_F(HistoryPageTest, the_report_names_damage_and_counts_the_rest) {
  make_journal("anna");
  EXPECT_THAT(report(1),
              AllOf(HasSubstr("Corrupt"), HasSubstr("/journal/edits_"), HasSubstr("at offset"),
                    HasSubstr("/images/fsimage_"), HasSubstr("Txids 3 to 62 cannot be read."),
                    HasSubstr("|updateApplication|1|")));
}

TEST_F(HistoryPageTest, the_browser_lists_the_applications_of_a_past_moment) {
  serve();
  EXPECT_THAT(text_at(url_ + "#view=records&section=applications&at=60&where=id+!%3D+2"),
              AllOf(HasSubstr("1 – 50 of 57"), HasSubstr("Next"), Not(HasSubstr("_7_0002")),
                    HasSubstr(fmt::format("|application_7_0001|{}|not ended|", kHostileAsText))));
}

TEST_F(HistoryPageTest, the_browser_tells_the_story_of_an_application_and_its_attempts) {
  serve();
  EXPECT_THAT(text_at(url_ + "#view=explain&key=application_7_0001"),
              AllOf(HasSubstr("|3 changes|"), HasSubstr("|created|appattempt_7_0001_000001|"),
                    HasSubstr("|state|none| → |failed|"), HasSubstr("hidden, 8 bytes")));
}

TEST_F(HistoryPageTest, the_browser_shows_the_end_of_the_log) {
  serve();
  EXPECT_THAT(
      text_at(url_ + "#view=log"),
      AllOf(HasSubstr("|updateApplication|application_7_0001|failed|"), HasSubstr("|epoch_start|"),
            HasSubstr("Older"), Not(HasSubstr("Newer")), HasSubstr(kHostileAsText)));
}

TEST_F(HistoryPageTest, the_server_answers_only_below_its_path_and_never_with_a_secret) {
  serve();
  ASSERT_THAT(url_, StartsWith("http://127.0.0.1:"));
  const std::size_t slash = url_.find('/', 7);
  const std::string root = url_.substr(slash);
  RealSeams real;
  const auto get = [&](const std::string& path) {
    return fetch_page(real, url_.substr(7, slash - 7), path, std::chrono::seconds(30));
  };
  EXPECT_THAT(get("/log"), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(get("/" + std::string(32, '0') + "/log"), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(get(root + "log?secrets=1"), StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(get(root + "records?section=attempts&at=999"), StartsWith("HTTP/1.1 404"));
  for (const char* page : {"log", "records?section=attempts", "explain?key=attempts/7/1/1"})
    EXPECT_THAT(get(root + page),
                AllOf(HasSubstr("<hidden, 8 bytes>"), Not(HasSubstr("abababab"))));
  EXPECT_THAT(get(root + "explain?key=application_7_1&rows=1"),
              AllOf(HasSubstr("changed"), Not(HasSubstr("created"))));
  EXPECT_THAT(get(root + "records?section=applications&skip=58&rows=1"),
              AllOf(HasSubstr(R"("id":59)"), Not(HasSubstr(R"("id":60)"))));
}

}  // namespace
}  // namespace varve::testing
