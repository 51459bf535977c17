// `varve journal close` on each kind of journal, and the removal of its files.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "journal/backup/move/journal_transfer.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "journal/node/journal_node.h"
#include "journal/wire/copy_removal.h"
#include "journal/wire/node_connection.h"
#include "tests/journal/backup/store_site.h"
#include "tests/journal/noting_watcher.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"
#include "tests/support/exhaustive_stride.h"
#include "tools/admin/close_command.h"
#include "tools/admin/commands.h"
#include "tools/doctor/cluster_checks.h"
#include "tools/doctor/findings.h"
#include "tools/log/commands.h"
#include "tools/view/remaining_steps.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

const CloseOptions kRemoveAtOnce{.remove = true, .yes = true};

// A journal with an image, a purged log and 33 transactions. Its program is stopped.
struct ClosingSite : StoreSite {
  explicit ClosingSite(const std::string& first_kind) : StoreSite(first_kind) {
    start();
    add_and_purge();
    add(3);
    stop();
  }

  Printed close(CloseOptions asked = {}) {
    if (asked.journal.empty()) asked.journal = options.journal;
    return run([&](JournalConsole& console) { return close_as_asked(console, asked); });
  }
  // Empty: the program writes.
  std::string refusal_of_start() {
    const Result<void> started = try_start();
    if (started) stop();
    return started ? "" : started.error().text();
  }
  SimDisk& disk_of_node(int number) { return world.machine(fmt::format("n{}", number)).disk(); }
  Result<Transferred> move_to(const std::string& address) {
    UnheardWork unheard;
    const TransferOptions transfer{.log = log_options(options)};
    return world.wait(
        move_journal(seams(), url(), parse_journal_url(address).value(), transfer, unheard));
  }

  // All files and objects at the journal's location, except for the fences.
  std::vector<std::string> remains() {
    std::vector<std::string> all;
    if (kind_of(url()).traits().has_files) {
      const bool has_fences = !kind_of(url()).traits().own_directory;
      for (const auto& [path, bytes] : files(url().path))
        if (!has_fences ||
            (path != url().path + "/VERSION" && !path.starts_with(url().path + "/epochs/")))
          all.push_back(path);
    } else if (kind_of(url()).traits().has_nodes) {
      for (const int number : {1, 2, 3})
        for (const char* folder : {"/node/rm", "/node/rm/images"})
          for (const std::string& name : disk_of_node(number).list(folder))
            if (name != "images") all.push_back(fmt::format("n{}:{}", number, name));
    } else {
      for (const auto& [name, bytes] : stores.at(to_string(url().store)).objects)
        if (as_text(bytes).find("is my number") != std::string::npos ||
            (name != "VERSION" && !name.starts_with("epochs/") && !name.starts_with("tail/")))
          all.push_back(name);
      // Another journal of that archive may be racing for a probe, so a removal leaves those.
      for (const std::string& name : stores.at("store://archive/rm").names(""))
        if (!name.starts_with("probe/")) all.push_back(name);
    }
    return all;
  }
};

struct ClosedJournal : ::testing::TestWithParam<std::string> {};
INSTANTIATE_TEST_SUITE_P(A, ClosedJournal,
                         ::testing::Values("file", "shared", "quorum", "store", "archived"),
                         [](const auto& kind) { return kind.param; });

TEST_P(ClosedJournal, takes_no_writer_and_says_why) {
  ClosingSite site(GetParam());
  EXPECT_THAT(site.close({.dry_run = true}), FailsWith("dry run"));
  EXPECT_EQ(site.refusal_of_start(), "");
  const auto closed = site.close();
  ASSERT_THAT(closed, Succeeds());
  EXPECT_THAT(closed.out, HasSubstr(" is closed: it ends at txid"));
  EXPECT_THAT(site.refusal_of_start(), HasSubstr("is closed, and takes no more writes"));
  const auto again = site.close();
  EXPECT_THAT(again, Succeeds());
  EXPECT_THAT(again.out, AllOf(HasSubstr("was closed before"), Not(HasSubstr("fenced"))));
  EXPECT_THAT(site.close({.dry_run = true}), Succeeds());
  const Result<Transferred> moved = site.move_to("store://elsewhere/rm");
  ASSERT_FALSE(moved);
  EXPECT_THAT(moved.error().text(), HasSubstr("is closed"));
}

