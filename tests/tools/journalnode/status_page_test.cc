// Tests the page in headless Chromium, with a real server and the browser's virtual time.
#include <gmock/gmock.h>

#include <regex>

#include "base/check.h"
#include "base/http/http_server.h"
#include "base/real/real_seams.h"
#include "journal/health/http_pages.h"
#include "tests/process/child_process.h"
#include "tests/support/chromium.h"
#include "tests/support/temp_directory.h"
#include "tests/tools/journalnode/status_samples.h"

namespace varve {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::SizeIs;
using ::testing::StartsWith;

class StatusPageTest : public ::testing::Test {
 public:
  ~StatusPageTest() noexcept override {}

 protected:
  void SetUp() override {
    if (find_program("chromium").empty())
      GTEST_SKIP() << "there is no chromium: scripts/setup --long installs it";
    server_ = real_.mailbox().run_until(
        HttpServer::open(seams_.network, seams_.clock, "127.0.0.1:0", pages_, seams_.log));
    port_ = server_->port();
  }

  // Reads the page after this many seconds of the browser's time. The page polls once a second.
  void show(unsigned seconds) {
    ChildProcess browser(
        chromium_launch(directory_, fmt::format("http://127.0.0.1:{}/", port_), seconds));
    while (!browser.ended()) {
      real_.mailbox().run_until(seams_.clock.after(std::chrono::milliseconds(10)));
      if (polls_ > server_ends_after_) server_ = nullptr;
    }
    ASSERT_EQ(browser.wait(), 0) << browser.output();
    const std::string output = browser.output();
    const std::size_t begin = output.find("<html");
    ASSERT_NE(begin, output.npos) << output;
    document_ = output.substr(begin, output.find("<script>", begin) - begin);
    document_.erase(document_.find("<style>"),
                    document_.find("</style>") - document_.find("<style>"));
  }

  // The text of the element with this id.
  std::string text(const std::string& id) const {
    std::smatch found;
    return std::regex_search(document_, found, std::regex("id=\"" + id + "\"[^>]*>([^<]*)"))
               ? found[1].str()
               : "no " + id;
  }
  std::vector<std::string> all(const std::string& pattern) const {
    const std::regex regex(pattern);
    std::vector<std::string> found;
    for (std::sregex_iterator match(document_.begin(), document_.end(), regex), end; match != end;
         ++match)
      found.push_back((*match)[1].str());
    return found;
  }
  std::vector<std::string> journal_names() const {
    return all("<button class=\"name\"[^>]*>([^<]*)<");
  }

  // Returns the node's status for a poll; polls are numbered from 1.
  std::function<NodeStatus(unsigned poll)> node_at_ = [](unsigned) {
    return testing::healthy_node();
  };
  unsigned server_ends_after_ = ~0u;
  bool commits_ = true;  // stored transactions are committed

 private:
  kj::Promise<NodeStatus> answer() {
    if (++polls_ > server_ends_after_) return kj::NEVER_DONE;
    NodeStatus node = node_at_(polls_);
    node.now_wall_us += 1'000'000ull * polls_;
    for (JournalCopyStatus& journal : node.journals) {
      journal.counts.transactions += 5'120ull * polls_;
      journal.end.txid.value += 5'120ull * polls_;
      journal.writer_end.value += 5'120ull * polls_;
      if (commits_) journal.committed.txid.value += 5'120ull * polls_;
    }
    return node;
  }

  TempDirectory directory_;
  RealSeams real_;
  Seams seams_ = real_.seams();
  HttpPages pages_{
      seams_.clock,
      {.status = [this] { return answer(); }, .process = [] { return ProcessFacts(); }}};
  kj::Own<HttpServer> server_;
  unsigned port_ = 0;
  unsigned polls_ = 0;

