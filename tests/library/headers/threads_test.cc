// Odd programs that the headers permit: locks and waits in the functions that Varve calls.
#include <future>
#include <vector>

#include "tests/library/headers/odd_programs.h"

namespace odd {
namespace {

// --- state_machine.h ---

// "do not read the state here without a lock of your own"
TEST_F(OddProgram, validate_reads_the_state_under_a_lock_that_the_start_holds) {
  std::mutex mutex;
  counter_.is_valid = [&] {
    const std::scoped_lock lock(mutex);
    return counter_.count == 0;
  };
  commit(*open(counter_));
  options_.accept_changed_replay = true;  // a new build would validate the log at its start
  std::unique_lock lock(mutex);
  const auto engine = open(counter_);
  lock.unlock();
  EXPECT_EQ(counter_.count, 1U);
  EXPECT_EQ(engine->status().failure, "");
}

// "Looks at a transaction before it is durable."
TEST_F(OddProgram, validate_refuses_today_what_it_took_yesterday) {
  commit(*open(counter_));
  counter_.is_valid = [] { return false; };
  EXPECT_THROW(open(counter_), std::runtime_error);
  options_.accept_changed_replay = true;
  const auto engine = open(counter_);
  EXPECT_EQ(counter_.count, 1U);
}

// "It runs on the threads that submit, several at once"
TEST_F(OddProgram, validate_waits_for_another_validate) {
  std::atomic<int> inside{0};
  counter_.is_valid = [&] {
    ++inside;
    return comes_true([&] { return inside >= 2; });
  };
  const auto engine = open(counter_);
  auto other = std::async(std::launch::async, [&] { return commit(*engine); });
  const std::uint64_t own = commit(*engine);
  EXPECT_EQ(own + other.get(), 3U);
}

// "The answer of apply() to the submitter. Varve does not look into it."
TEST_F(OddProgram, a_new_build_has_a_better_reply) {
  commit(*open(counter_));
  counter_.reply = "thank you";
  EXPECT_THROW(open(counter_), std::runtime_error);  // without checksums only replies show a rule
  options_.accept_changed_replay = true;
  EXPECT_EQ(commit(*open(counter_)), 2U);
}

// "Equal states must give equal records", which says nothing of two builds.
TEST_F(OddProgram, a_new_build_saves_another_form) {
  commit(*open(counter_));
  counter_.record_bytes = 16;
  EXPECT_EQ(commit(*open(counter_)), 2U);
}

// "The producers that save() gives away run on worker threads while apply() goes on"
TEST_F(OddProgram, a_producer_waits_for_a_later_transaction) {
  std::atomic<bool> has_begun{false};
  counter_.in_producer = [&] {
    has_begun = true;
    EXPECT_TRUE(comes_true([&] { return counter_.count == 2; }));
  };
  const auto engine = open(counter_);
  commit(*engine);
  auto image = std::async(std::launch::async, [&] { return engine->checkpoint(); });
  ASSERT_TRUE(comes_true([&] { return has_begun.load(); }));
  commit(*engine);
  EXPECT_TRUE(image.get());
}

// The same, and: "The consumers that load() gives away run on worker threads"
TEST_F(OddProgram, no_producer_or_consumer_shares_the_thread_of_apply) {
  static thread_local bool is_worker = false;
  static thread_local bool is_loop = false;
  counter_.in_apply = [] {
    is_loop = true;
    EXPECT_FALSE(is_worker);
  };
  counter_.in_producer = counter_.in_consumer = [] {
    is_worker = true;
    EXPECT_FALSE(is_loop);
  };
  for (std::uint64_t start = 1; start <= 2; ++start) {
    const auto engine = open(counter_);
    commit(*engine);
    must(engine->checkpoint());
    EXPECT_EQ(commit(*engine), 2 * start);
  }
}

// query(): "It runs on worker threads, several at once, while apply() goes on"
TEST_F(OddProgram, a_query_waits_for_a_write) {
  const auto replica = lead(counter_);
  counter_.in_query = [&] { commit(*replica); };
  EXPECT_EQ(must(client_of(*replica)->query({})).reply.code, 0U);
  EXPECT_EQ(counter_.count, 1U);
}

// "any thread may read and destroy it"
TEST_F(OddProgram, a_view_outlives_its_replica_on_another_thread) {
  Jobs state;
  auto replica = lead(state);
  commit(*replica, put_job(1).bytes());
  varve::View view = must(replica->view(varve::Latest{std::chrono::minutes(1)}));
  replica = nullptr;
  std::thread([&, own = std::move(view)] {
    EXPECT_EQ(state.jobs.in(*own.state()).size(), 1U);
  }).join();
}

// --- capnp.h, record_state.h and record_map.h ---

// "MessageBytes gives the canonical form", which keeps unknown fields.
TEST_F(OddProgram, an_older_client_copies_a_newer_record) {
  const auto stored =
      varve::make_message<NewerJob>([](auto job) { job.getState().initDone().setRetries(3); });
  varve::MessageView read(stored.bytes());
  const auto change = varve::make_message<Change>([&](auto root) {
    root.setPut(read.root<Job>());
    root.getPut().setId(9);
  });
  varve::MessageView sent(change.bytes());
  const varve::MessageBytes job(sent.root<Change>().getPut());
  EXPECT_EQ(varve::MessageView(job.bytes()).root<NewerJob>().getState().getDone().getRetries(), 3);
}

// "`root`: the struct's Reader, or its Builder."
TEST_F(OddProgram, one_builder_makes_two_transactions) {
  Jobs state;
  const auto engine = open(state);
  capnp::MallocMessageBuilder message;
  Change::Builder change = message.initRoot<Change>();
  change.initPut().setId(1);
  EXPECT_EQ(commit(*engine, varve::MessageBytes(change).bytes()), 1U);
  change.setErase(1);
  const auto words = capnp::canonicalize(change.asReader());
  EXPECT_FALSE(engine->submit(std::as_bytes(std::span(words.begin(), words.size()))).get());
  change = message.initRoot<Change>();  // as the refusal advises
  change.setErase(1);
  EXPECT_EQ(commit(*engine, varve::MessageBytes(change).bytes()), 0U);
}

// The viewers "read messages of one segment", and validate() is virtual.
TEST_F(OddProgram, its_own_validate_takes_the_segment_of_a_builder) {
  struct Lenient final : Jobs {
    using Jobs::validate;
    varve::Result<void> validate(varve::Bytes) const override { return {}; }
  } state;
  capnp::MallocMessageBuilder message;
  message.initRoot<Change>().initPut().setId(1);
  const auto segment = message.getSegmentsForOutput()[0];
  EXPECT_EQ(commit(*open(state), std::as_bytes(std::span(segment.begin(), segment.size()))), 1U);
}

// "A loop may change the map", and "A Reader is valid until apply() returns"
TEST_F(OddProgram, a_loop_reads_what_it_has_erased) {
  struct Sweeping final : Jobs {
    using Jobs::apply;
    varve::Reply apply(varve::TxId txid, Change::Reader change) override {
      if (change.isPut()) return Jobs::apply(txid, change);
      varve::Reply sum;
      for (const Job::Reader job : jobs)
        if (jobs.erase(job.getId())) sum.code += job.getId();
      return sum;
    }
  } state;
  const auto engine = open(state);
  for (std::uint64_t id = 1; id <= 4; ++id) commit(*engine, put_job(id).bytes());
  const auto sweep = varve::make_message<Change>([](auto change) { change.setErase(0); });
  EXPECT_EQ(commit(*engine, sweep.bytes()), 10U);
}

// --- engine.h ---

// "On "varve-loop" it never blocks", and there "inspect() and status() answer at once"
TEST_F(OddProgram, a_completion_overfills_the_queue_and_inspects) {
  options_.queue_bytes_max = 4096;
  const auto engine = open(counter_);
  engine->submit({}, [&](const auto&) {
    engine->inspect([&] { EXPECT_EQ(engine->status().role, varve::Status::Role::kActive); });
    for (int i = 0; i < 9; ++i)
      engine->submit(bytes_of(std::string(4000, 'x')), [](const auto&) {});
  });
  EXPECT_TRUE(comes_true([&] { return counter_.count == 10; }));
}

// "All may be called while another thread calls close(): they answer, or fail with kClosed."
TEST_F(OddProgram, it_makes_checkpoints_while_another_thread_closes) {
  const auto engine = open(counter_);
  commit(*engine);
  auto closed = std::async(std::launch::async, [&] { return engine->close(); });
  varve::Result<varve::TxId> image;
  while (image) image = engine->checkpoint();
  EXPECT_EQ(image.error().code(), varve::ErrorCode::kClosed);
  EXPECT_TRUE(closed.get());
}

// --- replica.h ---

// "The newest view, at once, on any thread", "up to a tenth of a second after a quiet time"
TEST_F(OddProgram, the_first_view_is_taken_under_the_lock_of_apply) {
  std::mutex mutex;
  std::atomic<int> begun{0};
  counter_.in_apply = [&] {
    ++begun;
    const std::scoped_lock lock(mutex);
  };
  const auto replica = lead(counter_);
  commit(*replica);
  std::this_thread::sleep_for(std::chrono::milliseconds(500));
  commit(*replica);  // so the loop has run since
  const std::scoped_lock lock(mutex);
  replica->submit({}, [](const auto&) {});
  ASSERT_TRUE(comes_true([&] { return begun == 3; }));
  EXPECT_GE(replica->view().as<Counter::View>().count, 1U);
}

// They "may block. They may call the replica, also close()"
TEST_F(OddProgram, active_writes_and_then_closes_its_replica) {
  std::promise<varve::Replica*> started;
  std::atomic<bool> has_closed{false};
  roles_.active = [&](const varve::Reign&) {
    varve::Replica* own = started.get_future().get();
    commit(*own);
    has_closed = own->close().has_value();
  };
  const auto replica = lead(counter_);
  started.set_value(replica.get());
  EXPECT_TRUE(comes_true([&] { return has_closed.load(); }));
}

// "close() waits until they have returned"
TEST_F(OddProgram, standby_takes_its_time) {
  std::atomic<bool> has_drained{false};
  roles_.standby = [&](const varve::Error&) {
    std::this_thread::sleep_for(std::chrono::milliseconds(300));
    has_drained = true;
  };
  const auto replica = lead(counter_);
  EXPECT_TRUE(replica->close());
  EXPECT_TRUE(has_drained);
}

// --- client.h ---

// Completions only "must not throw".
TEST_F(OddProgram, the_completions_of_many_clients_wait_for_a_mutex) {
  const auto replica = lead(counter_);
  std::mutex mutex;
  std::atomic<int> waiting{0};
  std::vector<std::unique_ptr<varve::Client>> clients(20);
  for (auto& client : clients) client = client_of(*replica);
  const std::scoped_lock lock(mutex);
  for (const auto& client : clients)
    client->submit({}, [&](const auto&) {
      ++waiting;
      const std::scoped_lock inner(mutex);
    });
  ASSERT_TRUE(comes_true([&] { return waiting == 20; }));
  EXPECT_EQ(must(client_of(*replica)->submit({})).reply.code, 21U);
}

}  // namespace
}  // namespace odd