TEST_P(ClosedJournal, is_read_backed_up_and_restored_to_an_open_one) {
  ClosingSite site(GetParam());
  ASSERT_THAT(site.close(), Succeeds());
  EXPECT_THAT(site.view(log_verify, site.options.journal), Succeeds());
  for (const std::string backup : {"/backup", StoreSite::kVault}) {
    SCOPED_TRACE(backup);
    ASSERT_THAT(site.back_up({.directory = backup}), Succeeds());
    EXPECT_THAT(site.back_up({.directory = backup, .verify = true}), Succeeds());
    EXPECT_EQ(site.restored(backup), numbers(1, 33));
    EXPECT_THAT(site.close({.journal = backup, .remove = true, .yes = true}),
                FailsWith(backup == "/backup" ? "nothing was changed" : "is a backup"));
  }
  const std::string other = site.address_of(GetParam() == "quorum" ? "store" : "quorum");
  EXPECT_EQ(site.restored("/backup", {.place = other}), numbers(1, 33));
}

TEST_P(ClosedJournal, is_removed_only_after_the_answer) {
  ClosingSite site(GetParam());
  const std::vector<std::string> before = site.remains();
  ASSERT_THAT(before, Not(IsEmpty()));
  EXPECT_THAT(site.close({.remove = true, .dry_run = true}), FailsWith("dry run"));
  const auto refused = site.close({.remove = true, .typed = [] { return "yes"; }});
  EXPECT_THAT(refused, FailsWith("nothing was changed"));
  EXPECT_THAT(refused.out, AllOf(HasSubstr("still open"), HasSubstr("\nremove ")));
  EXPECT_EQ(site.remains(), before);
  EXPECT_EQ(site.refusal_of_start(), "");

  ASSERT_THAT(site.close({.remove = true, .typed = [] { return "remove"; }}), Succeeds());
  EXPECT_THAT(site.remains(), IsEmpty());
  const KindTraits traits = kind_of(site.url()).traits();
  const bool keeps_a_mark = !traits.own_directory && !traits.has_nodes;
  EXPECT_THAT(site.refusal_of_start(),
              AllOf(Not(IsEmpty()), HasSubstr(keeps_a_mark ? "closed and removed" : "")));
}

// The operator may have mistyped the address, and the real journal then runs on.
TEST_P(ClosedJournal, that_does_not_exist_is_an_error) {
  ClosingSite site(GetParam());
  const std::string& real = site.options.journal;
  const std::string typed = real.substr(0, real.find('?')) + "2";
  for (const bool remove : {false, true})
    EXPECT_THAT(site.close({.journal = typed, .remove = remove, .yes = true}),
                FailsWith("nothing was changed"));
}

TEST_P(ClosedJournal, is_called_closed_by_the_tools_of_health) {
  ClosingSite site(GetParam());
  ASSERT_THAT(site.close(), Succeeds());
  const auto status = [&](bool as_metrics) {
    return site.run([&](JournalConsole& console) -> Task<Result<void>> {
      co_await ha_status(console, site.url(), as_metrics);
      co_return ok();
    });
  };
  EXPECT_THAT(status(false), FailsWith("is closed"));
  EXPECT_THAT(status(true).out,
              AllOf(HasSubstr("varve_journal_closed{"), Not(HasSubstr("writer_connected"))));
  Diagnosis diagnosis;
  site.world.wait(check_cluster(site.seams(), site.url(), diagnosis));
  std::vector<std::string> problems;
  for (const DoctorFinding& finding : diagnosis.findings())
    if (finding.verdict == Severity::kProblem) problems.push_back(finding.check);
  EXPECT_THAT(problems, ElementsAre("closed"));
}

TEST_P(ClosedJournal, that_has_moved_is_removed_without_harm_to_the_new_location) {
  ClosingSite site(GetParam());
  const std::string to = site.address_of(GetParam() == "file" ? "shared" : "file");
  ASSERT_TRUE(site.move_to(to));
  EXPECT_THAT(site.close().out, HasSubstr("it has moved"));
  ASSERT_THAT(site.close(kRemoveAtOnce), Succeeds());
  EXPECT_THAT(site.remains(), IsEmpty());
  EXPECT_EQ(site.state_at(to), numbers(1, 33));
}

