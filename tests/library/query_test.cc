// Queries through the public library, with threads and certificates. Real time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "tests/library/ledger_machine.h"
#include "tests/support/temp_directory.h"
#include "tests/tools/journalnode/certificates.h"
#include "varve/client.h"
#include "varve/replica.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

class Queries : public ::testing::Test {
 protected:
  Queries() {
    options_.journal = "file://" + directory_.path("journal");
    options_.create_if_missing = true;
    options_.image_directory = directory_.path("images");
    options_.segment_bytes_max = 1U << 20;
    options_.disk_reserve_bytes = 0;
    roles_.listen = "localhost:0";
    state_.on_query = [gate = gate_.get_future().share()](std::string_view question) {
      if (question == "slow") gate.wait();
    };
  }
  void TearDown() override { gate_.set_value(); }

  void start() {
    replica_ = Replica::start(options_, roles_, state_).value();
    ASSERT_TRUE(replica_->lead());
    ASSERT_TRUE(replica_->submit(as_bytes("first")).get());
  }
  std::unique_ptr<Client> client(const TlsFiles& tls = {}) const {
    ClientOptions options;
    options.replicas = {"localhost:" + std::to_string(replica_->port())};
    options.tls = tls;
    return Client::open(options).value();
  }
  template <typename Asked>
  static std::future<Result<Answer>> ask(Asked& asked, const std::string& question,
                                         Freshness wanted = Latest{}) {
    const auto promise = std::make_shared<std::promise<Result<Answer>>>();
    asked.query(as_bytes(question), wanted,
                [promise](Result<Answer> answer) { promise->set_value(std::move(answer)); });
    return promise->get_future();
  }

  TempDirectory directory_;
  Options options_;
  ReplicaOptions roles_;
  std::promise<void> gate_;  // slow queries run until the end of the test
  LedgerMachine state_;
  std::unique_ptr<Replica> replica_;
};

TEST_F(Queries, a_client_reads_what_it_has_written) {
  start();
  const std::unique_ptr<Client> one = client();
  const Committed done = one->submit(as_bytes("second")).value();
  const Answer answer = one->query(as_bytes("?")).value();
  EXPECT_EQ(answer.reply.data, "?second");
  EXPECT_EQ(answer.reply.code, 2U);
  EXPECT_EQ(answer.txid, done.txid);
  EXPECT_EQ(one->query({}, AtLeast{done.txid}).value().reply.data, "second");
  EXPECT_EQ(one->query_schema().value().compiled, "");
}

TEST_F(Queries, a_wrong_query_is_not_sent) {
  start();
  const std::unique_ptr<Client> one = client();
  const std::string large(kQuestionBytesMax + 1, 'x');
  EXPECT_EQ(one->query(as_bytes(large)).error().code(), ErrorCode::kTooLarge);
  EXPECT_EQ(ask(*replica_, large).get().error().code(), ErrorCode::kTooLarge);
  EXPECT_EQ(one->query({}, Latest{std::chrono::hours(2)}).error().code(),
            ErrorCode::kInvalidArgument);
  EXPECT_TRUE(one->query(as_bytes(large.substr(1))));
}

TEST_F(Queries, Q3_a_slow_query_holds_up_no_query_no_commit_and_no_checkpoint) {
  options_.image_threads = 1;
  roles_.query_threads = 2;
  start();
  std::future<Result<Answer>> slow;
  std::future<Result<Answer>> quick;
  replica_->inspect([&] {  // so that both come to one worker
    slow = ask(*replica_, "slow");
    quick = ask(*replica_, "?");
  });
  const Result<Answer> answer = quick.get();
  ASSERT_TRUE(answer) << answer.error().text();
  EXPECT_TRUE(replica_->submit(as_bytes("second")).get());
  EXPECT_TRUE(replica_->checkpoint());
  EXPECT_EQ(slow.wait_for(std::chrono::seconds(0)), std::future_status::timeout);
}

