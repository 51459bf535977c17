// The rules of docs/internals/submission-protocol.md by name, each in the shortest story that it
// decides.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <variant>
#include <vector>

#include "tests/journal/sim_cluster.h"
#include "tests/library/hand_end.h"
#include "tests/library/jobs.h"
#include "tests/library/sim_submitters.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using submit_wire::Answers;
using submit_wire::Batch;
using submit_wire::ReplicaState;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class SubmissionRules : public ::testing::Test {
 protected:
  static constexpr Uuid kByHand{7, 7};

  SubmissionRules() { world().network().set_delay({100us, 300us}); }
  ~SubmissionRules() noexcept override {}

  SimWorld& world() { return cluster_.world(); }
  SimNetwork& network() { return world().network(); }
  SimServer& server(std::size_t number) { return *servers_.at(number - 1); }
  void wait_until(const std::function<bool()>& reached, std::chrono::nanoseconds most = 20s) {
    const auto until = world().clock().now() + most;
    while (!reached() && world().clock().now() < until) world().run_for(1ms);
    ASSERT_TRUE(reached());
  }
  void wait_for(const SimSubmitter& submitter, std::size_t results) {
    wait_until([&] { return submitter.results.size() >= results; });
  }

  // rm1 leads, rm2 is a standby, and the client on rm3 knows both.
  void start(std::chrono::nanoseconds patience = 1min) {
    cluster_.start_all();
    cluster_.format();
    for (std::size_t number = 1; number <= 2; ++number) {
      servers_[number - 1] =
          std::make_unique<SimServer>(world().machine(fmt::format("rm{}", number)), cluster_.url());
      if (adapt_) adapt_(number, server(number));
      ASSERT_TRUE(world().wait(server(number).start()));
      wait_until([&] { return server(1).leads(); });
    }
    world().run_for(300ms);
    client_ = std::make_unique<SimClient>(world().machine("rm3"), cluster_.url(), patience);
    world().run_for(300ms);
  }
  // rm1 commits these, and dies before the client has heard of it.
  void lose_answers_of(const std::vector<std::string>& transactions) {
    network().block("rm1", "rm3");
    for (const std::string& transaction : transactions) client_->submit(transaction);
    world().run_for(200ms);
    ASSERT_THAT(client_->results, IsEmpty());
    ASSERT_FALSE(server(1).ledger.entries().empty());
    servers_[0] = nullptr;
    wait_for(*client_, transactions.size());
  }
  static std::vector<std::string> outcomes(const SimSubmitter& submitter) {
    std::vector<std::string> told;
    told.reserve(submitter.results.size());
    for (const Result<Committed>& result : submitter.results)
      told.push_back(result ? std::to_string(result->reply.code)
                            : std::string(to_string(result.error().code())));
    return told;
  }
  static Result<void> refuse_bad(Bytes transaction) {
    if (as_text(transaction) == "bad") return fail(ErrorCode::kRefused, "it is bad");
    return ok();
  }

  // --- A submitter by hand, on rm4 ---
  std::unique_ptr<HandEnd> connect() {
    return std::make_unique<HandEnd>(
        world(), world().wait(world().machine("rm4").network().connect("rm1:7000")));
  }
  std::unique_ptr<HandEnd> greet() {
    std::unique_ptr<HandEnd> hand = connect();
    hand->send(submit_wire::Hello{kByHand});
    reign_ = hand->next<ReplicaState>().value().reign;
    return hand;
  }
  Batch batch(std::uint64_t round, std::uint64_t number, std::string_view transaction) const {
    return {reign_,
            round,
            {{.id = {{kByHand, TxId{0}}, number},
              .size = static_cast<std::uint32_t>(transaction.size()),
              .bytes = as_bytes(transaction)}}};
  }

  // --- Replicas by hand, for a client on rm3 ---
  std::unique_ptr<HandEnd> hand_replica(const std::string& host, Epoch reign,
                                        Uuid journal = {1, 1}) {
    if (!client_) client_ = std::make_unique<SimClient>(world().machine("rm3"), std::nullopt);
    kj::Own<Listener> listener = world().wait(world().machine(host).network().listen(host + ":1"));
    client_->lines().add(host + ":1");
    auto hand = std::make_unique<HandEnd>(world(), world().wait(listener->accept()).stream);
    hand->send(submit_wire::Directory{.serves_both = true});
    hand->send(ReplicaState{journal, {}, reign, TxId{9}, 1000});
    world().run_for(10ms);
    return hand;
  }

  SimCluster cluster_{1, 3, 4};
  std::array<FirstJobs, 2> jobs_;  // for a test whose servers need a schema
  std::function<void(std::size_t, SimServer&)> adapt_;
  std::array<std::unique_ptr<SimServer>, 2> servers_;
  std::unique_ptr<SimClient> client_;
  Epoch reign_;
};

