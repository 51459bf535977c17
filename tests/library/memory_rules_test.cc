// What a replica keeps beside its state: old records for views, and answers for clients.
#include <string>

#include "tests/library/crew_hosts.h"
#include "tests/library/hand_end.h"

namespace varve {
namespace {

using namespace std::chrono_literals;

class MemoryRules : public ::testing::Test, public CrewHosts {
 protected:
  static constexpr std::size_t kMib = 1U << 20;

  // The next transaction works on 100 records of 100 kB, and the later ones do not.
  void change_all(const std::string& verb, std::int64_t rank = 0) {
    for (const auto& one : states)
      one->probes().on_apply = [&crew = *one, verb, rank, is_done = false]() mutable {
        for (int i = 0; i < 100 && !is_done; ++i) {
          const std::string key = std::to_string(i) + std::string(100'000, 'k');
          if (verb == "put")
            crew.items.put(crew::request("", key, rank).root<crew::Request>().getItem());
          if (verb == "erase") crew.items.erase(key);
        }
        if (verb == "clear" && !is_done) crew.items.clear();
        is_done = true;
      };
    ASSERT_TRUE(commit("", ""));
  }
  ServingReplica& replica() { return servers.at(leader())->replica(); }
  std::weak_ptr<const StateView> newest_view() {
    return replica().core().view_with(replica().core().applied()).value().state();
  }
};

TEST_F(MemoryRules, R122_a_view_that_keeps_many_old_records_is_replaced_at_once) {
  for (const char* verb : {"put", "erase", "clear"}) {
    change_all("put");
    const std::weak_ptr<const StateView> view = newest_view();
    change_all(verb, 1);
    EXPECT_TRUE(view.expired()) << verb;
  }
}

TEST_F(MemoryRules, R122_old_records_go_with_their_view_also_without_a_transaction) {
  change_all("put", 1);
  std::shared_ptr<const StateView> view = newest_view().lock();
  change_all("erase");
  pass(15s);
  EXPECT_GT(replica().status().memory.old_bytes, 9 * kMib);
  view = nullptr;
  pass(1s);
  EXPECT_EQ(replica().status().memory.old_bytes, 0U);
}

TEST_F(MemoryRules, the_status_has_the_size_of_each_map) {
  change_all("put");
  pass(1s);
  for (const auto& server : servers) {
    const Status::Memory memory = server->replica().status().memory;
    ASSERT_EQ(memory.maps.size(), 3U);
    EXPECT_EQ(memory.maps[0].name, "items");
    EXPECT_EQ(memory.maps[0].records, 100U);
    EXPECT_EQ(memory.maps[0].bytes / 100'000, 100U);
    EXPECT_GT(memory.allocator_bytes, 3 * memory.maps[0].bytes);
  }
}

class LargeAnswers : public MemoryRules {
 protected:
  LargeAnswers() { EXPECT_TRUE(commit("put", "b" + std::string(kMib, 'x'))); }

  // Each reader sends one request, and reads nothing.
  void ask(int readers, submit_wire::Queries::Kind kind) {
    const std::string question = crew::request("page", "b");
    for (int i = 0; i < readers; ++i) {
      auto& hand = hands_.emplace_back(connect_by_hand());
      hand->send(submit_wire::QueryHello{});
      hand->send(submit_wire::Queries{{{1, Latest(), as_bytes(question), kind}}});
    }
    pass(500ms);
  }
  std::unique_ptr<HandEnd> connect_by_hand() {
    const std::string& address = servers.at(leader())->roles.listen;
    return std::make_unique<HandEnd>(
        world(), world().wait(world().machine("rm4").network().connect(address)));
  }
  std::size_t held() { return replica().budget_of_queries.held_bytes(); }

  std::vector<std::unique_ptr<HandEnd>> hands_;
};

TEST_F(LargeAnswers, Q11_have_a_bound_for_all_connections) {
  ask(60, submit_wire::Queries::Kind::kQuery);
  EXPECT_GT(held(), AnswerBudget::kBytesOfQueries - (5 * kMib));
  EXPECT_LE(held(), AnswerBudget::kBytesOfQueries);
  hands_.clear();
  pass(1s);
  EXPECT_EQ(held(), 0U);
}

TEST_F(LargeAnswers, Q11_leave_room_for_smaller_ones) {
  EXPECT_TRUE(commit("put", "c" + std::string(kMib / 2, 'x')));
  ask(60, submit_wire::Queries::Kind::kQuery);
  const Result<Answer> small = answer_of([this](QueryCompletion done) {
    client->ask({crew::request("page", "c"), Latest(), std::move(done)});
  });
  EXPECT_TRUE(small);
}

TEST_F(LargeAnswers, Q11_count_once_for_all_their_watches) {
  ask(60, submit_wire::Queries::Kind::kWatch);
  EXPECT_GT(held(), kMib);
  EXPECT_LT(held(), 8 * kMib);
}

TEST_F(LargeAnswers, Q11_have_a_room_that_grows_with_their_limit) {
  SimMachine& own = world().add_machine("large");
  SimServer server(own, cluster.url());
  crew::Crew program;
  server.program = &program;
  server.roles.allow_insecure = true;
  server.roles.answer_bytes_max = 64 * kMib;
  ASSERT_TRUE(world().wait(server.start()));
  for (const AnswerBudget* room :
       {&server.replica().budget_of_queries, &server.replica().budget_of_calls}) {
    const AnswerBudget::Share unread = room->hold(64 * kMib);
    EXPECT_NE(room->reserve(64 * kMib), nullptr);
    const AnswerBudget::Share more = room->hold(7 * (64 * kMib));
    EXPECT_EQ(room->reserve(5000), nullptr);
  }
}

class LineForRoom : public ::testing::Test {
 protected:
  static constexpr std::size_t kMib = 1U << 20;

  // Null: the room does not take the answer.
  AnswerBudget::Share admit(std::size_t bytes, AnswerBudget::Share reserved = nullptr) {
    SharedAnswer large({TxId(), {.data = std::string(bytes, 'x')}});
    return room_.admit(large, std::exchange(reserved, nullptr)) ? large.share : nullptr;
  }

  const AnswerBudget room_ = AnswerBudget::of_queries(4 * kMib);
};

TEST_F(LineForRoom, Q12_smaller_answers_pass_it_but_leave_room_for_the_first_query) {
  AnswerBudget::Share older = room_.hold(17 * kMib);
  const auto place = room_.join_line();
  EXPECT_EQ(room_.reserve(4 * kMib), nullptr);
  older = nullptr;
  EXPECT_EQ(admit(4 * kMib), nullptr);
  std::vector<AnswerBudget::Share> unread;
  for (const std::size_t bytes : {kMib, kMib / 4, kMib / 16}) {
    const std::size_t before = unread.size();
    while (AnswerBudget::Share share = admit(bytes)) unread.push_back(std::move(share));
    EXPECT_GT(unread.size(), before) << bytes;
  }
  EXPECT_NE(admit(5000), nullptr);
  EXPECT_NE(room_.reserve(4 * kMib), nullptr);
  unread.clear();
  EXPECT_EQ(room_.held_bytes(), 0U);
  EXPECT_NE(admit(2 * kMib), nullptr);
}

TEST_F(LineForRoom, Q12_a_reservation_holds_also_for_an_answer_that_has_grown) {
  AnswerBudget::Share first = room_.reserve(2 * kMib);
  AnswerBudget::Share second = room_.reserve(2 * kMib);
  AnswerBudget::Share third = room_.reserve(2 * kMib);
  const AnswerBudget::Share others = room_.hold(25 * kMib);
  first = admit(3 * kMib, std::move(first));
  EXPECT_NE(first, nullptr);
  EXPECT_EQ(room_.held_bytes(), AnswerBudget::kBytesOfQueries);
  const AnswerBudget::Share encoded = room_.hold(kMib);
  second = admit(2 * kMib, std::move(second));
  EXPECT_NE(second, nullptr);
  EXPECT_EQ(admit(3 * kMib, std::move(third)), nullptr);
}

TEST_F(LargeAnswers, Q11_reach_a_watch_whole) {
  std::vector<std::size_t> sizes;
  SimWatches watches{world().machine("rm4").clock(), client->changes()};
  watches.add(crew::request("page", "b"),
              [&](const Result<Answer>& answer) { sizes.push_back(answer->reply.data.size()); },
              {});
  pass(1s);
  EXPECT_TRUE(commit("put", "b"));
  pass(1s);
  EXPECT_THAT(sizes, ::testing::ElementsAre(kMib + 4, kMib + 8));
}

TEST_F(LargeAnswers, Q11_stop_the_workers_until_the_loop_has_collected_them) {
  SimMachine& own = machine(leader());
  int made = 0;
  int told = 0;
  int most = 0;
  const auto program = [&](const View&, const Query&) -> Result<Reply> {
    most = std::max(most, ++made - told);
    return Reply{.data = std::string(kMib, 'x')};
  };
  const auto views = [](Freshness) -> kj::Promise<Result<View>> { return Result<View>(View()); };
  QueryRunner runner(own.clock(), own.seams().workers, program, views, {});
  runner.ask(std::vector(
      40, Query{"", AtLeast(), [&](const Result<Answer>& answer) { told += answer ? 1 : 0; }}));
  pass(1s);
  EXPECT_EQ(told, 40);
  EXPECT_LE(most, 5);
}

TEST_F(LargeAnswers, Q11_do_not_fail_for_lack_of_threads_while_the_workers_pause) {
  SimMachine& own = machine(leader());
  int told = 0;
  const auto program = [](const View&, const Query&) -> Result<Reply> {
    return Reply{.data = std::string(kMib, 'x')};
  };
  const auto views = [](Freshness) -> kj::Promise<Result<View>> { return Result<View>(View()); };
  const auto send_slowly = [&](const Result<Answer>& answer) {
    told += answer ? 1 : 0;
    own.compute_for(50ms);
  };
  QueryRunner runner(own.clock(), own.seams().workers, program, views, {});
  runner.ask(std::vector(40, Query{"", AtLeast(), send_slowly}));
  pass(5s);
  EXPECT_EQ(told, 40);
}

}  // namespace
}  // namespace varve
