// A second build of the user's program: protocol R81 to R89.
#include "tests/library/books_replicas.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

constexpr BooksBuild kFirstBuild{};
constexpr BooksBuild kNewSchema{.new_schema = true};
constexpr BooksBuild kBothVersions{.new_schema = true, .versions = {1, 2}};
constexpr BooksBuild kOnlyVersion2{.new_schema = true, .versions = {2, 2}};

class RollingUpgrade : public BooksReplicas {
 protected:
  ~RollingUpgrade() noexcept override {}
  // The balance is 100. Then `a` leads with this build, and the others have the first one.
  void upgrade_the_leader(const BooksBuild& build) {
    start_all(kFirstBuild);
    commit(a(), books::deposit(100));
    start(a(), build);
    lead(a());
  }
  void expect_new_things_refused(BooksReplica& one) {
    for (const std::string& transaction :
         {books::bonus(50), books::deposit(10, 3), books::doubled(10)}) {
      const Result<Committed> done = one.submit(transaction);
      ASSERT_FALSE(done);
      EXPECT_EQ(done.error().code(), ErrorCode::kRefused);
      EXPECT_THAT(done.error().text(), HasSubstr("unknown"));
    }
  }
};
INSTANTIATE_TEST_SUITE_P(Kinds, RollingUpgrade, ::testing::Values("quorum", "store", "shared"),
                         name_of_kind);

TEST_P(RollingUpgrade, R81_old_replicas_refuse_what_a_newer_client_sends) {
  start_all(kFirstBuild);
  expect_new_things_refused(a());
  commit(a(), books::deposit(100));
  expect_balances(100);
}

TEST_P(RollingUpgrade, R83_new_things_wait_until_all_replicas_have_the_schema) {
  upgrade_the_leader(kNewSchema);
  expect_new_things_refused(a());
  commit(a(), books::deposit(10));
  start(b(), kNewSchema);
  expect_new_things_refused(a());
  EXPECT_FALSE(a().core().status().program.schema_in_force);
  start(c(), kNewSchema);
  commit(a(), books::bonus(50));
  ASSERT_TRUE(a().checkpoint());
  expect_balances(160);
}

TEST_P(RollingUpgrade, R83_an_old_replica_that_is_away_counts_until_an_operator_says_no) {
  upgrade_the_leader(kNewSchema);
  c().kill();
  start(b(), kNewSchema);
  expect_new_things_refused(a());
  EXPECT_THAT(text_of_error(a().finalize()),
              HasSubstr("rm3, which is unreachable, has another schema"));
  ASSERT_EQ(text_of_error(a().finalize(true)), "");
  commit(a(), books::bonus(50));
  expect_balances(150);
}

TEST_P(RollingUpgrade, R83_an_image_keeps_the_schema_in_force) {
  upgrade_the_leader(kNewSchema);
  start(c(), kNewSchema);  // it makes the images
  ASSERT_TRUE(a().checkpoint());
  start(c(), kNewSchema);
  lead(c());
  expect_new_things_refused(c());
}

TEST_P(RollingUpgrade, R82_an_old_replica_stops_before_what_it_does_not_understand) {
  for (const std::string& transaction :
       {books::bonus(50), books::deposit(80, 30), books::doubled(25)}) {
    start(a(), kNewSchema);
    lead(a());
    ASSERT_EQ(text_of_error(a().finalize(true)), "");
    commit(a(), books::deposit(1));
    ASSERT_TRUE(a().checkpoint());
    start(b(), kFirstBuild);
    const std::int64_t before = b().balance();
    const Result<Committed> done = a().submit(transaction);
    ASSERT_EQ(text_of_error(done), "");
    commit(a(), books::deposit(1));
    rest();
    const std::string stop =
        fmt::format("outdated, and stops before transaction {}", done->txid.value);
    EXPECT_EQ(b().balance(), before);
    EXPECT_THAT(b().why_unfit(), HasSubstr(stop));
    EXPECT_TRUE(world().log_contains(stop));
    EXPECT_TRUE(b().core().stands_still());
    EXPECT_THAT(text_of_error(b().lead()), HasSubstr(stop));
    b().options.skip_transaction = done->txid;
    EXPECT_THAT(text_of_error(try_start(b(), kFirstBuild)),
                AllOf(HasSubstr(stop), HasSubstr("nothing was skipped")));
    b().options.skip_transaction = TxId{};
    start(b(), kNewSchema);
    expect_balances(before + 51);
  }
}

