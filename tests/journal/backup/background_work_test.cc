// What an operator sees of checkpoints, backups and archives.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <deque>
#include <filesystem>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/recurring_failure.h"
#include "editlog/format/log_level.h"
#include "journal/backup/running_backup.h"
#include "journal/health/metrics.h"
#include "journal/health/status_json.h"
#include "journal/quorum/status/replica_findings.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"
#include "tests/support/sim_store.h"
#include "tests/support/temp_directory.h"
#include "tests/support/test_paths.h"
#include "tests/tools/printed.h"
#include "tools/admin/commands.h"
#include "tools/doctor/cluster_checks.h"

namespace varve {
namespace {

using nlohmann::json;
using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr const char* kWatchedQuorum = "quorum://n1:8485,n2:8485,n3:8485/rm";
constexpr const char* kWatchedVault = "store://vault/rm";
constexpr const char* kWatchedArchive = "store://archive/rm";

// The replicas rm1 and rm2 share one disk, and have their images in /rm/1 and /rm/2.
class WatchedJournal : public ::testing::Test {
 protected:
  explicit WatchedJournal(const std::string& address) : url_(parse_journal_url(address).value()) {
    world().disk().add_directory("/rm");
    if (!has_nodes()) return;
    cluster_.start_all();
    cluster_.format();
  }
  ~WatchedJournal() noexcept override {}

  SimWorld& world() { return cluster_.world(); }
  bool has_nodes() const { return kind_of(url_).traits().has_nodes; }
  SimStore& store(const std::string& address) { return stores_.at(address); }
  static std::string images_of(unsigned number) { return "/rm/" + std::to_string(number); }
  SimReplica& replica(unsigned number) {
    const std::string name = "rm" + std::to_string(number);
    const auto [at, is_new] = replicas_.try_emplace(number, world(), url_, name, images_of(number));
    SimReplica& one = at->second;
    if (!is_new) return one;
    stores_.attach(world().machine(name));
    one.mounted = &world().disk();
    one.election.stands = true;
    one.options.store_lease = seconds(2);
    one.options.segment_transactions_max = 10;
    one.options.checkpoint_transactions = 20;
    return one;
  }

  // The first one that is started leads.
  void start(unsigned number, const std::string& backup = "") {
    SimReplica& one = replica(number);
    one.options.backup = backup;
    one.options.backup_interval = seconds(1);
    if (!backup.empty()) {
      const BackupPlan plan{url_, images_of(number), parse_backup_address(backup).value(),
                            seconds(1)};
      Running& running = backups_[number];
      running.backup = std::make_unique<RunningBackup>(world().seams(), plan, nullptr);
      running.tasks.add(running.backup->keep([&one] { return one.leads(); }));
      one.backup = [&running] { return running.backup->status(); };
    }
    const Result<void> started = one.start();
    ASSERT_TRUE(started) << started.error().text();
    world().run_for(seconds(8));
  }
  void kill(unsigned number) {
    replica(number).kill();
    backups_.erase(number);
    world().run_for(seconds(15));
  }
  void write(int transactions, seconds then = seconds(5)) {
    for (int i = 0; i < transactions; ++i) {
      replica(1).submit_many(1);
      replica(1).settle();
    }
    world().run_for(then);
  }
  void fill_disk_under(const std::string& path) {
    world().disk().inject(
        {.op = SimOp::kWrite, .path_part = path, .times = SimFault::kForever, .error = ENOSPC});
  }
  auto times_logged(const std::string& text) {
    return std::ranges::count_if(world().log_lines(), [&](const std::string& line) {
      return line.find(text) != std::string::npos;
    });
  }

  // The first round of `varve backup --follow`.
  Result<void> follow_once() {
    BackupPlan plan{url_, "", parse_backup_address(kWatchedVault).value()};
    plan.follows = true;
    return world().wait(RunningBackup(world().seams(), plan, nullptr).round());
  }

  testing::Printed status(bool as_json = false, bool as_metrics = false) {
    return testing::run_with_console<Viewer>(
        [&](Viewer& console) { return ha_status(console, url_, as_metrics); }, world().seams(),
        ViewOptions{.json = as_json},
        [this](Task<void> running) { world().wait(kj::mv(running)); });
  }
  std::string ha(bool as_json, bool as_metrics = false) { return status(as_json, as_metrics).out; }
  std::string doctor(const std::string& check) {
    Diagnosis diagnosis;
    world().wait(check_cluster(world().seams(), url_, diagnosis));
    std::string lines;
    for (const DoctorFinding& finding : diagnosis.findings()) {
      const auto verdict = static_cast<std::size_t>(finding.verdict);
      if (finding.check == check)
        lines += std::array{"ok ", "warning ", "problem ", "unknown "}.at(verdict) + finding.text;
    }
    return lines;
  }