TEST_F(SubmissionRules, U1_a_transaction_whose_answer_is_lost_takes_effect_once) {
  start();
  lose_answers_of({"a", "b"});
  EXPECT_THAT(outcomes(*client_), ElementsAre("1", "2"));
  EXPECT_THAT(server(2).ledger.entries(), ElementsAre("a", "b"));
}

TEST_F(SubmissionRules, U2_each_of_many_transactions_gets_its_answer_after_a_fail_over) {
  start();
  std::vector<std::string> all;
  for (int i = 1; i <= 200; ++i) all.push_back(std::to_string(i));
  lose_answers_of(all);
  EXPECT_EQ(outcomes(*client_), all);
  EXPECT_EQ(server(2).ledger.entries(), all);
}

TEST_F(SubmissionRules, U3_a_batch_for_an_earlier_reign_has_no_effect) {
  start();
  const auto hand = greet();
  ASSERT_TRUE(world().wait(server(1).replica().core().step_down()));
  ASSERT_TRUE(world().wait(server(1).replica().core().lead()));
  hand->send(batch(1, 1, "late"));
  EXPECT_FALSE(hand->next<Answers>());
  EXPECT_THAT(server(1).ledger.entries(), IsEmpty());
}

TEST_F(SubmissionRules, U3_a_transaction_in_doubt_does_not_go_back_to_an_older_reign) {
  const auto older = hand_replica("rm1", Epoch{1});
  auto newer = hand_replica("rm2", Epoch{2});
  client_->submit("a");
  ASSERT_TRUE(newer->next<Batch>());
  newer = nullptr;
  EXPECT_FALSE(older->next<Batch>());
  older->send(ReplicaState{{1, 1}, {}, Epoch{3}, TxId{9}, 1000});
  EXPECT_TRUE(older->next<Batch>());
}

TEST_F(SubmissionRules, U18_a_note_passes_a_standby_and_a_repeat_gets_its_first_answer) {
  adapt_ = [this](std::size_t number, SimServer& server) {
    server.program = &jobs_.at(number - 1).machine();
  };
  start();
  const SubmissionId id{{kByHand, {}}, 1};
  server(2).submit_as(id, job_with_residue());
  wait_for(server(2), 1);
  client_->submit_as(id, job_with_residue());
  wait_for(*client_, 1);
  ASSERT_THAT(outcomes(server(2)), ElementsAre("0"));
  ASSERT_THAT(outcomes(*client_), ElementsAre("0"));
  EXPECT_EQ(client_->results[0]->txid, server(2).results[0]->txid);
}

TEST_F(SubmissionRules, U18_a_leader_of_the_old_release_gets_the_same_bytes_and_no_note) {
  const auto old = hand_replica("rm1", Epoch{1});
  client_->submit(job_with_residue());
  const submit_wire::Entry entry = old->next<Batch>().value().entries.at(0);
  EXPECT_EQ(as_text(entry.bytes), job_with_residue());
  EXPECT_EQ(entry.residue, ResidueNote::kNone);
}

TEST_F(SubmissionRules, U4_a_late_batch_of_an_earlier_round_has_no_effect) {
  start();
  const auto old_connection = greet();
  const auto new_connection = greet();
  new_connection->send(batch(2, 1, "a"));
  ASSERT_TRUE(new_connection->next<Answers>());
  old_connection->send(batch(1, 2, "a"));
  EXPECT_FALSE(old_connection->next<Answers>());
  EXPECT_THAT(server(1).ledger.entries(), ElementsAre("a"));
}