TEST(RemovedJournal, leaves_the_other_files_of_its_directory) {
  for (const char* kind : {"file", "shared"}) {
    ClosingSite site(kind);
    const std::string home = site.url().path;
    site.disk().add_directory(home + "/images");
    const std::vector<std::string> others{
        home + "/edits_notes.txt", home + "/images/fsimage_0000000000000000007", home + "/notes"};
    for (const std::string& path : others) site.disk().write_all(path, as_bytes("mine"));
    const auto removed = site.close(kRemoveAtOnce);
    EXPECT_THAT(removed, Succeeds());
    EXPECT_THAT(removed.out, HasSubstr("keep     " + others.front()));
    EXPECT_EQ(site.remains(), others) << kind;
  }
}

TEST(RemovedJournal, leaves_the_objects_of_other_journals_in_its_store_and_archive) {
  ClosingSite site("archived");
  const std::string part = fmt::format("parts/{0}.segments.{1:019}.{0}.0", std::string(32, 'a'), 1);
  for (const char* store : {"store://archived/rm", "store://archive/rm"})
    site.stores.at(store).objects[part] = StoreBytes(3);
  ASSERT_THAT(site.close(kRemoveAtOnce), Succeeds());
  EXPECT_THAT(site.remains(), ElementsAre(part, part));
}

TEST(RemovedJournal, in_a_directory_never_takes_a_writer_after_a_crash_and_the_next_run_finishes) {
  for (const char* kind : {"file", "shared"}) {
    for (std::uint64_t step = 1; !HasFailure(); step += kExhaustiveStride) {
      SCOPED_TRACE(fmt::format("{}, step {}", kind, step));
      ClosingSite site(kind);
      ASSERT_THAT(site.close(), Succeeds());
      SimDisk& disk = site.disk();
      disk.crash_before(disk.operations() + step);
      site.run([&](JournalConsole& console) -> Task<Result<void>> {
        CloseOptions asked = kRemoveAtOnce;
        asked.journal = site.options.journal;
        kj::Promise<Result<void>> removing = close_as_asked(console, asked);
        kj::Promise<Result<void>> crashed = disk.when_crashed().then([] { return ok(); });
        co_return co_await removing.exclusiveJoin(kj::mv(crashed));
      });
      if (!disk.crashed()) break;
      disk.crash(site.world.random());
      EXPECT_NE(site.refusal_of_start(), "");
      if (site.remains().empty()) continue;  // the crash came after the last file
      EXPECT_THAT(site.close(kRemoveAtOnce), Succeeds());
      EXPECT_THAT(site.remains(), IsEmpty());
    }
  }
}

TEST(ClosedDirectory, must_not_be_in_use) {
  ClosingSite site("file");
  site.start();
  EXPECT_THAT(site.close(kRemoveAtOnce), FailsWith("stop the program"));
  site.add(1);
  site.stop();
  EXPECT_EQ(site.state(), numbers(1, 34));
}

TEST(ClosedQuorum, names_a_node_that_is_down_and_reaches_it_in_the_next_run) {
  ClosingSite site("quorum");
  site.stop_node(3);
  const auto first = site.close();
  EXPECT_THAT(first, FailsWith("not reached: n3:8485"));
  EXPECT_THAT(first.out, HasSubstr(" is closed"));
  EXPECT_THAT(site.refusal_of_start(), HasSubstr("is closed"));
  site.start_node(3);
  EXPECT_THAT(site.close(), Succeeds());
  const NodeStatus status = site.world.wait(site.node(3).status());
  EXPECT_EQ(judge_copy(status.journals.at(0)).back().word, "closed");
}

TEST(ClosedQuorum, is_not_called_open_after_a_restart_of_its_nodes) {
  ClosingSite site("quorum");
  ASSERT_THAT(site.close(), Succeeds());
  for (const int number : {1, 2, 3}) site.stop_node(number);
  for (const int number : {1, 2, 3}) site.start_node(number);
  EXPECT_THAT(site.close({.remove = true, .dry_run = true}).out,
              AllOf(HasSubstr("its log ends with a closing record"), Not(HasSubstr("still open"))));
}

TEST(ClosedQuorum, needs_a_majority) {
  ClosingSite site("quorum");
  const std::vector<std::string> before = site.remains();
  site.stop_node(2);
  site.stop_node(3);
  EXPECT_THAT(site.close(kRemoveAtOnce), FailsWith("may still be open"));
  EXPECT_EQ(site.remains(), before);
}