  // In each place that an operator or Prometheus looks at.
  void expect_state(const std::string& work, const std::string& state, const std::string& text) {
    SCOPED_TRACE(work + " " + state);
    const json told = json::parse(ha(true))["background"][work];
    EXPECT_EQ(told["state"], state);
    EXPECT_THAT(told["text"].get<std::string>(), HasSubstr(text));
    const std::string labels = fmt::format("\",work=\"{}\",state=\"{}\"}} 1\n", work, state);
    const std::string journal = json::parse(ha(true))["journal"];
    const std::string sample = "varve_journal_background{journal=\"" + journal + labels;
    EXPECT_THAT(ha(false, true), HasSubstr(sample));
    if (has_nodes()) {
      const NodeStatus node = world().wait(cluster_.node(2).status());
      EXPECT_THAT(metrics_text(node, {}), HasSubstr(sample));
      EXPECT_EQ(json::parse(status_json(node, {}))["journals"][0]["background"][work]["state"],
                state);
    }
    const std::map<std::string, std::string> verdicts = {{"ok", "ok "},
                                                         {"at_risk", "warning "},
                                                         {"unattended", "warning "},
                                                         {"failing", "problem "}};
    if (verdicts.contains(state))
      EXPECT_THAT(doctor(work), AllOf(::testing::StartsWith(verdicts.at(state)), HasSubstr(text)));
    else
      EXPECT_EQ(doctor(work), "");
    if (verdicts.contains(state) && state != "ok")
      EXPECT_THAT(ha(false), AllOf(HasSubstr("\n" + work + ": "), HasSubstr(text)));
    else
      EXPECT_THAT(ha(false), Not(HasSubstr("\n" + work + ": ")));
  }

 private:
  struct Running {
    std::unique_ptr<RunningBackup> backup;
    Tasks tasks;
  };