TEST_F(SubmissionRules, U5_a_refused_transaction_fails_alone_and_leaves_nothing_in_the_log) {
  adapt_ = [](std::size_t, SimServer& server) {
    server.ledger.validator = refuse_bad;
    server.options.transaction_bytes_max = 100;
  };
  start();
  for (const std::string& text : {std::string("a"), std::string("bad"), std::string("b"),
                                  std::string(69, 'x'), std::string(68, 'y')})
    client_->submit(text);
  wait_for(*client_, 5);
  ASSERT_THAT(outcomes(*client_), ElementsAre("1", "refused", "2", "too_large", "3"));
  EXPECT_EQ(client_->results[4]->txid.value, client_->results[0]->txid.value + 2);
}

TEST_F(SubmissionRules, U5_a_replica_does_not_refuse_what_has_taken_effect_before) {
  adapt_ = [](std::size_t number, SimServer& server) {
    if (number == 2) server.ledger.validator = refuse_bad;
    if (number == 2) server.options.transaction_bytes_max = 100;
  };
  start();
  lose_answers_of({"bad", std::string(500, 'x'), "b"});
  EXPECT_THAT(outcomes(*client_), ElementsAre("1", "2", "3"));
}

TEST_F(SubmissionRules, U5_a_refused_repeat_gets_its_first_reply_at_a_standby_that_lags) {
  start();
  for (const char* node : {"n1", "n2", "n3"}) network().block(node, "rm2");
  server(1).submit_as({{kByHand, {}}, 1}, "a");
  wait_for(server(1), 1);
  server(2).submit_as({{kByHand, {}}, 1}, "a", true);
  server(2).submit_as({{kByHand, {}}, 2}, "b", true);
  server(2).submit_as({{kByHand, {}}, 2}, "c");
  world().run_for(100ms);
  ASSERT_THAT(server(2).ledger.entries(), IsEmpty());
  network().heal_all(SimHeal::kDeliver);
  wait_for(server(2), 3);
  EXPECT_THAT(outcomes(server(2)), ElementsAre("1", "refused", "2"));
  EXPECT_THAT(server(2).ledger.entries(), ElementsAre("a", "c"));
}

TEST_F(SubmissionRules, U5_a_refused_repeat_waits_for_its_first_copy) {
  adapt_ = [](std::size_t, SimServer& server) { server.roles.forward = false; };
  start();
  server(1).submit_as({{kByHand, {}}, 1}, "a");
  server(1).submit_as({{kByHand, {}}, 1}, "a", true);
  server(1).submit_as({{kByHand, {}}, 2}, "b", true);
  wait_for(server(1), 3);
  EXPECT_THAT(outcomes(server(1)), ElementsAre("1", "1", "refused"));
  EXPECT_THAT(server(1).repeats, ElementsAre(false, true, false));
  EXPECT_THAT(server(1).ledger.entries(), ElementsAre("a"));
}

TEST_F(SubmissionRules, U5_a_leader_that_is_cut_off_refuses_no_number) {
  start();
  for (const char* node : {"n1", "n2", "n3"}) network().block("rm1", node);
  server(1).submit_as({{kByHand, {}}, 1}, "a", true);
  world().run_for(100ms);
  EXPECT_THAT(server(1).results, IsEmpty());
}

TEST_F(SubmissionRules, U19_only_the_second_of_two_submissions_is_marked) {
  start();
  server(1).submit_as({{kByHand, {}}, 1}, "a");
  server(2).submit_as({{kByHand, {}}, 1}, "a");
  wait_for(server(2), 1);
  EXPECT_THAT(server(1).repeats, ElementsAre(false));
  EXPECT_THAT(server(2).repeats, ElementsAre(true));
}

TEST_F(SubmissionRules, U19_what_a_submitter_sends_again_by_itself_is_not_marked) {
  start();
  client_->submit_as({{kByHand, {}}, 1}, "a");
  lose_answers_of({"b"});
  EXPECT_THAT(client_->repeats, ElementsAre(false));
}

TEST_F(SubmissionRules, U6_a_client_leaves_a_silent_replica_as_soon_as_another_one_leads) {
  start();
  world().machine("rm1").suspend();
  client_->submit("a");
  wait_until([&] { return server(2).leads(); });
  world().run_for(5ms);
  EXPECT_THAT(outcomes(*client_), ElementsAre("1"));
}