TEST_F(Queries, Q3_a_query_that_runs_too_long_fails_and_keeps_its_thread) {
  roles_.query_threads = 1;
  roles_.query_time_max = std::chrono::milliseconds(50);
  start();
  const Error slow = ask(*replica_, "slow", AtLeast{}).get().error();
  EXPECT_EQ(slow.code(), ErrorCode::kRefused);
  EXPECT_THAT(slow.text(), HasSubstr("query_time_max"));
  const Error next = ask(*replica_, "?", AtLeast{}).get().error();
  EXPECT_EQ(next.code(), ErrorCode::kBusy);
  EXPECT_THAT(next.text(), HasSubstr("query_threads"));
}

TEST_F(Queries, each_completion_is_called_at_the_end) {
  start();
  const AtLeast never{TxId{999}, std::chrono::hours(1)};
  std::unique_ptr<Client> one = client();
  std::future<Result<Answer>> remote = ask(*one, "?", never);
  std::future<Result<Answer>> local = ask(*replica_, "?", never);
  one = nullptr;
  EXPECT_EQ(remote.get().error().code(), ErrorCode::kClosed);
  ASSERT_TRUE(replica_->close());
  EXPECT_EQ(local.get().error().code(), ErrorCode::kClosed);
  EXPECT_EQ(ask(*replica_, "?").get().error().code(), ErrorCode::kClosed);
}

TEST_F(Queries, a_full_queue_refuses_a_query_and_has_room_again) {
  options_.queue_bytes_max = options_.frame_bytes_max = 4096;
  start();
  const std::string question(3000, 'x');
  auto waiting =
      ask(*replica_, question, AtLeast{replica_->status().applied.next(), std::chrono::hours(1)});
  EXPECT_EQ(ask(*replica_, question).get().error().code(), ErrorCode::kBusy);
  ASSERT_TRUE(replica_->submit(as_bytes("second")).get());
  EXPECT_TRUE(waiting.get());
  EXPECT_TRUE(ask(*replica_, question).get());
}

TEST_F(Queries, Q5_the_right_to_read_is_apart_from_the_right_to_write) {
  const testing::Certificates certificates;
  certificates.make("server", "localhost", "ca");
  certificates.make("j2", "j2", "ca");
  options_.tls = certificates.files("server");
  const auto said = std::make_shared<std::promise<std::string>>();
  options_.log = [said, once = std::make_shared<std::once_flag>()](LogLevel,
                                                                   std::string_view line) {
    if (line.find("was refused") != std::string_view::npos)
      std::call_once(*once, [&] { said->set_value(std::string(line)); });
  };
  roles_.writers = {"rm1"};
  roles_.readers = {"j1"};
  start();
  EXPECT_EQ(client(certificates.files("j2"))->query({}).error().code(), ErrorCode::kPermission);
  EXPECT_THAT(said->get_future().get(), HasSubstr("; it is the certificate of j2 at "));

  const std::unique_ptr<Client> writer = client(certificates.files("rm1"));
  const std::unique_ptr<Client> reader = client(certificates.files("j1"));
  const Result<Answer> read = writer->query({});
  const Result<Committed> written = reader->submit(as_bytes("third"));
  ASSERT_FALSE(read || written);
  EXPECT_EQ(read.error().code(), ErrorCode::kPermission);
  EXPECT_EQ(written.error().code(), ErrorCode::kPermission);
  EXPECT_TRUE(writer->submit(as_bytes("second")));
  EXPECT_EQ(reader->query({}).value().reply.data, "second");
}

TEST_F(Queries, wrong_options_are_named) {
  const auto complaint = [&](const std::function<void(ReplicaOptions&)>& spoil) {
    ReplicaOptions spoilt = roles_;
    spoil(spoilt);
    const auto started = Replica::start(options_, spoilt, state_);
    return started ? "" : started.error().text();
  };
  EXPECT_THAT(complaint([](auto& r) { r.readers = {"a"}; }), HasSubstr("readers needs tls"));
  EXPECT_THAT(complaint([](auto& r) { r.query_threads = 0; }), HasSubstr("query_threads"));
  EXPECT_THAT(complaint([](auto& r) { r.queries_max = 0; }), HasSubstr("queries_max"));
  EXPECT_THAT(complaint([](auto& r) { r.answer_bytes_max = UINT32_MAX; }),
              HasSubstr("answer_bytes_max"));
  EXPECT_THAT(complaint([](auto& r) { r.query_time_max = {}; }), HasSubstr("query_time_max"));
}

}  // namespace
}  // namespace varve
