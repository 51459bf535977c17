// The rules of docs/internals/change-protocol.md that need several replicas, in the simulation.
#include <gmock/gmock.h>

#include "library/state_reads/change_cursor.h"
#include "library/wire/state_wire.h"
#include "tests/library/crew_hosts.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class ChangeRules : public ::testing::Test, public CrewHosts {
 protected:
  ChangeRules() {
    for (std::size_t host = 0; host < 3; ++host) let_read_the_log(host, {"rm4"});
    cursor_ = batch_at(leader(), "")->cursor;
  }

  void let_read_the_log(std::size_t host, const PeerList& names) {
    PeerRoles roles = servers.at(host)->replica().roles();
    roles.log_readers = names;
    world().wait(servers.at(host)->set_roles(roles));
  }
  static Query question(const std::string& cursor, QueryCompletion done,
                        std::chrono::milliseconds wait = 0ms) {
    return {.question = state_wire::encode({.kind = state_wire::Question::Kind::kChanges,
                                            .maps = {"items"},
                                            .token = cursor,
                                            .wait = wait}),
            .wanted = AtLeast{},
            .done = std::move(done),
            .is_of_state = true};
  }
  Result<ChangeBatch> batch_from(auto& asked, const std::string& cursor) {
    return answer_of([&](QueryCompletion done) { asked.ask(question(cursor, std::move(done))); })
        .and_then([](const Answer& one) { return state_wire::decode_changes(one.reply.data); });
  }
  Result<ChangeBatch> batch_at(std::size_t host, const std::string& cursor) {
    return batch_from(*servers.at(host), cursor);
  }
  static std::vector<std::string> told_by(const Result<ChangeBatch>& batch) {
    std::vector<std::string> told;
    for (const TransactionChanges& transaction : batch.value().transactions)
      for (const Change& change : transaction.changes)
        told.push_back(fmt::format("{} by {}", change.key, transaction.submitter));
    return told;
  }
  std::size_t standby() { return (leader() + 1) % 3; }

  std::string cursor_;
};

TEST_F(ChangeRules, C1_each_replica_gives_the_same_changes_with_their_submitters_and_expiries) {
  ASSERT_TRUE(commit("put", "a"));
  ASSERT_TRUE(commit("rollback", "b"));
  ASSERT_FALSE(commit("bug", "c"));
  ASSERT_TRUE(commit("lease", "d", 100));
  pass(5s);
  for (std::size_t host = 0; host < 3; ++host)
    EXPECT_THAT(told_by(batch_at(host, cursor_)), ElementsAre("a by rm4", "d by "));
}

TEST_F(ChangeRules, C4_a_client_finds_the_replica_that_can_continue_its_cursor) {
  ASSERT_TRUE(commit("put", "a"));
  pass(1s);
  const std::size_t keeper = leader();
  for (std::size_t host = 0; host < 3; ++host) {
    ReplicaCore& core = servers.at(host)->replica().core();
    if (host != keeper) core.changes()->restart(core.applied(), 0);
  }
  EXPECT_EQ(batch_at(standby(), cursor_).error().code(), ErrorCode::kExpired);
  EXPECT_THAT(told_by(batch_from(*client, cursor_)), ElementsAre("a by rm4"));
  kill(keeper);
  EXPECT_EQ(batch_from(*client, cursor_).error().code(), ErrorCode::kExpired);
}

TEST_F(ChangeRules, C4_a_start_notes_only_the_last_part_of_the_log_and_says_so) {
  ASSERT_TRUE(commit("put", "a"));
  const std::string behind_old = batch_at(leader(), cursor_)->cursor;
  pass(40s);
  ASSERT_TRUE(commit("put", "b"));
  const std::size_t host = standby();
  start(host);
  pass(3s);
  EXPECT_EQ(batch_at(host, cursor_).error().code(), ErrorCode::kExpired);
  EXPECT_THAT(told_by(batch_at(host, behind_old)), ElementsAre("b by rm4"));
}

TEST_F(ChangeRules, C3_a_view_is_not_joined_with_the_ring_of_another_state) {
  ReplicaCore& core = servers.at(leader())->replica().core();
  const auto answer = answer_of([&](QueryCompletion done) {
    servers.at(leader())->ask(question("", std::move(done)));
    core.changes()->restart(TxId(), 0);
  });
  EXPECT_EQ(answer.error().code(), ErrorCode::kBusy);
}

TEST_F(ChangeRules, C6_a_waiting_reader_hears_of_a_change_at_once) {
  std::optional<Result<Answer>> answer;
  servers.at(standby())->ask(question(cursor_, [&](Result<Answer> got) { answer = got; }, 20s));
  pass(5s);
  ASSERT_FALSE(answer);
  ASSERT_TRUE(commit("put", "a"));
  EXPECT_LT(until([&] { return answer.has_value(); }), 200ms);
  EXPECT_THAT(told_by(state_wire::decode_changes(answer.value()->reply.data)),
              ElementsAre("a by rm4"));
}

TEST_F(ChangeRules, C6_the_wait_of_a_client_that_has_left_ends) {
  std::stop_source left;
  bool has_ended = false;
  Query query = question(cursor_, [&](const Result<Answer>&) { has_ended = true; }, 20s);
  query.abandoned = left.get_token();
  servers.at(standby())->ask(std::move(query));
  pass(1s);
  left.request_stop();
  EXPECT_LT(until([&] { return has_ended; }), 2s);
}

TEST_F(ChangeRules, C7_a_replica_that_is_cut_off_does_not_say_that_nothing_has_changed) {
  const std::size_t host = standby();
  EXPECT_THAT(told_by(batch_at(host, cursor_)), IsEmpty());
  cut_from_nodes(host);
  for (const char* node : {"n1", "n2", "n3"}) world().network().block(node, name_of(host));
  ASSERT_TRUE(commit("put", "a"));
  const Result<ChangeBatch> batch = batch_at(host, cursor_);
  ASSERT_FALSE(batch);
  EXPECT_EQ(batch.error().code(), ErrorCode::kBusy);
}

TEST_F(ChangeRules, C7_a_cursor_beyond_the_log_has_expired) {
  ChangeCursor ahead = ChangeCursor::of_text(cursor_).value();
  ahead.txid.value += 1000;
  EXPECT_EQ(batch_at(standby(), ahead.text()).error().code(), ErrorCode::kExpired);
}

TEST_F(ChangeRules, C8_only_a_reader_of_the_log_gets_changes) {
  EXPECT_TRUE(batch_from(*client, cursor_));
  for (std::size_t host = 0; host < 3; ++host) let_read_the_log(host, {});
  pass(1s);
  EXPECT_EQ(batch_from(*client, cursor_).error().code(), ErrorCode::kPermission);
  EXPECT_TRUE(commit("put", "a"));
}

}  // namespace
}  // namespace varve
