// The commands of `varve ha` for a user's program, on each kind of journal in the simulation.
#include "tests/library/books_replicas.h"
#include "tests/tools/printed.h"
#include "tools/admin/commands.h"
#include "tools/admin/skip_command.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using varve::testing::Printed;

class ProgramCommands : public BooksReplicas {
 protected:
  ~ProgramCommands() noexcept override {}

  Printed run(const std::function<Task<void>(JournalConsole&)>& command) {
    stores_.attach(world().machine("rm4"));
    const Seams own = cluster_.client(4);
    const Seams seams{own.clock,   world().disk(), own.network, own.random,
                      own.workers, own.log,        own.stores};
    return varve::testing::run_with_console<JournalConsole>(
        command, seams, JournalOptions(), [this](Task<void> work) { world().wait(kj::mv(work)); });
  }
  Printed status() {
    return run([this](JournalConsole& console) { return ha_status(console, url()); });
  }
  Printed finalize() {
    return run([this](JournalConsole& console) { return ha_finalize_upgrade(console, url()); });
  }
  Printed skip(TxId txid, const std::string& typed = "skip", bool force = false) {
    const SkipOptions options{
        {txid}, GetParam() == "file" ? "/rm/rm1" : "/rm/scratch", force, [typed] { return typed; }};
    return run([&](JournalConsole& console) { return skip_and_tell(console, url(), options); });
  }
  // The balance is 100, and `a` has failed at the transaction.
  TxId submit_poison() {
    commit(a(), books::deposit(100));
    const TxId txid = a().submit(books::poison()).error().ticket()->txid;
    rest();
    return txid;
  }

  // The log has version 2, and no replica can write an image any more.
  void cut_finalize_short() {
    start_all({});
    commit(a(), books::deposit(1));
    for (BooksReplica* one : {&a(), &b(), &c()}) start(*one, {.versions = {1, 2}});
    lead(a());
    kj::Promise<Result<std::string>> finalizing = a().core().finalize_upgrade(false);
    bool is_cut = false;
    world().disk().observe([&](std::uint64_t, const SimOperation&) {
      if (a().core().program().version == 1 || std::exchange(is_cut, true)) return;
      for (const char* name : {"rm1", "rm2", "rm3"})
        world().disk().inject({.op = SimOp::kWrite,
                               .path_part = fmt::format("/rm/{}/fsimage", name),
                               .times = SimFault::kForever,
                               .error = ENOSPC});
    });
    ASSERT_FALSE(world().wait(kj::mv(finalizing)));
    world().disk().observe({});
    ASSERT_EQ(a().core().program().version, 2U);
  }
  void expect_that_the_old_rules_can_go() {
    rest();
    ASSERT_EQ(text_of_error(try_start(c(), {.versions = {2, 2}})), "");
    expect_balances(2);
  }

  Task<Result<Epoch>> lead_when_fit(BooksReplica& one) {
    Clock& clock = cluster_.client(4).clock;
    while (one.core().unfit()) co_await clock.after(std::chrono::milliseconds(1));
    co_return co_await one.core().lead();
  }

  static Task<void> checkpoint_for(JournalConsole& console, JournalUrl url, int milliseconds) {
    kj::Promise<void> end = console.seams().clock.after(std::chrono::milliseconds(milliseconds));
    co_await end.exclusiveJoin(ha_checkpoint(console, std::move(url)));
  }

 private:
  static Task<void> skip_and_tell(JournalConsole& console, JournalUrl url, SkipOptions options) {
    const Result<void> done = co_await ha_skip(console, std::move(url), std::move(options));
    if (!done) console.problem(done.error());
  }
};
INSTANTIATE_TEST_SUITE_P(Kinds, ProgramCommands, ::testing::Values("quorum", "store", "shared"),
                         name_of_kind);

TEST_P(ProgramCommands, status_and_finalize_name_who_holds_up_the_upgrade) {
  const BooksBuild next{.new_schema = true, .versions = {1, 2}};
  start_all({});
  commit(a(), books::deposit(900));
  EXPECT_THAT(status().out, Not(HasSubstr("program version")));
  for (BooksReplica* one : {&a(), &b()}) start(*one, next);
  lead(a());
  EXPECT_THAT(status().out,
              HasSubstr("the log has program version 1; rm1 brings version 2, which is "
                        "not active\n  rm3 cannot run version 2\n"));
  const Printed refused = finalize();
  EXPECT_EQ(refused.exit_status, kExitFailed);
  EXPECT_THAT(refused.problems, HasSubstr("rm3 cannot run version 2"));
  start(c(), next);
  EXPECT_THAT(status().out, HasSubstr("all replicas can follow"));
  const Printed done = finalize();
  EXPECT_EQ(done.problems, "");
  EXPECT_THAT(done.out, HasSubstr("the log has program version 2 from txid"));
  expect_balances(901);
  EXPECT_THAT(status().out, HasSubstr("the log has program version 2\n"));
  EXPECT_EQ(finalize().exit_status, kExitFine);
}

