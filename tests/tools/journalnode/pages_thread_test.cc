// The pages while the node's loop is blocked, in real time.
#include "journal/health/pages_thread.h"

#include <gmock/gmock.h>

#include "base/check.h"
#include "base/real/real_seams.h"
#include "tests/support/page_client.h"
#include "tests/tools/journalnode/status_samples.h"

namespace varve {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

// Runs on a new thread, because a thread can have only one event loop.
std::string fetch(unsigned port, const std::string& path) {
  RealSeams real;
  return testing::fetch_page(real, "127.0.0.1:" + std::to_string(port), path,
                             std::chrono::seconds(10));
}

std::string get(unsigned port, const std::string& path) {
  return std::async(std::launch::async, fetch, port, path).get();
}

class PagesThreadTest : public ::testing::Test {
 protected:
  ~PagesThreadTest() noexcept override {}

  Result<std::unique_ptr<PagesThread>> start(const std::string& address) {
    const auto status = [this]() -> kj::Promise<NodeStatus> {
      ++asked_;
      return testing::healthy_node();
    };
    return PagesThread::start({address, {}}, real_.mailbox(), status, log_);
  }
  // Fetches a page while the node's loop runs.
  std::string get_from_living(unsigned port, const std::string& path) {
    auto paf = kj::newPromiseAndFulfiller<void>();
    std::string text;
    std::thread client([&] {
      text = fetch(port, path);
      real_.mailbox().post([&] { paf.fulfiller->fulfill(); });
    });
    real_.mailbox().run_until(kj::mv(paf.promise));
    client.join();
    return text;
  }

  const LogSink log_ = [](LogLevel, std::string_view) {};
  RealSeams real_;
  unsigned asked_ = 0;
};

TEST_F(PagesThreadTest, answers_while_the_nodes_loop_does_nothing) {
  auto pages = start("127.0.0.1:0");
  ASSERT_TRUE(pages) << pages.error().text();
  const unsigned port = (*pages)->port();
  EXPECT_THAT(get_from_living(port, "/status"), HasSubstr("\"ready\":true,"));
  EXPECT_EQ(asked_, 1u);
  const auto began = std::chrono::steady_clock::now();
  for (const char* path : {"/", "/healthz", "/status", "/metrics"})
    EXPECT_THAT(get(port, path), StartsWith("HTTP/1.1 200 OK\r\n")) << path;
  EXPECT_LT(std::chrono::steady_clock::now() - began, std::chrono::seconds(3));
  std::this_thread::sleep_until(began + std::chrono::milliseconds(4500));
  EXPECT_THAT(get(port, "/readyz"), StartsWith("HTTP/1.1 503 "));
  EXPECT_THAT(get(port, "/healthz"), StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_EQ(asked_, 1u);
}

TEST_F(PagesThreadTest, names_what_is_wrong_with_the_address) {
  auto first = start("127.0.0.1:0");
  ASSERT_TRUE(first);
  auto second = start("127.0.0.1:" + std::to_string((*first)->port()));
  ASSERT_FALSE(second);
  EXPECT_THAT(second.error().text(), HasSubstr("serving the status page: "));
}

}  // namespace
}  // namespace varve