TEST_P(RollingUpgrade, R82_an_old_replica_knows_the_schema_in_force_from_its_own_image) {
  start(a(), kNewSchema);
  lead(a());
  start(c(), kFirstBuild);
  commit(a(), books::deposit(100));
  ASSERT_TRUE(a().checkpoint());  // by the old one, in the middle of a segment
  start(c(), kFirstBuild);
  commit(a(), books::bonus(50));
  rest();
  EXPECT_THAT(c().why_unfit(), HasSubstr("outdated"));
}

TEST_P(RollingUpgrade, an_upgrade_that_uses_nothing_new_keeps_its_way_back) {
  const BooksBuild with_loans{.new_schema = true, .has_loans = true};
  upgrade_the_leader(with_loans);
  for (BooksReplica* one : {&b(), &c()}) start(*one, with_loans);
  EXPECT_TRUE(a().core().status().program.schema_in_force);
  commit(a(), books::deposit(10));
  ASSERT_TRUE(a().checkpoint());
  commit(a(), books::deposit(1));
  for (BooksReplica* one : {&c(), &b(), &a()}) start(*one, kFirstBuild);
  lead(b());
  commit(b(), books::deposit(1));
  expect_new_things_refused(b());
  expect_balances(112);
}

TEST_P(RollingUpgrade, R42_the_order_of_the_maps_means_nothing) {
  upgrade_the_leader(kFirstBuild);
  start(c(), {.has_loans = true});
  const Result<TxId> image = a().checkpoint();
  ASSERT_TRUE(image);
  expect_balances(100);
  EXPECT_EQ(c().core().checked().txid, *image);
  EXPECT_NE(c().core().checked().state, a().core().checked().state);
  EXPECT_FALSE(world().log_contains("it is made here"));
  EXPECT_TRUE(a().core().reign());
}

TEST_P(RollingUpgrade, R42_a_difference_names_its_map) {
  start_all(kFirstBuild);
  // It claims the build of `a`. A replica of another build stops before any vote (R156).
  ASSERT_TRUE(b().start({.refuses_in_any_version = true}, builds_ - 2));
  rest();
  commit(a(), books::deposit(100));
  commit(a(), books::deposit(900));
  ASSERT_TRUE(a().checkpoint());
  rest();
  EXPECT_TRUE(world().log_contains("(in accounts)"));
}

TEST_P(RollingUpgrade, R85_a_version_is_raised_only_when_all_can_run_it) {
  upgrade_the_leader(kBothVersions);
  commit(a(), books::deposit(900));
  start(b(), kBothVersions);
  EXPECT_THAT(text_of_error(a().finalize()), HasSubstr("rm3 cannot run version 2"));
  EXPECT_THAT(text_of_error(a().finalize(true)), HasSubstr("rm3 cannot run version 2"));
  start(c(), kBothVersions);
  expect_new_things_refused(a());
  EXPECT_EQ(a().core().status().program.version, 1u);
  EXPECT_EQ(b().finalize().error().code(), ErrorCode::kNotActive);

  EXPECT_THAT(a().finalize().value_or(""), HasSubstr("the log has program version 2 from txid"));
  EXPECT_EQ(a().submit(books::deposit(900))->reply.code, 2u);
  commit(a(), books::bonus(50));
  expect_balances(1051);
  EXPECT_EQ(a().finalize().value_or("failed"), "");

  EXPECT_THAT(text_of_error(try_start(c(), kFirstBuild)), HasSubstr("version 2 of the program"));
  for (BooksReplica* one : {&c(), &b(), &a()}) start(*one, kOnlyVersion2);
  lead(b());
  EXPECT_EQ(b().submit(books::deposit(900))->reply.code, 2u);
  expect_balances(1051);
}

