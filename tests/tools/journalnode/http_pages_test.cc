// Requests to the pages without a network; http_server_test.cc has the tests with one.
#include "journal/health/http_pages.h"

#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/support/sim/sim_world.h"
#include "tests/tools/journalnode/status_samples.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

using Answered = PageService::Answer;

class HttpPagesTest : public ::testing::Test {
 public:
  ~HttpPagesTest() noexcept override {}

 protected:
  Answered ask(const std::string& url, kj::HttpMethod method = kj::HttpMethod::GET,
               const std::string& body = "") {
    const std::size_t mark = url.find('?');
    HttpHead head{.method = method, .path = url.substr(0, mark), .body_bytes = body.size()};
    if (mark != std::string::npos) head.parameters = url.substr(mark + 1);
    return pages_.respond(head).wait(world_.scope());
  }

  SimWorld world_;
  NodeStatus node_ = testing::healthy_node();
  bool node_answers_ = true;
  HttpPages pages_{
      world_.clock(),
      {.status = [this]() -> kj::Promise<NodeStatus> {
         if (!node_answers_) return kj::NEVER_DONE;
         return node_;
       },
       .process = [] { return ProcessFacts{.cpu_us = 1, .resident_bytes = 2, .open_files = 3}; }}};
};

TEST_F(HttpPagesTest, serve_status_metrics_and_the_page) {
  const Answered status = ask("/status");
  EXPECT_EQ(status.code, 200u);
  EXPECT_EQ(status.type, "application/json");
  EXPECT_EQ(nlohmann::json::parse(status.body)["journals"].size(), 2u);
  EXPECT_THAT(ask("/metrics").body, HasSubstr("varve_journal_end_txid{journal=\"rm2\"} 1234567\n"));
  EXPECT_EQ(ask("/metrics").type, "text/plain; version=0.0.4; charset=utf-8");
  EXPECT_EQ(ask("/").type, "text/html; charset=utf-8");
  EXPECT_THAT(ask("/").body, HasSubstr("<!doctype html>"));
}

TEST_F(HttpPagesTest, pass_over_what_follows_a_question_mark) {
  EXPECT_EQ(ask("/healthz?full=1").code, 200u);
  EXPECT_EQ(ask("/?").code, 200u);
}

TEST_F(HttpPagesTest, are_ready_and_healthy_when_all_is_well) {
  EXPECT_EQ(ask("/healthz").body, "ok\n");
  EXPECT_EQ(ask("/readyz").body, "ok\n");
}

TEST_F(HttpPagesTest, tell_load_balancers_which_replica_leads) {
  EXPECT_EQ(ask("/active").code, 503u) << "no replica is connected";
  using enum wire::ReplicaRole;
  node_.journals[0].replicas = {testing::sample_replica("a", kActive, 1'700'000'000'000'000),
                                testing::sample_replica("b"), testing::sample_replica("c", kUnfit)};
  node_.journals[0].replicas[0].address = "a.example.com:7000";
  const Answered active = ask("/active");
  EXPECT_EQ(active.code, 200u);
  EXPECT_THAT(active.body, HasSubstr("rm1: a at a.example.com:7000 is active since 2023-11-14"));
  EXPECT_THAT(active.body, HasSubstr("; b can take over\n"));
  EXPECT_EQ(ask("/active?replica=a").code, 200u);
  EXPECT_EQ(ask("/active?replica=b").code, 503u);
  for (const char* path : {"/active?replca=b", "/active?replica=", "/active?replica=a&replica=b"})
    EXPECT_EQ(ask(path).code, 400u) << path;
  node_.journals[0].replicas[1].name = "b\n\x1b[2J";
  EXPECT_THAT(ask("/active").body, HasSubstr("; b\\n\\u001b[2J can take over\n"));
  node_.journals[0].replicas[0].role = kStandby;
  EXPECT_EQ(ask("/active").code, 503u);
}

TEST_F(HttpPagesTest, give_one_line_for_each_reason_not_to_be_ready) {
  node_ = testing::damaged_node();
  const Answered answered = ask("/readyz");
  EXPECT_EQ(answered.code, 503u);
  EXPECT_EQ(std::count(answered.body.begin(), answered.body.end(), '\n'), 2);
  EXPECT_EQ(ask("/healthz").code, 200u);
}

TEST_F(HttpPagesTest, are_not_ready_but_healthy_when_a_log_has_failed) {
  node_.journals[0].failure = "syncing edits_inprogress_0000000000000000001: EIO";
  EXPECT_EQ(ask("/readyz").code, 503u);
  EXPECT_EQ(ask("/readyz").body,
            "journal rm1: takes nothing more: syncing edits_inprogress_0000000000000000001: EIO\n");
  EXPECT_EQ(ask("/healthz").code, 200u) << "a restart would not mend it";
}

TEST_F(HttpPagesTest, say_when_the_node_does_not_answer) {
  node_answers_ = false;
  for (const char* url : {"/status", "/metrics", "/readyz"}) {
    const Answered answered = ask(url);
    EXPECT_EQ(answered.code, 503u);
    EXPECT_EQ(answered.body, "the node does not answer: no status within 5 s\n");
  }
  EXPECT_EQ(ask("/").code, 200u);
  EXPECT_EQ(ask("/healthz").code, 200u) << "the process lives";
  EXPECT_EQ(world_.clock().now(), std::chrono::seconds(15));
}

TEST_F(HttpPagesTest, give_head_and_options_the_code_of_get) {
  node_ = testing::damaged_node();
  for (const kj::HttpMethod method : {kj::HttpMethod::HEAD, kj::HttpMethod::OPTIONS}) {
    EXPECT_EQ(ask("/healthz", method).code, 200u);
    EXPECT_EQ(ask("/readyz", method).code, 503u);
    EXPECT_EQ(ask("/x", method).code, 404u);
  }
}

TEST_F(HttpPagesTest, take_no_method_that_changes_something) {
  for (const kj::HttpMethod method : {kj::HttpMethod::POST, kj::HttpMethod::PUT,
                                      kj::HttpMethod::DELETE, kj::HttpMethod::PROPFIND}) {
    EXPECT_EQ(ask("/status", method).code, 405u);
  }
  EXPECT_EQ(ask("/status", kj::HttpMethod::POST, "drop everything").code, 405u);
}

TEST_F(HttpPagesTest, refuse_a_body) {
  EXPECT_EQ(ask("/status", kj::HttpMethod::GET, "x").code, 400u);
}

TEST_F(HttpPagesTest, know_no_other_paths) {
  for (const char* url : {"/x", "/status/", "//status", "/../status", "/metrics%20", "status"}) {
    EXPECT_EQ(ask(url).code, 404u) << url;
  }
}

}  // namespace
}  // namespace varve
