// Whom the three data ports of a service serve.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/real/real_seams.h"
#include "journal/admin/quorum_survey.h"
#include "tests/library/ledger_machine.h"
#include "tests/support/other_user.h"
#include "tests/support/page_client.h"
#include "tests/support/temp_directory.h"
#include "varve/client.h"
#include "varve/service.h"

namespace varve {
namespace {

class PlainPorts : public ::testing::Test {
 protected:
  static constexpr char kRefusal[] = "serves only its own user";

  void start(bool allow_insecure, std::uint32_t io_threads = 0) {
    service_.reset();
    ServiceOptions options;
    options.engine.journal = "memory:plain";
    options.replica.listen = options.api = "127.0.0.1:0";
    options.replica.allow_insecure = allow_insecure;
    options.replica.io_threads = io_threads;
    options.http_hosts = {"alias.test"};
    options.node = {.directory = directory_.path("node"),
                    .listen = "127.0.0.1:0",
                    .allow_insecure = allow_insecure};
    service_ = Service::start(options, state_).value();
  }
  std::string at_replica() const {
    ClientOptions options;
    options.replicas = {fmt::format("127.0.0.1:{}", service_->replica().port())};
    const Result<Committed> done = Client::open(options).value()->submit(as_bytes("one"));
    return done ? "committed" : done.error().text();
  }
  // The node has no journal, and tells that only to a peer that it serves.
  NodeFinding at_node() const {
    RealSeams real;
    const JournalUrl url =
        parse_journal_url(fmt::format("quorum://127.0.0.1:{}/none", service_->node()->port()))
            .value();
    return real.mailbox()
        .run_until<QuorumFindings>(survey_quorum(real.seams(), url, std::chrono::seconds(60)))
        .nodes.at(0);
  }
  std::string at_api(const std::string& host = "localhost") const {
    RealSeams real;
    return testing::fetch_page(real, fmt::format("127.0.0.1:{}", service_->api_port()),
                               "/v1/openapi.json", std::chrono::seconds(60), host);
  }
  void expect_service() const {
    EXPECT_EQ(at_replica(), "committed");
    EXPECT_TRUE(at_node().has_none);
    EXPECT_THAT(at_api(), ::testing::StartsWith("HTTP/1.1 200"));
  }

  TempDirectory directory_;
  LedgerMachine state_;
  std::unique_ptr<Service> service_;
};

TEST_F(PlainPorts, serve_their_own_user_and_tell_another_user_why_not) {
  for (const std::uint32_t io_threads : {0U, 2U}) {
    start(false, io_threads);
    expect_service();
    const OtherUser other;
    if (!other.is_in_effect()) GTEST_SKIP() << "only root may act as another user";
    EXPECT_THAT(at_replica(), ::testing::HasSubstr(kRefusal));
    EXPECT_THAT(at_node().problem, ::testing::HasSubstr(kRefusal));
    EXPECT_THAT(at_api(), ::testing::AllOf(::testing::StartsWith("HTTP/1.1 403"),
                                           ::testing::HasSubstr(kRefusal)));
  }
}

TEST_F(PlainPorts, serve_each_user_with_allow_insecure) {
  start(true);
  const OtherUser other;
  if (!other.is_in_effect()) GTEST_SKIP() << "only root may act as another user";
  expect_service();
}

TEST_F(PlainPorts, the_api_answers_only_under_its_host_names) {
  start(false);
  EXPECT_THAT(at_api("Alias.test:80"), ::testing::StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(at_api("other.test"), ::testing::StartsWith("HTTP/1.1 403"));
}

}  // namespace
}  // namespace varve