TEST_F(SubmissionRules, U6_a_client_finds_a_leader_that_was_not_there_when_it_asked) {
  start();
  servers_[1] = nullptr;
  world().machine("rm1").suspend();
  client_->submit("a");
  SimServer late(world().machine("rm4"), cluster_.url());
  ASSERT_TRUE(world().wait(late.start()));
  wait_until([&] { return late.leads(); });
  world().run_for(500ms);
  EXPECT_THAT(outcomes(*client_), ElementsAre("1"));
}

TEST_F(SubmissionRules, U12_a_busy_submitter_replaces_a_connection_on_which_nothing_arrives) {
  start();
  const std::array<SimSubmitter*, 2> submitters{client_.get(), &server(2)};
  for (SimSubmitter* submitter : submitters) {
    network().stall("rm1", submitter->machine().name());
    for (int i = 0; i < 13; ++i) {
      submitter->submit("a");
      world().run_for(500ms);
    }
    EXPECT_EQ(submitter->results.size(), 13U) << submitter->machine().name();
  }
  EXPECT_EQ(server(1).ledger.entries().size(), 26U);
}

TEST_F(SubmissionRules, U7_a_submitter_that_does_not_read_is_not_read_either) {
  std::size_t looked_at = 0;
  adapt_ = [&](std::size_t, SimServer& server) {
    server.ledger.validator = [&](Bytes) -> Result<void> {
      ++looked_at;
      return fail(ErrorCode::kRefused, std::string(10'000, 'x'));
    };
  };
  start();
  const auto hand = greet();
  for (std::uint64_t round = 1; round <= 400; ++round) {
    hand->send(batch(round, 1, "a"));
    world().run_for(5ms);  // a burst would stop at the full window too
  }
  world().run_for(1s);
  EXPECT_GT(looked_at, 0U);
  EXPECT_LT(looked_at, 200U);
  world().run_for(40s);
  EXPECT_TRUE(world().log_contains("stopped in the middle of a message"));
}

TEST_F(SubmissionRules, U7_many_submitters_at_a_full_queue_cost_no_more_than_one) {
  constexpr std::uint64_t kSubmitters = 20;
  std::size_t looked_at = 0;
  adapt_ = [&](std::size_t, SimServer& server) {
    server.options.queue_bytes_max = server.options.frame_bytes_max = 4096;
    server.ledger.validator = [&](Bytes) { return ++looked_at, ok(); };
  };
  start();
  std::vector<std::unique_ptr<HandEnd>> hands;
  hands.reserve(kSubmitters);
  for (std::uint64_t i = 0; i < kSubmitters; ++i) hands.push_back(greet());
  for (const char* node : {"n1", "n2", "n3"}) network().block("rm1", node);
  const std::string transaction(3000, 'x');
  for (std::uint64_t i = 0; i < kSubmitters; ++i) {
    Batch own = batch(1, 1, transaction);
    own.entries.front().id.client.id = {8, i + 1};
    hands[i]->send(own);
  }
  world().run_for(200ms);
  EXPECT_LT(looked_at, 300U);
  network().heal_all(SimHeal::kDeliver);
  wait_until([&] { return server(1).ledger.entries().size() == kSubmitters; });
}

TEST_F(SubmissionRules, U7_large_transactions_come_one_at_a_time_and_a_slow_one_is_thrown_out) {
  start();
  const auto slow = greet();
  slow->send(submit_wire::Piece{1'000'000, as_bytes("begin")});
  world().run_for(10ms);
  const std::string large(3 * submit_wire::kPieceBytes + 5, 'x');
  client_->submit(large);
  server(2).submit("small");
  world().run_for(5s);
  EXPECT_THAT(server(1).ledger.entries(), ElementsAre("small"));
  EXPECT_THAT(slow->next<submit_wire::Refusal>(10s).value().why.text(),
              HasSubstr("the rest of a large transaction"));
  wait_for(*client_, 1);
  EXPECT_TRUE(server(1).ledger.entries() == (std::vector<std::string>{"small", large}));
}

TEST_F(SubmissionRules, U8_a_replica_of_another_journal_gets_nothing) {
  const auto own = hand_replica("rm1", Epoch{1});
  const auto foreign = hand_replica("rm2", Epoch{5}, {2, 2});
  client_->submit("a");
  EXPECT_FALSE(foreign->next<Batch>());
  EXPECT_TRUE(own->next<Batch>());
}

TEST_F(SubmissionRules, U9_a_standby_tells_its_submitter_when_its_view_shows_the_transaction) {
  start();
  for (const char* node : {"n1", "n2", "n3"}) network().block(node, "rm2");
  bool shown = false;
  server(2).submit(
      "a", [&](const Result<Committed>& done) { shown = done && server(2).shows(done->txid); });
  world().run_for(200ms);
  EXPECT_THAT(server(1).ledger.entries(), ElementsAre("a"));
  network().heal_all();
  wait_until([&] { return shown; });
}

TEST_F(SubmissionRules, U10_a_forgotten_client_takes_a_new_identity_unless_it_is_in_doubt) {
  const auto replica = hand_replica("rm1", Epoch{1});
  const auto answer = [&](const Batch& batch, std::vector<Result<Committed>> results) {
    replica->send(Answers{batch.round, Answers::Rest::kSendAgain, "", std::move(results)});
  };
  const Result<Committed> forgotten = fail(ErrorCode::kExpired, "forgotten");
  client_->submit("a");
  const Batch first = replica->next<Batch>().value();
  answer(first, {forgotten});
  const Batch second = replica->next<Batch>().value();
  EXPECT_NE(second.entries.at(0).id.client, first.entries.at(0).id.client);
  answer(second, {Committed{TxId{10}, {1, ""}}});
  client_->submit("b");
  answer(replica->next<Batch>().value(), {});
  answer(replica->next<Batch>().value(), {forgotten});
  EXPECT_FALSE(replica->next<Batch>());
  EXPECT_THAT(outcomes(*client_), ElementsAre("1", "expired"));
}

TEST_F(SubmissionRules, U11_all_behind_a_transaction_that_is_given_up_fail_too) {
  start(1s);
  network().block("rm3", "rm1");
  for (int i = 0; i < 70; ++i) client_->submit("lost");
  world().run_for(900ms);
  client_->submit("behind");
  world().run_for(200ms);
  std::vector<std::string> expected(submit_wire::kWindow, "outcome_unknown");
  expected.resize(71, "busy");
  EXPECT_EQ(outcomes(*client_), expected);
}

TEST_F(SubmissionRules, U11_the_next_transaction_does_not_get_the_answer_of_a_given_up_one) {
  start(1s);
  network().block("rm1", "rm3");
  client_->submit("a");
  wait_for(*client_, 1);
  network().heal_all();
  client_->submit("b");
  wait_for(*client_, 2);
  EXPECT_THAT(outcomes(*client_), ElementsAre("outcome_unknown", "2"));
}

TEST_F(SubmissionRules, the_transactions_of_the_active_replica_outlive_its_reign) {
  start();
  for (const char* node : {"n1", "n2", "n3"}) network().block(node, "rm1");
  server(1).submit("a");
  server(1).submit("b");
  world().run_for(50ms);
  ASSERT_TRUE(world().wait(server(2).replica().core().lead()));
  network().heal_all();
  wait_for(server(1), 2);
  EXPECT_THAT(outcomes(server(1)), ElementsAre("1", "2"));
  EXPECT_THAT(server(1).ledger.entries(), ElementsAre("a", "b"));
}

TEST_F(SubmissionRules, a_standby_forwards_the_numbers_of_its_user) {
  start();
  for (const std::uint64_t number : {1, 1, 3, 2}) {
    const SubmissionId id{{kByHand, TxId{0}}, number};
    server(2).submit(
        std::to_string(number),
        [this](Result<Committed> done) { server(2).results.push_back(std::move(done)); }, &id);
    if (number == 3) wait_for(server(2), 3);
  }
  server(2).submit("plain");
  wait_for(server(2), 5);
  EXPECT_THAT(outcomes(server(2)), ElementsAre("1", "1", "out_of_order", "2", "3"));
}

TEST_F(SubmissionRules, a_client_that_closes_without_a_leader_calls_every_completion) {
  client_ = std::make_unique<SimClient>(world().machine("rm3"), std::nullopt);
  client_->submit("a");
  world().wait(client_->close());
  EXPECT_THAT(outcomes(*client_), ElementsAre("closed"));
}

TEST_F(SubmissionRules, a_bad_message_gets_a_refusal_and_harms_nobody) {
  start();
  const auto refusal_of = [](HandEnd& hand) {
    return to_string(hand.next<submit_wire::Refusal>().value().why.code());
  };
  const auto after_hello = [&](const submit_wire::Message& message) {
    const auto hand = greet();
    hand->send(message);
    return refusal_of(*hand);
  };
  EXPECT_EQ(after_hello(submit_wire::Hello{}), "damaged");
  EXPECT_EQ(after_hello(batch(0, 1, "no round")), "damaged");
  EXPECT_EQ(after_hello(submit_wire::Piece{1ULL << 40, as_bytes("x")}), "too_large");
  const std::string huge(1U << 20, 'x');
  EXPECT_EQ(after_hello(batch(1, 1, huge)), "too_large");
  for (const auto form : {submit_wire::Entry::Form::kInPieces, submit_wire::Entry::Form::kLeftOut})
    EXPECT_EQ(after_hello(Batch{reign_, 1, {{{{kByHand, {}}, 1}, form, 5, {}}}}), "damaged");
  const auto stranger = connect();
  stranger->channel().send({.kind = static_cast<std::uint16_t>(StreamKind::kOpen)}, "12345678");
  EXPECT_EQ(refusal_of(*stranger), "foreign");
  const auto unnumbered = greet();
  unnumbered->send(batch(1, 0, "a"));
  EXPECT_EQ(unnumbered->next<Answers>().value().results.at(0).error().code(),
            ErrorCode::kInvalidArgument);

  client_->submit("good");
  wait_for(*client_, 1);
  EXPECT_THAT(server(1).ledger.entries(), ElementsAre("good"));
}

// --- The codec ---

std::vector<submit_wire::Message> messages_of_each_kind() {
  const SubmissionId id{{{1, 2}, TxId{3}}, 4};
  return {submit_wire::Hello{{5, 6}},
          submit_wire::Piece{100, as_bytes("piece")},
          Batch{Epoch{7},
                8,
                {{id, {}, 3, as_bytes("abc")}, {id, submit_wire::Entry::Form::kLeftOut, 9, {}}}},
          ReplicaState{{1, 2}, {3, 4}, Epoch{5}, TxId{6}, 7},
          Answers{8,
                  Answers::Rest::kSendLater,
                  "why",
                  {Committed{TxId{9}, {1, "data"}}, fail(ErrorCode::kRefused, "no")}},
          submit_wire::Refusal{Error(ErrorCode::kPermission, "go away")}};
}

TEST(SubmitWire, each_message_has_one_form_and_none_may_be_cut) {
  std::vector<submit_wire::Message> messages = messages_of_each_kind();
  messages.emplace_back(submit_wire::Directory{{{{1, 2}, true, "rm1:7000"}}, {"n1:1"}, 2000, true});
  messages.emplace_back(submit_wire::Heartbeat{});
  for (const submit_wire::Message& message : messages) {
    const std::string bytes = submit_wire::encode(message);
    EXPECT_EQ(submit_wire::encode(submit_wire::decode(as_bytes(bytes)).value()), bytes);
    EXPECT_FALSE(submit_wire::decode(as_bytes(bytes + std::string(8, '\0'))));
    for (std::size_t at = 0; at < bytes.size(); ++at) {
      EXPECT_FALSE(submit_wire::decode(as_bytes(bytes).first(at))) << at;
      std::string flipped = bytes;
      flipped[at] = static_cast<char>(~flipped[at]);
      const auto decoded = submit_wire::decode(as_bytes(flipped));
      EXPECT_TRUE(!decoded || submit_wire::encode(*decoded) == flipped) << at;
    }
  }
}

// Programs of different releases talk to each other.
TEST(SubmitWire, the_bytes_of_version_1_stay) {
  std::string hex;
  for (const submit_wire::Message& message : messages_of_each_kind())
    for (const char byte : submit_wire::encode(message))
      hex += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  EXPECT_EQ(hex,
            "565355420100000005000000000000000600000000000000"
            "5653554201000100640000000000000005000000000000007069656365000000"
            "56535542010002000700000000000000080000000000000002000000000000000100000000000000"
            "02000000000000000300000000000000040000000000000000000000030000006162630000000000"
            "01000000000000000200000000000000030000000000000004000000000000000200000009000000"
            "56535542010003000100000000000000020000000000000003000000000000000400000000000000"
            "050000000000000006000000000000000700000000000000"
            "56535542010004000800000000000000020000000200000003000000000000007768790000000000"
            "09000000000000000100000000000000ffffffff0400000064617461000000000000000000000000"
            "000000000000000010000000020000006e6f000000000000"
            "5653554201000500000000000000000000000000000000000300000007000000676f206177617900");
}

// docs/reference/api.md promises them.
TEST(ErrorCodes, keep_their_numbers) {
  const std::vector<std::string> names = {
      "io",      "no_space",    "read_only", "permission",      "not_found", "exists",
      "locked",  "damaged",     "foreign",   "newer_layout",    "too_large", "invalid_argument",
      "busy",    "closed",      "fenced",    "outcome_unknown", "refused",   "not_active",
      "expired", "out_of_order"};
  for (std::size_t number = 0; number < names.size(); ++number)
    EXPECT_EQ(to_string(static_cast<ErrorCode>(number)), names[number]) << number;
}

// A standby that answers is no hope, since it does not lead.
TEST_F(SubmissionRules, a_submitter_that_the_leader_refuses_hears_why_at_once) {
  const std::unique_ptr<HandEnd> standby = hand_replica("rm2", Epoch{0});
  const std::unique_ptr<HandEnd> leader = hand_replica("rm1", Epoch{0});
  client_->lines().set_listed({{.address = "rm1:1", .role = wire::ReplicaRole::kActive}});
  leader->send(submit_wire::Refusal{Error(ErrorCode::kPermission, "not among the writers")});
  world().run_for(2ms);
  client_->submit("a");
  world().run_for(1ms);
  ASSERT_THAT(outcomes(*client_), ElementsAre("permission"));
  EXPECT_THAT(client_->results[0].error().text(), HasSubstr("not among the writers"));
}

TEST_F(SubmissionRules, a_leader_that_is_not_reached_is_not_called_nobody) {
  client_ = std::make_unique<SimClient>(world().machine("rm3"), std::nullopt, 1s);
  client_->lines().set_listed({{.address = "rm1:1", .role = wire::ReplicaRole::kActive}});
  client_->submit("a");
  wait_for(*client_, 1);
  EXPECT_THAT(client_->results[0].error().text(), HasSubstr("names rm1:1 as the leader"));
}

// The rules that only the hand-over between threads decides.
class IoThreadRules : public SubmissionRules {
 protected:
  // Starts with this many threads beside the loop. The loop serves no connection.
  void start_with(unsigned threads) {
    adapt_ = [threads](std::size_t, SimServer& server) {
      server.roles.io_threads = threads;
      server.roles.forward = false;
    };
    start();
    client_ = nullptr;
    world().run_for(100ms);
  }
  SimIoThreads& threads() { return server(1).io_threads(); }
};

TEST_F(IoThreadRules, U3_a_thread_that_has_not_heard_of_the_new_term_gets_nothing_into_it) {
  start_with(1);
  const auto hand = greet();
  threads().hold_up(1, 10s);
  ASSERT_TRUE(world().wait(server(1).replica().core().step_down()));
  ASSERT_TRUE(world().wait(server(1).replica().core().lead()));
  hand->send(batch(1, 1, "late"));
  world().run_for(1s);
  EXPECT_THAT(server(1).ledger.entries(), IsEmpty());
}

TEST_F(IoThreadRules, U4_a_round_on_one_thread_ends_the_earlier_round_on_another) {
  start_with(2);
  const auto old_connection = greet();
  const auto new_connection = greet();
  threads().hold_up(2, 2s);
  old_connection->send(batch(1, 1, "a"));
  ASSERT_TRUE(old_connection->next<Answers>()) << "the first thread is not held up";
  new_connection->send(batch(2, 2, "b"));
  ASSERT_FALSE(new_connection->next<Answers>()) << "the second thread is held up";
  old_connection->send(batch(1, 3, "late"));
  world().run_for(3s);
  EXPECT_THAT(server(1).ledger.entries(), ElementsAre("a", "b"));
}

TEST_F(IoThreadRules, U7_a_large_transaction_waits_for_the_one_on_another_thread) {
  start_with(2);
  const auto first = greet();
  const auto second = greet();
  const auto end_of = [this](std::uint64_t number) {
    Batch end = batch(1, number, "");
    end.entries[0].form = submit_wire::Entry::Form::kInPieces;
    end.entries[0].size = 2;
    return end;
  };
  first->send(submit_wire::Piece{2, as_bytes("a")});
  world().run_for(100ms);
  second->send(submit_wire::Piece{2, as_bytes("bb")});
  second->send(end_of(2));
  EXPECT_FALSE(second->next<Answers>());
  first->send(submit_wire::Piece{2, as_bytes("a")});
  first->send(end_of(1));
  EXPECT_TRUE(second->next<Answers>());
  EXPECT_THAT(server(1).ledger.entries(), ElementsAre("aa", "bb"));
}

TEST_F(IoThreadRules, U21_a_replica_whose_loop_hangs_sends_no_heartbeat) {
  start_with(1);
  const auto hand = greet();
  ASSERT_TRUE(hand->next<ReplicaState>(1100ms));
  threads().hold_up(IoThreads::kLoop, 4s);
  world().run_for(3900ms);
  EXPECT_FALSE(hand->next<ReplicaState>(50ms));
  EXPECT_TRUE(hand->next<ReplicaState>(100ms));
}

TEST_F(IoThreadRules, U22_nothing_follows_a_refusal_that_the_thread_has_not_heard_of) {
  start_with(1);
  const auto hand = greet();
  threads().hold_up(1, 2s);
  hand->send(batch(1, 5, "after a gap"));
  world().run_for(500ms);
  hand->send(batch(1, 1, "behind the refusal"));
  const std::optional<Answers> answers = hand->next<Answers>(3s);
  ASSERT_TRUE(answers);
  EXPECT_EQ(answers->results.size(), 1U);
  EXPECT_THAT(server(1).ledger.entries(), IsEmpty());
}

TEST_F(IoThreadRules, U23_a_new_connection_goes_to_the_thread_with_the_fewest) {
  start_with(2);
  std::vector<std::unique_ptr<HandEnd>> hands;
  hands.reserve(11);
  for (int i = 0; i < 6; ++i) hands.push_back(greet());
  for (std::size_t i = 0; i < 6; i += 2) hands[i] = nullptr;  // those of the first thread
  world().run_for(100ms);
  threads().hold_up(2, 1min);
  // The first thread takes three and wins the tie. The fifth connection meets the held thread.
  for (int i = 0; i < 5; ++i) {
    hands.push_back(connect());
    hands.back()->send(submit_wire::Hello{kByHand});
    EXPECT_EQ(static_cast<bool>(hands.back()->next<ReplicaState>()), i < 4) << i;
  }
}

TEST_F(IoThreadRules, U24_requests_of_watches_do_not_pile_up_before_a_loop_that_hangs) {
  using submit_wire::Queries;
  start_with(1);
  const auto hand = connect();
  hand->send(submit_wire::QueryHello{});
  ASSERT_TRUE(hand->next<ReplicaState>());
  threads().hold_up(IoThreads::kLoop, 2s);
  const std::string question(100'000, '?');
  for (std::uint64_t number = 1; number <= 50; ++number)
    hand->send(Queries{{{number, Latest{}, as_bytes(question), Queries::Kind::kWatch, 0}}});
  world().run_for(1s);
  EXPECT_EQ(server(1).replica().watches_of_connection_max, 3U);
  world().run_for(2s);
  EXPECT_EQ(hand->channel().unsent_bytes(), 0U);
}

TEST_F(IoThreadRules, W6_the_answer_to_a_replaced_request_is_dropped_on_its_way) {
  using submit_wire::Queries;
  start_with(1);
  const auto hand = connect();
  hand->send(submit_wire::QueryHello{});
  ASSERT_TRUE(hand->next<ReplicaState>());
  server(1).ledger.on_query = [](std::string_view question) {
    if (question == "old") throw std::invalid_argument("the old question");
  };
  threads().hold_up(1, 1s);
  hand->send(Queries{{{1, Latest{}, as_bytes("old"), Queries::Kind::kWatch, 0}}});
  world().run_for(500ms);
  hand->send(Queries{{{1, Latest{}, as_bytes("new"), Queries::Kind::kWatch, 0}}});
  const auto answers = hand->next<submit_wire::QueryAnswers>(2s);
  ASSERT_TRUE(answers);
  EXPECT_TRUE(answers->all.at(0).answer);
}

}  // namespace
}  // namespace varve