 protected:
  std::string document_;
};

TEST_F(StatusPageTest, says_in_one_glance_that_all_is_well) {
  show(5);
  EXPECT_EQ(text("verdict"), "Healthy");
  EXPECT_THAT(document_, HasSubstr("<li>All 2 journals take appends.</li>"));
  EXPECT_THAT(document_, HasSubstr("<title>Healthy – j1</title>"));
  EXPECT_THAT(document_, Not(HasSubstr("class=\"stale\"")));
  EXPECT_EQ(text("uptime").substr(0, 8), "1 h 2 mi");
  EXPECT_EQ(text("disk"), "48.0 GiB");
}

TEST_F(StatusPageTest, says_first_who_is_active_and_who_can_take_over) {
  node_at_ = [](unsigned) { return testing::led_node(); };
  show(5);
  EXPECT_THAT(
      all("<ul id=\"leads\"[^>]*><li>(rm2 is active since [0-9:]+ .5 min [0-9]+ s.; rm1 and "
          "rm3 can take over)</li></ul>"),
      SizeIs(1))
      << document_;
}

TEST_F(StatusPageTest, warns_when_nobody_is_active_or_could_take_over) {
  node_at_ = [](unsigned) {
    NodeStatus node = testing::led_node();
    node.journals.push_back(node.journals.front());
    node.journals[1].name = "other";
    node.journals[0].replicas[1].role = wire::ReplicaRole::kStandby;
    for (const std::size_t i : {0, 2})
      node.journals[1].replicas[i].role = wire::ReplicaRole::kUnfit;
    return node;
  };
  show(3);
  EXPECT_THAT(document_, HasSubstr("<li data-tone=\"bad\">cluster: No replica is active; "
                                   "rm1, rm2 and rm3 can take over</li>"));
  EXPECT_THAT(
      all("<li data-tone=\"(warn)\">other: rm2 is active since [^;]*; nobody can take over"),
      SizeIs(1));
}

TEST_F(StatusPageTest, lists_the_maps_and_keeps_their_names_as_text) {
  node_at_ = [](unsigned) {
    NodeStatus node = testing::led_node();
    node.replica = OwnReplica{.journal = "rm1", .problem = "", .maps = {{"<b>jobs", 8152, 2048}}};
    return node;
  };
  show(3);
  EXPECT_THAT(all("id=\"map-rows\"><tr[^>]*><th[^>]*>([^<]*)<"), ElementsAre("&lt;b&gt;jobs"));
  EXPECT_THAT(all("data-label=\"Records\" class=\"number\">([^<]*)<"), ElementsAre("8,152"));
}

TEST_F(StatusPageTest, lists_the_switches_with_reason_and_duration) {
  node_at_ = [](unsigned) { return testing::led_node(); };
  show(3);
  EXPECT_THAT(all("data-label=\"Reason\">([^<]*)<"),
              ElementsAre("rm1 died, or lost its connection", "the first since this node began"));
  EXPECT_THAT(all("data-label=\"Nobody was active for\" class=\"number\">([^<]*)<"),
              ElementsAre("12.3 ms", "–"));
}

TEST_F(StatusPageTest, shows_each_journal_with_its_rate_from_two_polls) {
  show(5);
  EXPECT_THAT(journal_names(), ElementsAre("rm1", "rm2"));
  EXPECT_THAT(all("<div class=\"rate\"><span>([^<]*)<"), ElementsAre("5,120", "5,120"));
  EXPECT_EQ(text("rate"), "10,240");
  EXPECT_THAT(all("<polyline points=\"(1[0-9]+,[0-9.]+) ").size(), 2u);
  EXPECT_THAT(all("<span>(1,2[0-9][0-9],[0-9]{3})</span>").size(), 4u)
      << "end and committed of both";
  EXPECT_THAT(document_, HasSubstr("<span>0.41 ms</span><span class=\"small\">p99 1.90 ms</span>"));
}

TEST_F(StatusPageTest, shows_members_once_and_which_is_this_node) {
  show(2);
  EXPECT_THAT(all("(j[123].example.com:8485)<span"),
              ElementsAre("j1.example.com:8485", "j2.example.com:8485", "j3.example.com:8485"));
  EXPECT_THAT(document_, HasSubstr("j1.example.com:8485<span class=\"here\"> this node</span>"));
  EXPECT_THAT(document_, HasSubstr(">learner</td>"));
}

TEST_F(StatusPageTest, gives_the_reason_when_the_node_is_not_ready) {
  node_at_ = [](unsigned) { return testing::damaged_node(); };
  show(3);
  EXPECT_EQ(text("verdict"), "Not ready");
  EXPECT_THAT(
      document_,
      HasSubstr(
          "<li>Journal rm2: where its log ends is not certain; what is proven ends at txid 1"));
  EXPECT_THAT(all("data-tone=\"(bad)\"><span>uncertain").size(), 2u)
      << "the journal, and this node among the members";
  EXPECT_THAT(document_, HasSubstr("<li>missing segments come from j2.example.com:8485</li>"));
}

TEST_F(StatusPageTest, asks_for_a_look_when_damage_does_not_keep_appends_out) {
  node_at_ = [](unsigned) {
    NodeStatus node = testing::healthy_node();
    node.journals[0].damage = {"edits_0000000000000000001-0000000000000000007 at offset 4096"};
    return node;
  };
  show(3);
  EXPECT_EQ(text("verdict"), "Takes appends, but has problems");
}

TEST_F(StatusPageTest, warns_when_a_writer_finds_no_majority) {
  commits_ = false;
  show(8);
  EXPECT_EQ(text("verdict"), "Takes appends, but has problems");
  EXPECT_THAT(document_, HasSubstr(": its writer waits for a majority of the members</li>"));
}

TEST_F(StatusPageTest, warns_of_a_copy_that_lags_further_and_further_and_of_one_that_was_removed) {
  node_at_ = [](unsigned poll) {
    NodeStatus node = testing::healthy_node();
    node.journals[0].writer_end.value += 100'000ull * poll;
    node.journals[1].removed = true;
    node.journals[1].member = false;
    return node;
  };
  show(8);
  EXPECT_THAT(all("<li>([0-9,]+ transactions behind its writer, for [0-9]+ s)</li>").size(), 1u)
      << document_;
  EXPECT_THAT(document_, HasSubstr("this copy was removed from the members"));
}

TEST_F(StatusPageTest, shows_that_a_member_is_dead_and_asks_for_a_look) {
  node_at_ = [](unsigned) {
    NodeStatus node = testing::healthy_node();
    node.others = {{"j2.example.com:8485", true, node.now_wall_us, "", {}},
                   {"j3.example.com:8485",
                    false,
                    node.now_wall_us - 40'000'000,
                    "connecting to j3.example.com:8485: refused",
                    {}}};
    return node;
  };
  show(3);
  EXPECT_EQ(text("verdict"), "Takes appends, but has problems");
  EXPECT_THAT(
      all("<li>(Member j3.example.com:8485 does not answer, for 4[0-9] s: [^<]*)</li>").size(), 1u)
      << document_;
  EXPECT_THAT(all("data-label=\"State\" data-tone=\"([a-z]+)\"><span>[a-z ]+</span>"),
              ElementsAre("good", "good", "warn"));
  EXPECT_THAT(document_, HasSubstr("<span>does not answer</span>"));
}

TEST_F(StatusPageTest, says_that_a_removed_node_takes_no_appends) {
  node_at_ = [](unsigned) {
    NodeStatus node = testing::healthy_node();
    for (JournalCopyStatus& journal : node.journals) {
      journal.removed = true;
      journal.member = false;
    }
    return node;
  };
  show(3);
  EXPECT_EQ(text("verdict"), "Takes no appends");
  EXPECT_THAT(document_, HasSubstr("this copy was removed from the members and takes nothing"));
}

TEST_F(StatusPageTest, warns_of_one_copy) {
  node_at_ = [](unsigned) { return testing::lone_node(); };
  show(3);
  EXPECT_EQ(text("verdict"), "Takes appends, but has problems");
  EXPECT_THAT(document_, HasSubstr("ONE COPY: j1.example.com:8485 continues alone since"));
}

TEST_F(StatusPageTest, says_where_a_journal_has_moved_to) {
  node_at_ = [](unsigned) {
    NodeStatus node = testing::healthy_node();
    node.journals[0].configuration.members.push_back(
        {Uuid{9, 9}, "file://hill/home", MemberRole::kLearner});
    return node;
  };
  show(3);
  EXPECT_EQ(text("verdict"), "Takes appends, but has problems");
  EXPECT_THAT(
      document_,
      HasSubstr("<li>Journal rm1: it has moved to file://hill/home and takes no writer here</li>"));
  EXPECT_THAT(document_, HasSubstr("<span>has the journal</span>"));
}

TEST_F(StatusPageTest, says_how_old_the_status_of_a_node_is_whose_disk_hangs) {
  node_at_ = [](unsigned) {
    NodeStatus node = testing::healthy_node();
    node.age_us = node.silent_us = 12'000'000;
    return node;
  };
  show(3);
  EXPECT_EQ(text("verdict"), "Not ready");
  EXPECT_THAT(document_, HasSubstr("<li>The node has done nothing for 12 s"));
  EXPECT_THAT(document_, HasSubstr("class=\"stale\""));
}

TEST_F(StatusPageTest, greys_out_what_a_node_said_that_is_gone) {
  server_ends_after_ = 3;
  show(20);
  EXPECT_EQ(text("verdict"), "The node does not answer");
  EXPECT_THAT(document_, HasSubstr("class=\"stale\""));
  EXPECT_THAT(document_, HasSubstr("<li>The last answer came at "));
  EXPECT_THAT(document_, HasSubstr("<li>The connection is refused or lost.</li>"));
  EXPECT_THAT(text("since"), StartsWith("For 1"));
  EXPECT_THAT(journal_names(), ElementsAre("rm1", "rm2"));
}

TEST_F(StatusPageTest, recovers_when_the_node_answers_again) {
  node_at_ = [](unsigned poll) {
    if (poll >= 2 && poll <= 4) throw std::runtime_error("busy");
    return testing::healthy_node();
  };
  show(10);
  EXPECT_EQ(text("verdict"), "Healthy");
  EXPECT_THAT(document_, Not(HasSubstr("class=\"stale\"")));
}

TEST_F(StatusPageTest, of_an_empty_node_says_how_a_journal_is_made) {
  node_at_ = [](unsigned) { return testing::empty_node(); };
  show(3);
  EXPECT_EQ(text("verdict"), "Healthy");
  EXPECT_THAT(document_, HasSubstr("<p id=\"none\" class=\"empty\">"));
  EXPECT_THAT(journal_names(), ElementsAre());
}

TEST_F(StatusPageTest, keeps_its_rows_in_order_as_journals_come_and_go) {
  node_at_ = [](unsigned poll) {
    NodeStatus node = testing::empty_node();
    for (unsigned i = 0; i < 30; ++i)
      if (poll < 3 || i % 10 == 5 || poll > 5)
        node.journals.push_back(testing::healthy_journal(fmt::format("cluster-{:02}", i)));
    return node;
  };
  show(12);
  const std::vector<std::string> names = journal_names();
  EXPECT_EQ(names.size(), 30u);
  EXPECT_TRUE(std::is_sorted(names.begin(), names.end()));
  EXPECT_THAT(document_, HasSubstr("<li>All 30 journals take appends.</li>"));
}

TEST_F(StatusPageTest, shows_names_as_text_whatever_they_are) {
  node_at_ = [](unsigned) {
    NodeStatus node = testing::healthy_node();
    node.journals[0].name = "<img src=x onerror=alert(1)>";
    return node;
  };
  show(3);
  EXPECT_THAT(journal_names(), ElementsAre("&lt;img src=x onerror=alert(1)&gt;", "rm2"));
}

}  // namespace
}  // namespace varve