TEST(RemovedQuorum, names_a_node_that_is_down_and_reaches_it_in_the_next_run) {
  ClosingSite site("quorum");
  ASSERT_THAT(site.close(), Succeeds());
  site.stop_node(3);
  EXPECT_THAT(site.close(kRemoveAtOnce), FailsWith("not removed: n3:8485"));
  site.start_node(3);
  EXPECT_THAT(site.close(kRemoveAtOnce), Succeeds());
  EXPECT_THAT(site.remains(), IsEmpty());
}

TEST(RemovedQuorum, is_finished_by_the_start_of_a_node_that_has_crashed) {
  ClosingSite site("quorum");
  ASSERT_THAT(site.close(), Succeeds());
  site.stop_node(3);
  // The test spells the line out, because later releases must finish this removal too.
  const std::string mark = "removed by `varve journal close --remove`\n";
  site.disk_of_node(3).write_all("/node/rm/VERSION", as_bytes(mark));
  site.disk_of_node(3).remove_file("/node/rm/slots");
  site.start_node(3);
  EXPECT_THAT(reasons_not_ready(site.world.wait(site.node(3).status())), IsEmpty());
  EXPECT_THAT(site.remains(), Not(::testing::Contains(::testing::StartsWith("n3"))));
}

TEST(RemovedQuorum, a_node_keeps_a_copy_that_is_not_closed) {
  ClosingSite site("quorum");
  const Uuid disk = site.node(1).copy("rm")->state().disk;
  auto connection = site.world.wait(
      NodeConnection::open(site.seams(), "n1:8485", wire::Open(), std::chrono::seconds(5)));
  ASSERT_TRUE(connection);
  const auto answer = site.world.wait((*connection)->ask(wire::removal_of_copy(disk)));
  ASSERT_FALSE(answer);
  EXPECT_THAT(answer.error().text(), HasSubstr("is not closed"));
}

// Two replicas that elect their leader. All machines have the shared directory of rm1.
class RunningJournal : public ::testing::TestWithParam<std::string> {
 protected:
  RunningJournal() {
    for (const char* name : {"rm1", "rm2", "rm3"}) stores_.attach(world().machine(name));
    cluster_.start_all();
    if (kind_of(url_).traits().has_nodes) cluster_.format();
    for (SimReplica* replica : {&first_, &second_}) {
      replica->options.journal = GetParam();
      replica->mounted = &first_.disk();
      replica->election.stands = true;
      replica->on_reply = [this](const std::string&, const Result<Committed>& reply) {
        acknowledged_ += reply ? 1 : 0;
      };
      EXPECT_TRUE(replica->start());
    }
    write_for(std::chrono::seconds(30));
    EXPECT_GT(acknowledged_, 0);
  }
  ~RunningJournal() noexcept override {}  // NOLINT(modernize-use-equals-default): members may throw

  SimWorld& world() { return cluster_.world(); }
  void write_for(std::chrono::seconds time) {
    for (int second = 0; second < time.count(); ++second) {
      for (SimReplica* replica : {&first_, &second_}) replica->submit_many(1);
      world().run_for(std::chrono::seconds(1));
    }
  }
  Seams operators_seams() {
    const Seams own = cluster_.client(3);
    return {own.clock, first_.disk(), own.network, own.random, own.workers, own.log, own.stores};
  }
  std::vector<std::string> shared_epochs() {
    if (!kind_of(url_).traits().has_files) return {};
    return first_.disk().list(url_.path + "/epochs");
  }
  testing::Printed close(CloseOptions asked) {
    asked.journal = GetParam();
    const Seams seams = operators_seams();
    return testing::run_with_console<JournalConsole>(
        [](JournalConsole& console) { return &console; }, seams, JournalOptions(),
        [&](JournalConsole* console) {
          const Result<void> done = world().wait(close_as_asked(*console, asked));
          if (!done) console->problem(done.error());
        });
  }
  void expect_no_more_acknowledgements() {
    const int before = acknowledged_;
    write_for(std::chrono::seconds(60));
    EXPECT_EQ(acknowledged_, before);
    EXPECT_FALSE(first_.leads() || second_.leads());
  }