TEST_P(RollingUpgrade, R85_a_new_log_keeps_version_1_for_a_replica_that_is_there) {
  start(b(), kFirstBuild);
  start(a(), kBothVersions);
  lead(a());
  EXPECT_TRUE(world().log_contains("it begins with version 1"));
  commit(a(), books::deposit(900));
  expect_balances(900);
}

class OnAQuorum : public RollingUpgrade {
 protected:
  ~OnAQuorum() noexcept override {}
};
INSTANTIATE_TEST_SUITE_P(Kinds, OnAQuorum, ::testing::Values("quorum"), name_of_kind);

// One replica is enough for these.
class NextBuild : public BooksReplicas {
 protected:
  ~NextBuild() noexcept override {}
  void restart(const BooksBuild& build) {
    start(a(), build);
    lead(a());
  }
  // The log may end with frames that only a writer finds to be committed.
  std::string refusal_of_start(const BooksBuild& build) {
    const Result<void> started = try_start(a(), build);
    return started ? text_of_error(a().lead()) : started.error().text();
  }
};
INSTANTIATE_TEST_SUITE_P(Kinds, NextBuild, ::testing::Values("quorum", "store", "shared", "file"),
                         name_of_kind);

TEST_P(NextBuild, R82_refuses_an_image_with_a_field_or_a_map_that_it_lacks) {
  restart({.new_schema = true, .stamps = true});
  commit(a(), books::deposit(100));
  ASSERT_TRUE(a().checkpoint());
  EXPECT_THAT(refusal_of_start(kFirstBuild),
              HasSubstr("in section accounts, Account has an unknown field"));
  restart({.keeps_unknown_fields = true});
  EXPECT_EQ(a().balance(), 100);
  restart({.has_loans = true, .lends = true, .keeps_unknown_fields = true});
  commit(a(), books::deposit(1));
  ASSERT_TRUE(a().checkpoint());
  EXPECT_THAT(refusal_of_start(kFirstBuild), HasSubstr("\"loans\" (1 record) is required"));
}

TEST_P(NextBuild, R81_a_program_that_keeps_unknown_fields_takes_no_unknown_operation) {
  restart({.keeps_unknown_fields = true});
  commit(a(), books::deposit(10, 3));
  EXPECT_FALSE(a().submit(books::bonus(1)));
  EXPECT_FALSE(a().submit(books::doubled(1)));
}

TEST_P(NextBuild, R82_replays_what_fits_neither_schema) {
  restart({.keeps_unknown_fields = true});
  // The field fee, and one more that no schema has.
  const std::array<std::uint64_t, 5> words{0x0001000000000000, 0x0000000300000000, 100, 0, 1};
  commit(a(), std::string(as_text(std::as_bytes(std::span(words)))));
  restart(kNewSchema);
  EXPECT_EQ(a().balance(), 100);
}

TEST_P(NextBuild, R84_replays_each_transaction_by_the_rules_of_its_time) {
  a().options.images_kept = 100;
  restart(kFirstBuild);
  commit(a(), books::deposit(900));
  EXPECT_THAT(refusal_of_start(kOnlyVersion2), HasSubstr("first finalize the upgrade"));
  restart(kBothVersions);
  commit(a(), books::deposit(900));
  ASSERT_EQ(text_of_error(a().finalize()), "");
  EXPECT_EQ(a().submit(books::deposit(900))->reply.code, 2u);
  restart(kBothVersions);
  EXPECT_EQ(a().balance(), 1801);
  EXPECT_EQ(a().core().status().program.version, 2u);
  if (GetParam() != "file") return;
  a().options.image_directory = "/rm/empty";  // the whole log is replayed
  restart(kBothVersions);
  EXPECT_EQ(a().balance(), 1801);
  a().options.image_directory = "/rm/empty_too";
  EXPECT_THAT(refusal_of_start(kNewSchema), HasSubstr("version 2 of the program is active"));
}

