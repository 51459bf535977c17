// What an operator sees and does with two nodes and an arbiter, in the simulation.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "editlog/format/log_level.h"
#include "journal/health/status_json.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"
#include "tests/support/sim_store.h"
#include "tests/support/test_paths.h"
#include "tests/tools/printed.h"
#include "tools/admin/commands.h"
#include "tools/admin/safe_to_stop.h"
#include "tools/admin/skip_command.h"
#include "tools/console/exit_status.h"
#include "tools/doctor/cluster_checks.h"

namespace varve {
namespace {

using nlohmann::json;
using std::chrono::microseconds;
using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;
using varve::testing::Printed;

// Machine 1 stands for the node n1 with the replica rm1, and so on.
class PairCommandsTest : public ::testing::Test {
 protected:
  static constexpr const char* kArbiter = "store://arbiter/rm";
  static constexpr const char* kPair = "quorum://n1:8485,n2:8485/rm";
  static constexpr const char* kEitherMayFail = "two copies and an arbiter: either node may fail\n";

  PairCommandsTest() { world().network().set_delay({microseconds(100), microseconds(300)}); }
  ~PairCommandsTest() noexcept override {}
  SimWorld& world() { return cluster_.world(); }
  SimStore& arbiter() { return stores_.at(kArbiter); }
  SimReplica& replica(unsigned number) { return replicas_.at(number); }

  void start_replica(unsigned number) {
    SimReplica& started =
        replicas_.try_emplace(number, world(), cluster_.url(2), "rm" + std::to_string(number))
            .first->second;
    started.election.stands = true;
    started.options.arbiter = arbiter_address_;
    const Result<void> follows = started.start();
    ASSERT_TRUE(follows) << follows.error().text();
    world().run_for(seconds(5));
  }
  // rm1 leads.
  void start_machines(unsigned count = 2) {
    cluster_.start_all(count);
    cluster_.format(count);
    for (unsigned number = 1; number <= count; ++number) start_replica(number);
  }
  void kill_machine(unsigned number) {
    replica(number).kill();
    cluster_.kill(number);
    world().run_for(seconds(5));
  }
  void restart_machine(unsigned number) {
    cluster_.start(number);
    start_replica(number);
  }
  void write_at(unsigned number, const std::string& entry) {
    replica(number).submit(entry);
    replica(number).settle();
    ASSERT_TRUE(replica(number).errors.empty()) << replica(number).errors.back().text();
    world().run_for(seconds(1));
  }
  void empty_node(unsigned number) {
    cluster_.kill(number);
    cluster_.adapt_nodes = [](NodeOptions& options) { options.directory = "/new-disk"; };
    cluster_.start(number);
  }
  void copy_golden_folder(const std::string& from, unsigned node, const std::string& to) {
    SimDisk& disk = cluster_.machine(node).disk();
    disk.add_directory(to);
    for (const auto& file : std::filesystem::directory_iterator(from)) {
      if (file.is_directory()) continue;
      std::ifstream in(file.path(), std::ios::binary);
      const std::string bytes(std::istreambuf_iterator<char>(in), {});
      disk.write_all(to + "/" + file.path().filename().string(), as_bytes(bytes));
    }
  }

  auto until_done() {
    return [this](Task<void> running) { world().wait(kj::mv(running)); };
  }
  Printed ha(const std::function<Task<void>(Viewer&)>& command, bool as_json) {
    return testing::run_with_console<Viewer>(command, cluster_.client(4),
                                             ViewOptions{.json = as_json}, until_done());
  }
  Printed replica_status(bool as_json = false) {
    return ha([this](Viewer& console) { return ha_status(console, cluster_.url(2)); }, as_json);
  }
  Printed safe_to_stop(const std::vector<std::string>& names, bool as_json = false) {
    return ha([&](Viewer& out) { return ha_safe_to_stop(out, cluster_.url(2), names, seconds(3)); },
              as_json);
  }
  Printed journal(Task<void> (*command)(JournalConsole&), JournalOptions options = {}) {
    if (options.journal.empty()) options.journal = kPair;
    return testing::run_command(command, cluster_.client(4), options, until_done());
  }
  json journal_json() { return json::parse(journal(journal_status, {.view = {.json = true}}).out); }
  void change(Task<void> (*command)(JournalConsole&), const std::string& member) {
    const Printed done = journal(command, {.words = {member}});
    ASSERT_EQ(done.exit_status, kExitFine) << done.problems;
    world().run_for(seconds(5));
  }
  DoctorFinding doctor_on_members() { return doctor_on("members"); }
  DoctorFinding doctor_on(const std::string& check) {
    Diagnosis diagnosis;
    world().wait(check_cluster(cluster_.client(4), cluster_.url(2), diagnosis));
    for (const DoctorFinding& finding : diagnosis.findings())
      if (finding.check == check) return finding;
    return {};
  }
  Configuration configuration_at(unsigned node) {
    return cluster_.copy(node).status().configuration;
  }