TEST_P(ProgramCommands, R85_finalize_refuses_while_a_replica_is_newer_than_the_leader) {
  start_all({});
  commit(a(), books::deposit(1));
  start(b(), {.versions = {1, 2}});
  EXPECT_THAT(status().out, HasSubstr("rm2 brings version 2"));
  const Printed refused = finalize();
  EXPECT_EQ(refused.exit_status, kExitFailed);
  EXPECT_EQ(refused.out, "");
  EXPECT_THAT(refused.problems, HasSubstr("rm2 brings version 2"));
  EXPECT_THAT(text_of_error(a().finalize()), HasSubstr("rm2 brings version 2"));
  b().kill();
  rest();
  EXPECT_THAT(finalize().problems, HasSubstr("rm2, which is unreachable, brings version 2"));
  EXPECT_TRUE(a().finalize(true));
  start(b(), {});
  EXPECT_EQ(finalize().exit_status, kExitFine);
}

TEST_P(ProgramCommands, R85_finalize_that_was_cut_short_makes_the_image_when_it_is_run_again) {
  cut_finalize_short();
  EXPECT_EQ(finalize().exit_status, kExitFailed);
  world().disk().clear_faults();
  EXPECT_EQ(finalize().exit_status, kExitFine);
  expect_that_the_old_rules_can_go();
}

TEST_P(ProgramCommands, R85_the_next_leader_makes_the_image_that_finalize_has_left_out) {
  cut_finalize_short();
  for (BooksReplica* one : {&a(), &b(), &c()}) one->kill();
  world().disk().clear_faults();
  start(a(), {.versions = {1, 2}});
  lead(a());
  expect_that_the_old_rules_can_go();
}

TEST_P(ProgramCommands, checkpoint_makes_an_image_of_all_that_is_applied) {
  start_all({});
  const TxId txid = a().submit(books::deposit(1))->txid;
  const Printed made =
      run([this](JournalConsole& console) { return ha_checkpoint(console, url()); });
  const TxId image = a().core().status().checkpoint.last_txid;
  EXPECT_GE(image, txid);
  EXPECT_THAT(made.lines(),
              ::testing::ElementsAre(fmt::format("the image of txid {} is written", image.value)));
  EXPECT_EQ(made.problems, "") << "nothing was freed";
}

TEST_P(ProgramCommands, checkpoint_notes_on_standard_error_what_it_has_freed) {
  a().options.segment_transactions_max = 2;
  a().options.extra_transactions_kept = 0;
  a().options.images_kept = 1;
  start_all({});
  for (int i = 0; i < 8; ++i) commit(a(), books::deposit(1));
  const Printed made =
      run([this](JournalConsole& console) { return ha_checkpoint(console, url()); });
  EXPECT_EQ(made.lines().size(), 1U);
  EXPECT_THAT(made.problems, ::testing::MatchesRegex("varve: note: [1-9][0-9]* bytes of the log "
                                                     "are freed; it begins at txid [0-9]+\n"));
}

TEST_P(ProgramCommands, an_order_that_comes_while_another_is_carried_out_gets_its_answer) {
  start_all({});
  commit(a(), books::deposit(1));
  world().disk().set_latency({.sync = std::chrono::milliseconds(100)});
  stores_.at("store://a/rm").latency = std::chrono::milliseconds(50);
  for (int given_up_ms = 500; given_up_ms <= 1500; given_up_ms += 250) {
    run([&](JournalConsole& console) { return checkpoint_for(console, url(), given_up_ms); });
    commit(a(), books::deposit(1));
    EXPECT_EQ(run([&](JournalConsole& c) { return ha_checkpoint(c, url()); }).problems, "");
  }
}

