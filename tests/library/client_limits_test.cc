// A Client that is newer or older than its leader, and one of very many in its process.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <pthread.h>
#include <sys/resource.h>

#include <cstdlib>
#include <future>
#include <system_error>

#include "base/loop/loop_thread.h"
#include "base/start_thread.h"
#include "library/replica/query_threads.h"
#include "tests/library/jobs.h"
#include "tests/library/unchecked.h"
#include "varve/calls.h"
#include "varve/client.h"
#include "varve/replica.h"
#include "varve/watch.h"

namespace varve {
namespace {

struct LeaderOfFirstJobs {
  explicit LeaderOfFirstJobs(const std::string& journal)
      : replica(Replica::start({.journal = journal}, {.listen = "127.0.0.1:0"}, unchecked(state))
                    .value()) {
    replica->lead().value();
  }
  std::unique_ptr<Client> connect() const {
    return Client::open({.replicas = {fmt::format("127.0.0.1:{}", replica->port())}}).value();
  }

  FirstJobs state;
  std::unique_ptr<Replica> replica;
};

MessageBytes job_with_retries(std::uint16_t retries) {
  return make_message<jobs::ChangeWithRetries>([retries](auto root) {
    root.initChange().initPut().getState().initDone().setRetries(retries);
  });
}

TEST(NewerClient, U18_an_older_leader_refuses_a_new_field_of_a_union) {
  LeaderOfFirstJobs leader("memory:newer_client");
  const auto client = leader.connect();
  const MessageBytes newer = job_with_retries(3);
  std::vector<std::promise<bool>> taken(300);
  for (std::size_t i = 0; i < taken.size(); ++i) {
    const auto done = [&taken, i](const Result<Committed>& result) {
      taken[i].set_value(result.has_value());
    };
    if (i % 3 == 0) client->submit(newer, done);
    if (i % 3 == 1) client->submit(job_with_retries(0), done);
    if (i % 3 == 2) client->submit(newer.bytes(), done);
  }
  for (std::size_t i = 0; i < taken.size(); ++i)
    EXPECT_EQ(taken[i].get_future().get(), i % 3 == 1) << i;
  const Result<Committed> refused = client->submit(newer, Within{std::chrono::minutes(1)});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code(), ErrorCode::kRefused);
}

// Each kind of request gets the code 1.
template <typename Change>
struct TakesAll final : RecordState<Change, Change> {
  Reply apply(TxId /*txid*/, typename Change::Reader /*change*/) override { return {.code = 1}; }
  Reply query(const StateView& /*view*/, typename Change::Reader /*question*/) const override {
    return {.code = 1};
  }
  Calls<Change> calls{*this, [](Call& /*call*/, typename Change::Reader /*message*/) {
                        return Result<Reply>(Reply{.code = 1});
                      }};
};

// The outcomes of a transaction, a query, a call and a watch, each with a switched union.
template <typename Change>
std::vector<std::string> outcomes_of_residue(const std::string& journal) {
  TakesAll<Change> state;
  const auto replica =
      Replica::start({.journal = journal}, {.listen = "127.0.0.1:0"}, state).value();
  replica->lead().value();
  const auto client =
      Client::open({.replicas = {fmt::format("127.0.0.1:{}", replica->port())}}).value();
  const auto text_of = [](const auto& result) {
    return std::string(result ? "ok" : to_string(result.error().code()));
  };
  const std::string message = job_with_residue();
  return {text_of(client->submit(as_bytes(message))), text_of(client->query(as_bytes(message))),
          text_of(client->call_leader(as_bytes(message))),
          text_of(wait_for_change(*client, as_bytes(message), Answer(), std::chrono::minutes(1)))};
}

TEST(ClientWithResidue, U18_each_request_passes_at_a_replica_of_the_same_schema) {
  EXPECT_EQ(outcomes_of_residue<jobs::FirstChange>("memory:same_schema"),
            std::vector<std::string>(4, "ok"));
}

TEST(ClientWithResidue, U18_each_request_passes_where_the_schemas_agree_about_the_union) {
  EXPECT_EQ(outcomes_of_residue<jobs::ChangeWithOtherDefault>("memory:other_schema"),
            std::vector<std::string>(4, "ok"));
}

TEST(ClientWithResidue, U18_each_request_is_refused_where_a_newer_schema_has_a_field) {
  EXPECT_EQ(outcomes_of_residue<jobs::ChangeWithRetries>("memory:newer_schema"),
            std::vector<std::string>(4, "refused"));
}

// While it exists, the system refuses each new thread, because no stack of this size fits.
class NoNewThreads {
 public:
  NoNewThreads() {
    ::pthread_getattr_default_np(&usual_);
    pthread_attr_t huge;
    ::pthread_attr_init(&huge);
    ::pthread_attr_setstacksize(&huge, std::size_t{1} << 60U);
    ::pthread_setattr_default_np(&huge);
    ::pthread_attr_destroy(&huge);
  }
  ~NoNewThreads() {
    ::pthread_setattr_default_np(&usual_);
    ::pthread_attr_destroy(&usual_);
  }
  NoNewThreads(const NoNewThreads&) = delete;
  NoNewThreads& operator=(const NoNewThreads&) = delete;

 private:
  pthread_attr_t usual_{};
};

TEST(NoThread, a_start_fails_with_the_name_of_the_limit) {
  FirstJobs state;
  const NoNewThreads refusal;
  const auto replica = Replica::start({.journal = "memory:no_thread"}, {}, unchecked(state));
  ASSERT_FALSE(replica);
  EXPECT_EQ(replica.error().code(), ErrorCode::kBusy);
  EXPECT_NE(replica.error().text().find("ulimit -v"), std::string::npos) << replica.error().text();
}

TEST(NoThread, a_refusal_with_room_for_a_stack_names_the_limit_of_threads) {
  const Result<void> started = start_thread([] {
    throw std::system_error(std::make_error_code(std::errc::resource_unavailable_try_again));
  });
  ASSERT_FALSE(started);
  EXPECT_NE(started.error().text().find("ulimit -u"), std::string::npos) << started.error().text();
}

TEST(NoThread, pools_that_start_with_their_first_work_still_do_that_work) {
  LoopThread::Options options{.name = "test-loop"};
  options.seams.starts_without_threads = true;
  const auto loop = LoopThread::start(std::move(options)).value();
  const NoNewThreads refusal;
  bool has_run = false;
  EXPECT_TRUE(loop->ask<void>([&]() -> kj::Promise<Result<void>> {
    auto queries = kj::heap<QueryThreads>(loop->seams(), loop->mailbox(), 1);
    kj::Promise<void> running = queries->run([&] { has_run = true; });
    return running.attach(kj::mv(queries)).then([] { return Result<void>(); });
  }));
  EXPECT_TRUE(has_run);
}

// A process cannot raise its hard limit again.
[[noreturn]] void serve_many_clients_and_exit() {
  const rlimit limit{512, 512};
  bool all_commit = ::setrlimit(RLIMIT_NOFILE, &limit) == 0;
  LeaderOfFirstJobs leader("memory:many_clients");
  std::vector<std::unique_ptr<Client>> clients;
  while (all_commit && clients.size() < 100)
    all_commit = clients.emplace_back(leader.connect())->submit(job_with_retries(0)).has_value();
  std::_Exit(all_commit ? 0 : 1);
}

TEST(ManyClients, share_threads_below_a_hard_limit_of_files) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  EXPECT_EXIT(serve_many_clients_and_exit(), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace varve