  void expect_safe(const std::vector<std::string>& names) {
    const Printed said = safe_to_stop(names);
    EXPECT_EQ(said.exit_status, kExitFine) << said.problems;
  }
  void expect_unsafe(const std::vector<std::string>& names, const std::string& reason) {
    const Printed said = safe_to_stop(names);
    EXPECT_EQ(said.exit_status, kExitFailed) << said.out;
    EXPECT_THAT(said.problems, HasSubstr(reason));
  }
  // In the text and the JSON of both commands.
  void expect_status(int exit_status, const std::string& text, bool survives_failure) {
    for (const Printed& said : {journal(journal_status), replica_status()}) {
      EXPECT_EQ(said.exit_status, exit_status) << said.problems;
      EXPECT_THAT(said.problems + said.out, ContainsRegex(text));
    }
    EXPECT_EQ(journal_json()["survives_failure"], survives_failure);
    EXPECT_EQ(json::parse(replica_status(true).out)["survives_failure"], survives_failure);
  }

  std::string arbiter_address_ = kArbiter;
  SimCluster cluster_{1, 3, 4};
  SimStores stores_{world()};
  std::map<unsigned, SimReplica> replicas_;
};

TEST_F(PairCommandsTest, R93_an_arbiter_that_has_only_just_gone_is_not_counted_on) {
  start_machines();
  expect_safe({"rm2", "n2"});
  arbiter().faults.away = true;
  expect_unsafe({"rm2", "n2"}, "arbiter");
  arbiter().faults.away = false;
  world().run_for(seconds(5));
  expect_safe({"rm1", "n1"});
  arbiter().faults.away = true;
  expect_unsafe({"rm1", "n1"}, "arbiter");
  EXPECT_EQ(doctor_on("arbiter").verdict, Severity::kProblem);
}

TEST_F(PairCommandsTest, a_new_pair_says_that_either_node_may_fail) {
  cluster_.start_all(2);
  ASSERT_EQ(journal(journal_format).exit_status, kExitFine);
  for (unsigned number : {1u, 2u}) start_replica(number);
  expect_status(kExitFine, kEitherMayFail, true);
  const json shown = json::parse(replica_status(true).out);
  EXPECT_EQ(shown["one_copy"], false);
  EXPECT_EQ(shown["replicas"][1]["ballot"], "open");
  expect_safe({"rm1", "n1"});
  expect_safe({"rm2", "n2:8485"});
  expect_unsafe({"n1", "n2"}, "0 of 2 voters would be left");
}

TEST_F(PairCommandsTest, one_copy_is_shown_with_its_time_until_the_other_is_back) {
  start_machines();
  const std::uint64_t before_us = world().clock().wall_us();
  kill_machine(1);
  expect_status(kExitFine,
                "ONE COPY: n2:8485 continues alone since 20[-0-9]+T[:0-9]+Z \\(txid [0-9]+\\), and "
                "must not fail; n1:8485 is unreachable\n",
                false);
  const json shown = journal_json();
  EXPECT_EQ(shown["one_copy"], true);
  EXPECT_GE(shown["one_copy_since_us"], before_us);
  expect_unsafe({"n2"}, "only n2:8485 has all transactions");
  expect_safe({"rm1", "n1"});
  EXPECT_THAT(doctor_on_members().text, HasSubstr("ONE COPY: n2:8485"));
  restart_machine(1);
  expect_status(kExitFine, kEitherMayFail, true);
}

TEST_F(PairCommandsTest, a_stale_copy_says_for_whom_it_waits) {
  start_machines();
  kill_machine(2);
  write_at(1, "only at n1");
  kill_machine(1);
  cluster_.start(2);
  expect_status(kExitFailed, "n1:8485 is unreachable and may have continued alone \\(no replica",
                false);
  start_replica(2);
  expect_status(kExitFailed, "n1:8485 continued alone, .* start that node; .*--new-lineage", false);
  arbiter().objects.clear();
  start_replica(2);
  expect_status(kExitFailed, "n1:8485 is unreachable and may have continued alone \\(rm2 does not",
                false);
}

TEST_F(PairCommandsTest, two_copies_that_both_went_on_alone_are_named_and_one_can_be_kept) {
  start_machines();
  const auto before = arbiter().objects;
  kill_machine(2);
  write_at(1, "only at n1");
  kill_machine(1);
  arbiter().objects = before;
  restart_machine(2);
  write_at(2, "only at n2");
  restart_machine(1);
  expect_status(kExitFailed, "SPLIT BRAIN: both copies continued alone, n1:8485 from txid", false);
  EXPECT_THAT(journal(journal_status).out,
              AllOf(Not(HasSubstr("healthy")), Not(HasSubstr("must"))));
  EXPECT_NE(journal_json()["split_brain"], "");
  EXPECT_EQ(doctor_on_members().verdict, Severity::kProblem);
  EXPECT_THAT(doctor_on_members().text, HasSubstr("both copies continued alone"));

  for (unsigned number : {1u, 2u}) replica(number).kill();
  empty_node(2);
  start_replica(1);
  change(journal_remove, "n2:8485");
  change(journal_add, "n2:8485");
  replicas_.erase(2);
  replicas_.try_emplace(2, world(), cluster_.url(2), "rm2", "/rm/new-images");
  start_replica(2);
  expect_status(kExitFine, kEitherMayFail, true);
  EXPECT_THAT(replica(2).state(), ::testing::ElementsAre("only at n1"));
}

TEST_F(PairCommandsTest, a_copy_that_was_alone_earlier_is_no_split_brain) {
  start_machines();
  kill_machine(2);
  write_at(1, "n1 alone");
  restart_machine(2);
  kill_machine(1);
  write_at(2, "n2 alone");
  world().network().cut("rm2", "n1");
  world().network().cut("n2", "n1");
  cluster_.start(1);
  expect_status(kExitFine, "ONE COPY: n2:8485 continues alone .* n1:8485 must catch up", false);
}

TEST_F(PairCommandsTest, no_node_may_fail_while_the_arbiter_is_away) {
  start_machines();
  arbiter().faults.away = true;
  world().run_for(seconds(30));
  expect_status(kExitFine, "NO NODE MAY FAIL now: rm1 does not reach the arbiter", false);
  expect_unsafe({"rm2", "n2"}, "rm1 does not reach the arbiter");
  expect_safe({"rm2"});
  arbiter().faults.away = false;
  world().run_for(seconds(30));
  expect_status(kExitFine, kEitherMayFail, true);
}

TEST_F(PairCommandsTest, without_an_arbiter_two_nodes_need_each_other) {
  arbiter_address_.clear();
  start_machines();
  EXPECT_TRUE(configuration_at(1).ballot.is_nil());
  EXPECT_THAT(journal(journal_status).out, Not(HasSubstr("copies")));
  EXPECT_EQ(journal_json()["survives_failure"], false);
  expect_unsafe({"n2"}, "there is no arbiter");
}

TEST_F(PairCommandsTest, of_three_machines_one_may_stop_and_no_second_one) {
  arbiter_address_.clear();
  start_machines(3);
  EXPECT_EQ(journal_json()["survives_failure"], true);
  EXPECT_EQ(json::parse(safe_to_stop({"rm1", "N1"}, true).out),
            json::parse(R"({"safe":true,"reason":"","replicas":["rm1"],"nodes":["n1:8485"],
                            "untried":[]})"));
  EXPECT_THAT(safe_to_stop({"rm1"}).out,
              AllOf(HasSubstr("no journal node has such a name"), HasSubstr("rm1 leads")));
  expect_unsafe({"rm9"}, "no replica and no node has the name rm9");
  expect_unsafe({"rm1", "rm2", "rm3"}, "no other replica is ready to take over");
  kill_machine(3);
  expect_unsafe({"n2"},
                "1 of 3 voters would be left, and a commit needs 2; n3:8485 does not answer");
  expect_safe({"rm3", "n3"});
}

TEST_F(PairCommandsTest, a_node_that_the_writer_does_not_reach_is_no_spare) {
  arbiter_address_.clear();
  cluster_.adapt_nodes = [](NodeOptions& options) {
    options.render_status = [](const NodeStatus& status) { return status_json(status, {}); };
  };
  start_machines(3);
  for (const char* other : {"rm1", "n1", "n2"}) world().network().cut(other, "n3");
  write_at(1, "not at n3");
  expect_unsafe({"n2"}, "n3:8485 does not hear the leader");
  EXPECT_THAT(journal(journal_status).out, HasSubstr("n3:8485: it does not hear the leader"));
}

TEST_F(PairCommandsTest, the_leader_must_not_stop_while_elections_are_paused) {
  start_machines();
  ha([this](Viewer& console) { return ha_pause(console, cluster_.url(2), seconds(600)); }, false);
  expect_unsafe({"rm1"}, "elections are paused");
  expect_safe({"rm2", "n2"});
}

TEST_F(PairCommandsTest, the_disk_of_the_copy_that_is_away_is_replaced) {
  start_machines();
  empty_node(2);
  write_at(1, "alone");
  change(journal_remove, "n2:8485");
  change(journal_add, "n2:8485");
  expect_status(kExitFine, kEitherMayFail, true);
  kill_machine(1);
  write_at(2, "on the new disk");
  EXPECT_THAT(replica(2).state(), ::testing::ElementsAre("alone", "on the new disk"));
}

TEST_F(PairCommandsTest, a_voter_is_replaced_while_both_run) {
  start_machines();
  cluster_.start(3);
  const Printed done = journal(journal_replace, {.words = {"n2:8485", "n3:8485"}});
  ASSERT_EQ(done.exit_status, kExitFine) << done.problems;
  world().run_for(seconds(5));
  expect_status(kExitFine, kEitherMayFail, true);
}

TEST_F(PairCommandsTest, a_move_keeps_the_level_and_carries_no_ballot) {
  start_machines();
  write_at(1, "before the move");
  for (unsigned number : {1u, 2u}) replica(number).kill();
  const Printed left = journal(journal_format, {.journal = "file:///moved", .source = kPair});
  ASSERT_EQ(left.exit_status, kExitFine) << left.problems;
  const Printed back = journal(journal_format, {.source = "file:///moved"});
  ASSERT_EQ(back.exit_status, kExitFine) << back.problems;
  EXPECT_EQ(level_of(configuration_at(1)), newest_level());
  EXPECT_TRUE(configuration_at(1).ballot.is_nil());
  for (unsigned number : {1u, 2u}) start_replica(number);
  expect_status(kExitFine, kEitherMayFail, true);
  EXPECT_THAT(replica(2).state(), ::testing::ElementsAre("before the move"));
}

// Each of these commands becomes the writer of a pair whose replicas have stopped.
class CommandAsWriter : public PairCommandsTest, public ::testing::WithParamInterface<std::string> {
 protected:
  void run_the_command() {
    const Epoch before = cluster_.copy(1).status().end.epoch;
    if (GetParam() == "fence") {
      EXPECT_EQ(journal(journal_fence, {.commit = true}).exit_status, kExitFine);
    } else if (GetParam() == "skip") {
      skip_last_write();
    } else {
      fail_to_move();
    }
    world().run_for(seconds(5));
    EXPECT_GT(cluster_.copy(1).status().end.epoch, before);
  }
  void skip_last_write() {
    const SkipOptions options{.txids = {last_write_}, .images = "/skip", .force = true};
    const auto skip = [&](JournalConsole& console) {
      return ha_skip(console, cluster_.url(2), options);
    };
    testing::run_with_console<JournalConsole>(
        skip, cluster_.client(4), JournalOptions(), [this](Task<Result<void>> running) {
          const Result<void> skipped = world().wait(kj::mv(running));
          EXPECT_TRUE(skipped) << skipped.error().text();
        });
  }
  // The target refuses the log, which a move copies after its fence.
  void fail_to_move() {
    stores_.at("store://new/rm").before = [this](const SimStoreCall& call) {
      if (call.verb != SimStoreCall::kCreate || !call.name.starts_with("tail/"))
        return kj::Promise<Result<void>>(ok());
      return world().clock().after(seconds(2)).then([] {
        return Result<void>(fail(ErrorCode::kPermission, "refused by the test"));
      });
    };
    EXPECT_THAT(journal(journal_format, {.journal = "store://new/rm", .source = kPair}).problems,
                HasSubstr("refused by the test"));
  }
  void write_and_stop_replicas() {
    write_at(1, "last");
    last_write_ = replica(1).last_write;
    for (const unsigned number : {1U, 2U}) replica(number).kill();
    world().run_for(seconds(5));
  }
  void expect_that_the_first_machine_continues_alone() {
    cluster_.kill(2);
    start_replica(1);
    world().run_for(seconds(5));
    ASSERT_TRUE(replica(1).leads());
    write_at(1, "alone");
  }