TEST_P(ProgramCommands, R87_skip_brings_unfit_replicas_back_without_a_restart) {
  start_all({});
  const TxId poison = submit_poison();
  EXPECT_FALSE(b().lead());
  rest();
  EXPECT_THAT(status().out, HasSubstr(fmt::format("varve ha skip {}", poison.value)));
  EXPECT_THAT(skip(poison, "no").problems, HasSubstr("nothing was skipped"));
  const Printed skipped = skip(poison);
  EXPECT_EQ(skipped.problems, "");
  EXPECT_THAT(skipped.out, AllOf(HasSubstr("{\"poison\":null}"), HasSubstr("records the skip")));
  expect_balances(100);
  lead(c());
  EXPECT_THAT(skip(poison).out, HasSubstr("is skipped already"));
  commit(c(), books::deposit(1));
  expect_balances(101);
}

TEST_P(ProgramCommands, R87_skip_succeeds_when_a_replica_leads_before_the_command_ends) {
  start_all({});
  const TxId poison = submit_poison();
  ASSERT_FALSE(b().lead());
  rest();
  ASSERT_TRUE(b().core().unfit());
  // In a shared directory, this makes the writer close slowly.
  world().disk().inject({.op = SimOp::kWrite,
                         .path_part = "/slots",
                         .times = SimFault::kForever,
                         .error = 0,
                         .delay = std::chrono::seconds(5)});
  kj::Promise<Result<Epoch>> led = lead_when_fit(b());
  const Printed skipped = skip(poison);
  EXPECT_EQ(skipped.problems, "");
  EXPECT_EQ(skipped.exit_status, kExitFine);
  world().disk().clear_faults();
  ASSERT_EQ(text_of_error(world().wait(kj::mv(led))), "");
  commit(b(), books::deposit(1));
  expect_balances(101);
}

TEST_P(ProgramCommands, R87_skip_refuses_what_a_replica_has_applied) {
  start_all({});
  start(c(), {.is_mended = true});
  const TxId poison = submit_poison();
  // They would load an image that has the transaction.
  a().kill();
  b().kill();
  lead(c());
  EXPECT_THAT(skip(poison).problems, HasSubstr("rm3 has applied transaction"));
  EXPECT_TRUE(c().core().reign());
  c().kill();
  rest();
  EXPECT_THAT(skip(poison).problems, HasSubstr("rm3, which is unreachable, has applied"));
  EXPECT_EQ(skip(poison, "skip", true).problems, "");
  start(c(), {.is_mended = true});
  expect_balances(100);
}

TEST_P(ProgramCommands, R87_skip_refuses_what_the_log_shows_as_applied) {
  start_all({.is_mended = true});
  commit(a(), books::deposit(100));
  const TxId poison = a().submit(books::poison())->txid;
  rest();
  for (BooksReplica* one : {&a(), &b(), &c()}) one->kill();
  for (BooksReplica* one : {&a(), &b(), &c()}) start(*one, {});
  EXPECT_THAT(status().out, HasSubstr("start the build that has applied it"));
  EXPECT_THAT(skip(poison).problems, HasSubstr("the log shows that a leader has applied"));
  EXPECT_EQ(skip(poison, "skip", true).problems, "");
  expect_balances(100);
}

class SkipCommand : public ProgramCommands {
 protected:
  ~SkipCommand() noexcept override {}
};
INSTANTIATE_TEST_SUITE_P(Kinds, SkipCommand, ::testing::Values("quorum", "store", "shared", "file"),
                         name_of_kind);

TEST_P(SkipCommand, R87_needs_no_replica_and_the_next_start_does_not_die_again) {
  a().dies_of_poison = true;
  start(a(), {});
  lead(a());
  const TxId poison = submit_poison();
  ASSERT_FALSE(a().is_running());
  EXPECT_THAT(skip(TxId{poison.value + 100}).problems,
              HasSubstr("the log has the transactions 1 to"));
  ASSERT_EQ(skip(poison).problems, "");
  ASSERT_EQ(text_of_error(a().start({}, builds_)), "");
  lead(a());
  expect_balances(100);
}

TEST_P(SkipCommand, R87_refuses_what_is_in_an_image_and_a_journal_that_is_not_there) {
  if (GetParam() != "quorum") {
    EXPECT_EQ(skip(TxId{3}).exit_status, kExitFailed);
  }
  EXPECT_FALSE(world().disk().exists("/rm/journal"));
  start(a(), {});
  lead(a());
  const TxId txid = a().submit(books::deposit(1))->txid;
  ASSERT_TRUE(a().checkpoint());
  rest();
  a().kill();
  rest();
  EXPECT_THAT(skip(txid, "skip", true).problems, HasSubstr("is in the image of txid"));
  EXPECT_THAT(skip(TxId{1}, "skip", true).problems, HasSubstr("a record of Varve's own"));
}

}  // namespace
}  // namespace varve