  // NOLINTBEGIN(misc-non-private-member-variables-in-classes): the tests use them
  SimCluster cluster_{1, 3, 3};
  SimStores stores_{world()};
  const JournalUrl url_ = parse_journal_url(GetParam()).value();
  int acknowledged_ = 0;
  SimReplica first_{world(), url_, "rm1", "/rm/images1"};
  SimReplica second_{world(), url_, "rm2", "/rm/images2"};
  // NOLINTEND(misc-non-private-member-variables-in-classes)
};
INSTANTIATE_TEST_SUITE_P(A, RunningJournal,
                         ::testing::Values("shared:///rm/journal?elect=yes",
                                           "quorum://n1:8485,n2:8485,n3:8485/rm", "store://a/rm"),
                         [](const auto& url) { return url.param.substr(0, url.param.find(':')); });

TEST_P(RunningJournal, acknowledges_nothing_once_it_is_closed) {
  ASSERT_THAT(close({}), Succeeds());
  expect_no_more_acknowledgements();
}

TEST_P(RunningJournal, tells_its_clients_that_it_is_closed_and_claims_no_more_epochs) {
  ASSERT_THAT(close({}), Succeeds());
  write_for(std::chrono::seconds(30));
  const std::vector<std::string> epochs = shared_epochs();
  const kj::Own<ReplicaSurvey> survey = survey_replicas(operators_seams(), url_);
  write_for(std::chrono::seconds(30));
  EXPECT_THAT(survey->findings().why_nobody_leads().text(), HasSubstr("is closed"));
  EXPECT_EQ(shared_epochs(), epochs);
}

TEST_P(RunningJournal, has_no_ready_replica_once_it_is_closed) {
  ASSERT_THAT(close({}), Succeeds());
  write_for(std::chrono::seconds(30));
  for (const SimReplica* replica : {&first_, &second_})
    EXPECT_THAT(replica->status().failure, HasSubstr("is closed"));
}

TEST_P(RunningJournal, acknowledges_nothing_once_it_is_removed) {
  ASSERT_THAT(close(kRemoveAtOnce), Succeeds());
  expect_no_more_acknowledgements();
}

TEST_P(RunningJournal, acknowledges_nothing_when_its_replicas_have_slept_through_the_removal) {
  for (const char* name : {"rm1", "rm2"}) world().machine(name).suspend();
  ASSERT_THAT(close(kRemoveAtOnce), Succeeds());
  for (const char* name : {"rm1", "rm2"}) world().machine(name).resume();
  expect_no_more_acknowledgements();
}

TEST(RemainingSteps, of_a_restore_close_the_old_journal_first_and_remove_it_last) {
  NotingWatcher out;
  print_steps_after_restore(out, "/data/journal", "");
  EXPECT_THAT(
      testing::Printed{.out = out.steps}.lines(),
      ElementsAre(HasSubstr("--profile"), HasSubstr("`varve journal close OLD`"),
                  AllOf(HasSubstr("\"file:///data/journal\""), HasSubstr("\"/data/images\",")),
                  AllOf(HasSubstr("operator's profile"), HasSubstr("client's profile")),
                  HasSubstr("a new target"),
                  AllOf(HasSubstr("close OLD --remove"),
                        HasSubstr("Never name file:///data/journal there"))));
}

TEST(RemainingSteps, print_the_values_of_keys_as_strings_of_toml) {
  NotingWatcher out;
  print_steps_after_restore(out, R"(/a"b\c/journal)", "");
  EXPECT_THAT(out.steps, HasSubstr(R"(set journal = "file:///a\"b\\c/journal" in)"));
  EXPECT_THAT(out.steps, HasSubstr(R"(Set journal = "file:///a\"b\\c/journal" in)"));
  EXPECT_THAT(out.steps, HasSubstr(R"(to "/a\"b\\c/images",)"));
}

TEST(RemainingSteps, of_a_move_keep_the_images_and_quote_the_old_address) {
  NotingWatcher out;
  print_steps_after_move(out, "shared:///x?elect=yes", "quorum://a:1/main");
  EXPECT_THAT(testing::Printed{.out = out.steps}.lines(),
              ElementsAre(HasSubstr("is closed"), HasSubstr("--profile"),
                          AllOf(HasSubstr("\"quorum://a:1/main\""), HasSubstr("keep its image")),
                          HasSubstr("client's profile"), HasSubstr("the same target"),
                          HasSubstr("close 'shared:///x?elect=yes' --remove")));
}

}  // namespace
}  // namespace varve