  TxId last_write_;
};
INSTANTIATE_TEST_SUITE_P(A, CommandAsWriter, ::testing::Values("fence", "skip", "move"),
                         [](const auto& command) { return command.param; });

TEST_P(CommandAsWriter, R64_keeps_the_ballot) {
  start_machines();
  write_and_stop_replicas();
  const Configuration before = configuration_at(1);
  ASSERT_FALSE(before.ballot.is_nil());
  run_the_command();
  EXPECT_EQ(configuration_at(1).ballot, before.ballot);
  expect_that_the_first_machine_continues_alone();
}

// A command could promote the learner only into a pair without a ballot.
TEST_P(CommandAsWriter, R64_promotes_no_learner) {
  start_machines();
  kill_machine(2);
  write_and_stop_replicas();
  cluster_.start(2);
  const Configuration before = configuration_at(1);
  run_the_command();
  EXPECT_EQ(configuration_at(1).members, before.members);
  expect_that_the_first_machine_continues_alone();
}

TEST_F(PairCommandsTest, a_quorum_of_58d7281_becomes_a_pair_and_three_again) {
  for (unsigned node = 1; node <= 3; ++node) {
    const std::string golden =
        source_path("tests/golden") + "/58d7281/quorum/" + SimCluster::name_of(node);
    copy_golden_folder(golden, node, "/journal/rm");
    copy_golden_folder(golden + "/images", node, "/journal/rm/images");
  }
  std::vector<std::string> entries;
  for (int number = 1; number <= 160; ++number)
    entries.push_back("entry " + std::to_string(number));
  const auto write = [&](unsigned at, const char* entry) {
    write_at(at, entries.emplace_back(entry));
  };
  cluster_.start_all();
  for (unsigned number : {1u, 2u}) start_replica(number);
  EXPECT_EQ(replica(1).state(), entries);
  EXPECT_TRUE(configuration_at(1).ballot.is_nil()) << "three voters do not use the arbiter";

  change(journal_remove, "n3:8485");
  expect_status(kExitFine, kEitherMayFail, true);
  write(1, "at two");
  kill_machine(1);
  write(2, "at one");
  restart_machine(1);

  empty_node(3);
  change(journal_add, "n3:8485");
  EXPECT_EQ(journal_json()["voters"], 3);
  EXPECT_TRUE(configuration_at(3).ballot.is_nil());
  arbiter().faults.away = true;
  kill_machine(2);
  write(1, "at three");
  start_replica(3);
  for (unsigned number : {1u, 3u}) EXPECT_EQ(replica(number).state(), entries) << number;
}

}  // namespace
}  // namespace varve