  const JournalUrl url_;
  SimCluster cluster_{1, 3, 2};
  SimStores stores_{world()};
  std::map<unsigned, SimReplica> replicas_;
  std::map<unsigned, Running> backups_;
};

class WorkOnEachKind : public ::testing::WithParamInterface<const char*>, public WatchedJournal {
 protected:
  WorkOnEachKind() : WatchedJournal(GetParam()) {}
};

INSTANTIATE_TEST_SUITE_P(All, WorkOnEachKind,
                         ::testing::Values(kWatchedQuorum, "store://a/rm",
                                           "shared:///rm/journal?elect=yes"),
                         [](const auto& kind) {
                           const std::string address = kind.param;
                           return address.substr(0, address.find(':'));
                         });

TEST_P(WorkOnEachKind, work_is_ok_only_when_it_has_been_tried) {
  start(1);
  start(2);
  expect_state("backup", "off", "no replica has it");
  expect_state("checkpoint", "ready", "none was due at rm1");
  write(25, seconds(20));
  expect_state("checkpoint", "ok", "rm1 has succeeded");
}

TEST_P(WorkOnEachKind, a_failing_backup_is_shown_until_it_is_mended_and_warns_once) {
  store(kWatchedVault).faults.full = true;
  start(1, kWatchedVault);
  write(5, seconds(20));
  expect_state("backup", "failing", "it fails at rm1: ");
  EXPECT_EQ(replica(1).core().status().background.at(1).state, BackgroundWork::State::kFailing);
  EXPECT_EQ(times_logged("backup: "), 1);
  store(kWatchedVault).faults.full = false;
  world().run_for(seconds(5));
  expect_state("backup", "ok", "rm1");
}

TEST_P(WorkOnEachKind, B5_an_empty_target_is_shown_with_the_order_that_begins_it_anew) {
  start(1, kWatchedVault);
  write(5);
  store(kWatchedVault).objects.clear();
  write(5);
  expect_state("backup", "failing", "`varve backup --forget JOURNAL store://vault/rm`");
}

TEST_P(WorkOnEachKind, B5_the_empty_target_of_another_process_is_shown_too) {
  start(1);
  ASSERT_TRUE(follow_once());
  EXPECT_EQ(doctor("backup"), "");
  store(kWatchedVault).objects.clear();
  ASSERT_FALSE(follow_once());
  const std::string order = "`varve backup --forget JOURNAL store://vault/rm`";
  EXPECT_THAT(doctor("backup"), AllOf(::testing::StartsWith("problem "), HasSubstr(order)));
  EXPECT_THAT(status().problems, HasSubstr(order));
}

TEST_P(WorkOnEachKind, a_backup_that_only_a_standby_has_is_made_by_nobody) {
  start(1);
  start(2, kWatchedVault);
  expect_state("backup", "unattended", "rm1 leads without it in its options, and rm2 has it");
}

TEST_P(WorkOnEachKind, a_backup_is_at_risk_and_then_ends_with_the_only_replica_that_has_it) {
  start(1, kWatchedVault);
  start(2);
  expect_state("backup", "at_risk", "a failover to rm2 would end it");
  kill(1);
  expect_state("backup", "unattended", "rm1, which is unreachable, has it");
}

TEST_P(WorkOnEachKind, failing_checkpoints_are_shown_until_they_are_mended_and_warn_once) {
  start(1);
  fill_disk_under("/rm/1/fsimage");
  write(25, seconds(20));
  expect_state("checkpoint", "failing", "it fails at rm1: checkpoint at txid");
  EXPECT_GT(replica(1).core().status().checkpoint.failed, 2u);
  EXPECT_EQ(times_logged("checkpoint at txid"), 1);
  world().disk().clear_faults();
  world().run_for(seconds(70));
  expect_state("checkpoint", "ok", "rm1");
}

TEST_P(WorkOnEachKind, a_standby_that_cannot_write_images_is_shown_although_the_leader_can) {
  start(1);
  start(2);
  fill_disk_under("/rm/2/fsimage");
  write(25, seconds(40));
  expect_state("checkpoint", "at_risk", "it fails at the standby rm2: ");
  EXPECT_EQ(times_logged("the state at txid"), 1);
  world().disk().clear_faults();
  write(25, seconds(20));
  expect_state("checkpoint", "ok", "rm1");
}

TEST_P(WorkOnEachKind, checkpoints_that_only_a_standby_asks_for_are_made_by_nobody) {
  replica(1).options.checkpoint_transactions = 0;
  start(1);
  start(2);
  expect_state("checkpoint", "unattended", "rm2 has it");
}

class WorkWithArchive : public WatchedJournal {
 protected:
  WorkWithArchive() : WatchedJournal(std::string("store://a/rm?archive=") + kWatchedArchive) {}
};

TEST_F(WorkWithArchive, a_full_archive_takes_neither_segments_nor_images) {
  start(1);
  store(kWatchedArchive).faults.full = true;
  write(25, seconds(30));
  expect_state("archive", "failing", "compacting commits into a segment");
  expect_state("checkpoint", "failing", "is not in store://a/rm yet");
  EXPECT_EQ(times_logged("compacting commits into a segment"), 1);
  store(kWatchedArchive).faults.full = false;
  world().run_for(seconds(70));
  expect_state("archive", "ok", "rm1");
  expect_state("checkpoint", "ok", "rm1");
}

TEST_F(WorkWithArchive, an_archive_that_is_away_is_shown_while_no_segment_is_due) {
  start(1);
  write(25, seconds(30));
  store(kWatchedArchive).faults.away = true;
  world().run_for(seconds(60));
  expect_state("archive", "failing", "looking for images and segments");
}

TEST_F(WorkWithArchive, stores_that_become_unfit_are_shown_until_they_are_mended) {
  start(1, kWatchedVault);
  write(25, seconds(30));
  expect_state("store_check", "ok", "rm1");
  for (const char* address : {kWatchedArchive, kWatchedVault})
    store(address).faults.announced = {"objects expire"};
  world().run_for(seconds(15));
  expect_state("store_check", "failing", "store://archive/rm is not safe: objects expire");
  expect_state("backup", "failing", "store://vault/rm is not safe: objects expire");
  for (const char* address : {kWatchedArchive, kWatchedVault})
    store(address).faults.announced.clear();
  world().run_for(seconds(15));
  expect_state("store_check", "ok", "rm1");
  expect_state("backup", "ok", "rm1");
}

TEST_F(WorkWithArchive, a_backup_that_has_become_unfit_gets_no_more_log) {
  start(1, kWatchedVault);
  write(5, seconds(30));
  const auto log_objects = [this] {
    return std::ranges::count_if(store(kWatchedVault).objects, [](const auto& object) {
      return object.first.starts_with("tail/");
    });
  };
  const auto before = log_objects();
  store(kWatchedVault).faults.announced = {"objects expire"};
  write(1, seconds(30));
  expect_state("backup", "failing", "store://vault/rm is not safe: objects expire");
  EXPECT_EQ(log_objects(), before);
  store(kWatchedVault).faults.announced.clear();
  world().run_for(seconds(60));
  expect_state("backup", "ok", "rm1");
  EXPECT_GT(log_objects(), before);
}

TEST_F(WorkWithArchive, the_check_of_the_stores_is_ready_until_each_has_had_a_race) {
  store(kWatchedArchive).before = [this](const SimStoreCall& call) -> Result<void> {
    const bool is_made = store("store://a/rm").objects.contains("VERSION");
    return is_made && call.name.starts_with("probe/") ? fail(ErrorCode::kIo, "no answer") : ok();
  };
  start(1, kWatchedVault);
  write(25, seconds(30));
  expect_state("store_check", "ready", "rm1");
  store(kWatchedArchive).before = nullptr;
  world().run_for(seconds(60));
  expect_state("store_check", "ok", "rm1");
  store(kWatchedArchive).faults.announced = {"objects expire", "objects freeze"};
  world().run_for(seconds(15));
  expect_state("store_check", "failing", "objects expire");
  expect_state("store_check", "failing", "objects freeze");
}

TEST_F(WorkWithArchive, the_doctor_races_each_store_although_no_replica_runs) {
  store(kWatchedArchive).faults.two_pools = true;
  EXPECT_THAT(doctor("store"),
              AllOf(::testing::StartsWith("ok it has passed each test of conditional writes"),
                    HasSubstr("problem store://archive/rm is not safe")));
}

TEST(WorkThatHangs, is_failing_when_it_is_long_overdue) {
  const auto of_hanging_round = [] {
    return Status::Backup{.running = true, .txid = TxId{3}, .age = std::chrono::minutes(6)};
  };
  Options options;
  options.backup = kWatchedVault;
  options.backup_interval = seconds(1);
  EXPECT_EQ(leader_config(options, {}, of_hanging_round).backup().problem,
            "no round has been completed for 6 minutes");
  options.backup_interval = std::chrono::hours(1);
  EXPECT_EQ(leader_config(options, {}, of_hanging_round).backup().state,
            BackgroundWork::State::kOk);
}

TEST_F(WorkWithArchive, old_images_that_cannot_be_removed_are_shown) {
  start(1);
  world().disk().inject(
      {.op = SimOp::kRemove, .path_part = "/rm/1/fsimage", .times = SimFault::kForever});
  for (int round = 0; round < 4; ++round) write(25);
  expect_state("checkpoint", "failing", "removing old images");
  EXPECT_EQ(times_logged("removing old images"), 1);
}

// With real threads and files. The place of the backup holds something else.
TEST(WorkOfAnEngine, is_shown_by_the_command) {
  const TempDirectory directory;
  std::filesystem::create_directories(directory.path("vault/letters"));
  Options options;
  options.journal = "shared://" + directory.path("journal") + "?elect=yes";
  options.create_if_missing = true;
  options.image_directory = directory.path("images");
  options.segment_bytes_max = std::uint64_t{64} << 10;
  options.disk_reserve_bytes = 0;
  options.store_lease = seconds(2);
  options.backup = directory.path("vault");
  LedgerMachine ledger;
  const auto engine = Engine::open(options, ledger);
  ASSERT_TRUE(engine) << engine.error().text();
  const std::string command =
      fmt::format("'{}' ha status '{}' 2>&1 | grep -q '{}'", built_path("bin/varve"),
                  options.journal, "^backup: it fails at .*letters");
  bool is_shown = false;
  for (int attempt = 0; attempt < 30 && !is_shown; ++attempt)
    is_shown = std::system(command.c_str()) == 0;
  EXPECT_TRUE(is_shown);
  EXPECT_THAT((*engine)->status().background.at(1).problem, HasSubstr("letters"));
}

wire::ReplicaInfo teller_of(const std::string& name, std::vector<BackgroundWork> background) {
  const bool leads = name == "rm1";
  return {.id = Uuid{leads ? 1u : 2u, 1},
          .name = name,
          .role = leads ? wire::ReplicaRole::kActive : wire::ReplicaRole::kStandby,
          .background = std::move(background)};
}

BackgroundWork backup_that_is(BackgroundWork::State state) {
  return {BackgroundWork::Kind::kBackup, state, ""};
}

TEST(WorkOfOlderVersions, is_unknown_and_makes_nobody_look_good_or_bad) {
  using State = BackgroundWork::State;
  const auto verdict = [](std::vector<BackgroundWork> leader, std::vector<BackgroundWork> standby) {
    return judge_work({teller_of("rm1", std::move(leader)), teller_of("rm2", std::move(standby))},
                      {})
        .at(1)
        .verdict;
  };
  EXPECT_EQ(verdict({}, {}), WorkVerdict::kUnknown);
  EXPECT_EQ(verdict({}, {backup_that_is(State::kReady)}), WorkVerdict::kUnknown);
  EXPECT_EQ(verdict({}, {backup_that_is(State::kOff)}), WorkVerdict::kUnknown);
  EXPECT_EQ(verdict({backup_that_is(State::kOff)}, {}), WorkVerdict::kUnknown);
  EXPECT_EQ(verdict({backup_that_is(State::kOk)}, {}), WorkVerdict::kOk);
  Diagnosis diagnosis;
  diagnosis.background("rm", judge_work({teller_of("rm1", {})}, {}).at(1));
  EXPECT_EQ(diagnosis.findings().at(0).verdict, Severity::kUnknown);
}

TEST(WorkOfLaterVersions, is_passed_over) {
  const BackgroundWork known{BackgroundWork::Kind::kArchive, BackgroundWork::State::kFailing, "x"};
  const std::string bytes = wire::encode(
      teller_of("rm1", {{static_cast<BackgroundWork::Kind>(9), BackgroundWork::State::kOk, ""},
                        backup_that_is(static_cast<BackgroundWork::State>(9)),
                        known,
                        known}));
  EXPECT_EQ(wire::decode_replica(as_bytes(bytes)).value().background, std::vector{known});
}

// The whole story is among the tests of the commands on a pair.
TEST(SplitBrain, is_two_copies_that_each_name_themselves_as_alone) {
  const auto found = [](std::uint64_t alone_at_n1, std::uint64_t alone_at_n2) {
    std::vector<NodeFinding> nodes;
    for (const std::uint64_t node : {1u, 2u}) {
      Configuration configuration{.level = kBallotLevel, .alone_since = TxId{5}};
      for (const std::uint64_t member : {1u, 2u}) {
        const bool votes = member == (node == 1 ? alone_at_n1 : alone_at_n2);
        configuration.members.push_back(
            {.disk = Uuid{member, 1},
             .address = fmt::format("n{}:8485", member),
             .role = votes ? MemberRole::kVoter : MemberRole::kLearner});
      }
      wire::CopyState copy;
      copy.disk = Uuid{node, 1};
      copy.configuration.bytes = encode(configuration);
      nodes.push_back({.address = fmt::format("n{}:8485", node), .state = copy});
    }
    return find_replicas(judge_answers("rm", nodes)).redundancy().split_brain().value_or("");
  };
  EXPECT_THAT(found(1, 2), HasSubstr("both copies continued alone"));
  EXPECT_EQ(found(1, 1), "");
}

TEST(RecurringFailure, is_new_once_for_each_cause_until_a_success) {
  RecurringFailure failure;
  const auto is_new = [&](const char* text) { return failure.note(Error(ErrorCode::kIo, text)); };
  EXPECT_TRUE(is_new("writing /b/.tmp-3fa9 at txid 7: no space"));
  EXPECT_FALSE(is_new("writing /b/.tmp-beef at txid 120: no space"));
  EXPECT_TRUE(is_new("writing /b/.tmp-77c0 at txid 121: read-only"));
  EXPECT_FALSE(is_new("writing /b/.tmp-0c1d at txid 122: no space"));
  EXPECT_THAT(failure.text(), HasSubstr("txid 122"));
  EXPECT_TRUE(failure.clear());
  EXPECT_FALSE(failure.clear());
  EXPECT_TRUE(is_new("writing /b/.tmp-3fa9 at txid 7: no space"));
}

}  // namespace
}  // namespace varve