TEST_P(NextBuild, R85_a_new_log_gets_the_newest_version_without_a_step) {
  restart(kBothVersions);
  EXPECT_EQ(a().submit(books::deposit(900))->reply.code, 2u);
  commit(a(), books::bonus(5));
  restart(kOnlyVersion2);
  EXPECT_EQ(a().balance(), 5);
}

TEST_P(NextBuild, R86_a_rule_that_nobody_declared_is_noticed_at_the_replay) {
  restart(kFirstBuild);
  commit(a(), books::deposit(900));
  commit(a(), books::deposit(1));
  const BooksBuild changed{.refuses_in_any_version = true};
  for (int again = 0; again < 2; ++again)
    EXPECT_THAT(refusal_of_start(changed), HasSubstr("another state than the last one had, in "
                                                     "\"accounts\""));
  restart(kFirstBuild);
  EXPECT_EQ(a().balance(), 901);
  a().options.accept_changed_replay = true;
  restart(changed);
  EXPECT_EQ(a().balance(), 1);
  EXPECT_TRUE(world().log_contains("accept_changed_replay lets it pass"));
}

TEST_P(NextBuild, R86_an_image_settles_the_past) {
  restart(kFirstBuild);
  commit(a(), books::deposit(900));
  ASSERT_TRUE(a().checkpoint());
  restart({.refuses_in_any_version = true});
  EXPECT_EQ(a().balance(), 900);
}

TEST_P(NextBuild, R86_the_same_build_goes_on_and_says_that_it_differs) {
  restart(kFirstBuild);
  commit(a(), books::deposit(900));
  ASSERT_TRUE(a().start({.refuses_in_any_version = true}, builds_));
  lead(a());
  EXPECT_TRUE(world().log_contains("apply() depends on more than the transactions"));
}

TEST_P(NextBuild, R87_a_transaction_that_kills_twice_is_skipped) {
  a().dies_of_poison = true;
  restart(kFirstBuild);
  commit(a(), books::deposit(100));
  const TxId poison = a().submit(books::poison()).error().ticket()->txid;
  ASSERT_TRUE(a().has_died());
  if (a().start(kFirstBuild, builds_)) {
    EXPECT_FALSE(a().lead());
  }
  EXPECT_TRUE(
      world().log_contains(fmt::format("ended while it applied transaction {}", poison.value)));
  ASSERT_TRUE(a().has_died()) << "a kill -9 may have hit it there by chance, so it tries again";

  ASSERT_TRUE(a().start(kFirstBuild, builds_));
  lead(a());
  ASSERT_TRUE(a().is_running());
  EXPECT_EQ(a().core().status().skips.last_txid, poison);
  expect_balances(100);
  EXPECT_GT(a().core().status().checkpoint.last_txid, poison) << "no later start meets it";
}

// The build is the same, so something else has changed between the two processes.
TEST_P(NextBuild, R154_a_start_skips_nothing_that_its_host_has_acknowledged) {
  restart({.is_mended = true});
  ASSERT_TRUE(a().submit(books::poison()));
  const Result<void> started = a().start(kFirstBuild, builds_);
  EXPECT_THAT(started ? text_of_error(a().lead()) : text_of_error(started),
              HasSubstr("another process has applied it"));
  restart({.is_mended = true});
  expect_balances(1000);
}

// The deaths stand for kills from outside, which hit a sound transaction.
TEST_P(OnAQuorum, R154_the_deaths_of_another_host_skip_nothing_that_a_leader_has_acknowledged) {
  start(a(), {.is_mended = true});
  lead(a());
  ASSERT_TRUE(a().submit(books::poison()));
  a().kill();
  b().dies_of_poison = true;
  for (int process = 0; process < 3; ++process)
    EXPECT_FALSE(b().start(kFirstBuild, builds_) && b().lead());
  ASSERT_TRUE(b().is_running());
  EXPECT_THAT(b().core().status().failure, HasSubstr("start that host"));
  b().kill();
  start(a(), {.is_mended = true});
  lead(a());
  expect_balances(1000);
}

TEST_P(NextBuild, R87_a_mended_build_tries_again) {
  a().dies_of_poison = true;
  restart(kFirstBuild);
  EXPECT_FALSE(a().submit(books::poison()));
  if (a().start(kFirstBuild, builds_)) {
    EXPECT_FALSE(a().lead());
  }
  restart({.is_mended = true});
  expect_balances(1000);
}

SubmissionId call_number(std::uint64_t number, std::uint64_t client = 1) {
  return {{Uuid{client, 1}, TxId{}}, number};
}

TEST_P(NextBuild, R88_a_large_reply_comes_whole_or_as_an_error) {
  restart(kFirstBuild);
  const Result<Committed> first = a().submit(books::statement(2000), call_number(1));
  ASSERT_TRUE(a().submit(books::statement(0), call_number(2)));
  restart(kFirstBuild);
  EXPECT_EQ(a().submit(books::statement(2000), call_number(1))->reply.data, first->reply.data);
  ASSERT_TRUE(a().checkpoint());
  restart(kFirstBuild);
  const Result<Committed> lost = a().submit(books::statement(2000), call_number(1));
  ASSERT_FALSE(lost);
  EXPECT_EQ(lost.error().code(), ErrorCode::kExpired);
  EXPECT_THAT(
      lost.error().text(),
      HasSubstr(fmt::format("took effect before, as txid {} with the code 7", first->txid.value)));
  EXPECT_TRUE(a().submit(books::statement(0), call_number(2)));
}

TEST_P(OnAQuorum, R89_a_deposed_leader_reports_no_gap) {
  start_all(kFirstBuild);
  ASSERT_TRUE(a().submit(books::deposit(1), call_number(1)));
  for (const char* node : {"n1", "n2", "n3"}) world().network().block(node, "rm1");
  ASSERT_TRUE(b().lead());
  ASSERT_TRUE(b().submit(books::deposit(1), call_number(2)));
  ASSERT_TRUE(a().core().reign());
  EXPECT_NE(a().submit(books::deposit(1), call_number(3)).error().code(), ErrorCode::kOutOfOrder);
  EXPECT_TRUE(b().submit(books::deposit(1), call_number(3)));
}

TEST_P(NextBuild, R89_only_what_takes_effect_is_framed) {
  restart(kFirstBuild);
  const std::string one = books::deposit(1);
  const TxId first = a().submit(one, call_number(1))->txid;
  const std::uint64_t framed = a().core().status().frame_transactions;
  const std::vector<Result<Committed>> results = a().submit_all({{one, call_number(1)},
                                                                 {one, call_number(3)},
                                                                 {one, call_number(2)},
                                                                 {one, call_number(2)},
                                                                 {one, std::nullopt},
                                                                 {one, call_number(4)},
                                                                 {one, call_number(1, 2)},
                                                                 {one, call_number(1, 2)}});
  std::vector<std::string> told;
  told.reserve(results.size());
  for (const Result<Committed>& result : results)
    told.push_back(result ? std::to_string(result->txid.value - first.value)
                          : std::string(to_string(result.error().code())));
  EXPECT_THAT(told,
              ::testing::ElementsAre("0", "out_of_order", "1", "1", "2", "out_of_order", "3", "3"));
  EXPECT_EQ(a().submit(one, call_number(2))->txid, first.next());
  EXPECT_EQ(a().core().status().frame_transactions, framed + 3);
  EXPECT_EQ(a().balance(), 4);
}

}  // namespace
}  // namespace varve
