// The commands of an operator reach the replicas of a journal in a directory, also on a full disk.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "journal/heartbeats/heartbeat_object.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "tests/library/sim_replica.h"
#include "tests/tools/printed.h"
#include "tools/admin/commands.h"
#include "tools/admin/safe_to_stop.h"
#include "tools/doctor/cluster_checks.h"
#include "tools/doctor/cluster_judge.h"

namespace varve {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;
using varve::testing::Printed;

// The replicas and the commands share the world's disk.
class DirectoryReplicas : public ::testing::Test {
 protected:
  static constexpr const char* kFile = "file:///rm/journal";
  static constexpr const char* kShared = "shared:///rm/journal";
  static constexpr const char* kElecting = "shared:///rm/journal?elect=yes";

  DirectoryReplicas() {
    world_.disk().add_directory("/rm");
    world_.add_machine("rm0");
    world_.add_machine("rm1");
  }
  ~DirectoryReplicas() noexcept override {}

  SimReplica& replica(std::size_t i) { return *replicas_.at(i); }
  void start(std::size_t i) {
    replicas_.at(i) = nullptr;
    replicas_.at(i) = std::make_unique<SimReplica>(world_, url_, fmt::format("rm{}", i),
                                                   fmt::format("/rm/images{}", i));
    replica(i).mounted = &world_.disk();
    replica(i).election.stands = url_.elects;
    replica(i).options.disk_reserve_bytes = 256U << 10;
    replica(i).options.extra_transactions_kept = 0;
    replica(i).meter = [] { return wire::ReplicaHealth(); };  // so it tells of refused writes
    const Result<void> started = replica(i).start();
    ASSERT_TRUE(started) << started.error().text();
    rest();
  }
  void start_leader(const char* address) {
    url_ = parse_journal_url(address).value();
    start(0);
    ASSERT_TRUE(replica(0).lead());
    write();
    rest();
  }
  void write() {
    for (int i = 0; i < 200; ++i) {
      replica(0).submit_many(1);
      replica(0).settle();
    }
  }
  void rest() { world_.run_for(std::chrono::seconds(10)); }
  // Other software takes each free byte.
  void fill_disk() {
    constexpr std::uint64_t kLarge = std::uint64_t{1} << 40;
    world_.disk().set_capacity(kLarge);
    world_.disk().set_capacity(kLarge - world_.disk().free_bytes());
  }
  // The journal lends its reserve to a checkpoint only after it has refused a write.
  void fill_disk_until_writes_fail() {
    fill_disk();
    for (int i = 0; i < 20 && replica(0).errors.empty(); ++i) write();
    ASSERT_THAT(replica(0).errors, Not(IsEmpty()));
    fill_disk();
    rest();
    ASSERT_EQ(world_.disk().free_bytes(), 0);
  }
  // That software also takes each byte that becomes free later.
  void keep_disk_full() {
    world_.disk().observe([this](std::uint64_t, const SimOperation&) { fill_disk(); });
    rest();
  }

  Printed run(const std::function<Task<void>(Viewer&)>& command) {
    return testing::run_with_console<Viewer>(
        command, world_.seams(), ViewOptions{},
        [this](Task<void> running) { world_.wait(kj::mv(running)); });
  }
  Printed status(bool as_metrics = false) {
    return run([&](Viewer& console) { return ha_status(console, url_, as_metrics); });
  }
  Printed checkpoint() {
    return run([this](Viewer& console) { return ha_checkpoint(console, url_); });
  }
  void expect_checkpoint() {
    const Printed done = checkpoint();
    EXPECT_EQ(done.exit_status, 0) << done.problems;
    EXPECT_THAT(done.out, HasSubstr("the image of txid"));
  }
  std::string doctor() {
    Diagnosis diagnosis;
    world_.wait(check_cluster(world_.seams(), url_, diagnosis));
    std::string lines;
    for (const DoctorFinding& finding : diagnosis.findings())
      lines += fmt::format("{} {} {}: {}\n",
                           std::array{"ok", "warning", "problem", "unknown"}.at(
                               static_cast<std::size_t>(finding.verdict)),
                           finding.check, finding.subject, finding.text);
    return lines;
  }

  SimWorld world_{1};
  JournalUrl url_;
  std::array<std::unique_ptr<SimReplica>, 2> replicas_;
};

TEST_F(DirectoryReplicas, the_status_the_metrics_and_the_doctor_show_the_leader) {
  start_leader(kFile);
  EXPECT_THAT(status().out, AllOf(HasSubstr("rm0 is active"), Not(HasSubstr("election"))));
  EXPECT_THAT(status(true).out, HasSubstr("writer_connected{journal=\"file:///rm/journal\"} 1"));
  EXPECT_THAT(doctor(), AllOf(HasSubstr("ok log"), HasSubstr("rm0 leads"),
                              Not(HasSubstr("warning ")), Not(HasSubstr("problem "))));
}

TEST_F(DirectoryReplicas, images_in_a_directory_that_only_the_program_knows_are_not_called_lost) {
  start_leader(kFile);
  for (int i = 0; i < 3; ++i) {
    write();
    expect_checkpoint();
  }
  EXPECT_THAT(doctor(), AllOf(Not(HasSubstr("warning ")), Not(HasSubstr("problem "))));
  ASSERT_TRUE(replica(0).close());
  EXPECT_THAT(doctor(), AllOf(HasSubstr("the log begins after"), Not(HasSubstr("problem "))));
}

// A command writes no heartbeat either.
TEST_F(DirectoryReplicas, a_writer_without_a_heartbeat_is_not_taken_for_no_leader) {
  start_leader(kShared);
  start(1);
  replica(0).kill();
  const std::string path = "/rm/journal/replicas";
  kj::Own<Directory> folder = world_.wait(world_.disk().open_directory(path)).value();
  for (const std::string& name : world_.disk().list(path))
    std::ignore = world_.wait(folder->remove(name));
  rest();
  const Printed printed = status();
  EXPECT_THAT(printed.out + printed.problems, AllOf(HasSubstr("cannot tell"), HasSubstr("rm1")));
  EXPECT_THAT(doctor(), AllOf(HasSubstr("unknown leader"), Not(HasSubstr("problem "))));
}

TEST(DoctorOfADirectory, only_warns_of_a_port_that_it_does_not_reach) {
  ClusterState state;
  state.elects = false;
  state.found.no_leader = Error(ErrorCode::kBusy, "no heartbeat");
  state.ways.emplace_back().end = ClientWay::End::kClosed;
  Diagnosis diagnosis;
  judge_cluster(state, diagnosis);
  const auto client = std::ranges::find(diagnosis.findings(), "client", &DoctorFinding::check);
  ASSERT_NE(client, diagnosis.findings().end());
  EXPECT_EQ(client->verdict, Severity::kWarning);
}

TEST_F(DirectoryReplicas, it_is_not_safe_to_stop_the_only_process) {
  start_leader(kFile);
  const Printed said = run([this](Viewer& console) {
    return ha_safe_to_stop(console, url_, {"rm0"}, std::chrono::seconds(0));
  });
  EXPECT_THAT(said.problems, HasSubstr("it is not safe to stop"));
}

TEST_F(DirectoryReplicas, a_checkpoint_is_made_on_a_local_disk_without_a_free_byte) {
  start_leader(kFile);
  fill_disk_until_writes_fail();
  expect_checkpoint();
}

TEST_F(DirectoryReplicas, a_process_that_starts_on_a_full_disk_is_reached_each_time) {
  start_leader(kFile);
  keep_disk_full();
  for (int i = 0; i < 8; ++i) {
    start(0);
    EXPECT_THAT(status().out, HasSubstr("rm0 ")) << i;
    EXPECT_THAT(status().out, Not(HasSubstr("unreachable"))) << i;
  }
}

TEST_F(DirectoryReplicas, a_frozen_a_killed_and_a_stopped_process_do_not_count_as_running) {
  start_leader(kFile);
  const std::string silent =
      "rm0 writes no heartbeat to file:///rm/journal: its process was killed";
  world_.machine("rm0").suspend();
  EXPECT_THAT(status().problems, HasSubstr(silent));
  world_.machine("rm0").resume();
  EXPECT_EQ(status().exit_status, 0);
  replica(0).kill();
  EXPECT_THAT(checkpoint().problems, HasSubstr(silent));
  EXPECT_THAT(status(true).out, HasSubstr("writer_connected{journal=\"file:///rm/journal\"} 0"));
  start_leader(kFile);
  EXPECT_EQ(status().exit_status, 0);
  ASSERT_TRUE(replica(0).close());
  EXPECT_THAT(status().problems, HasSubstr("rm0 has stopped"));
  EXPECT_THAT(doctor(), AllOf(HasSubstr("warning replica rm0"), Not(HasSubstr("problem "))));
}

TEST_F(DirectoryReplicas, a_writer_without_heartbeats_is_not_called_dead) {
  url_ = parse_journal_url(kFile).value();
  const Options options{.create_if_missing = true};
  const Result<OpenedJournal> engine =
      world_.wait(kind_of(url_).open(world_.seams(), url_, options, "/rm/images"));
  ASSERT_TRUE(engine);
  EXPECT_THAT(checkpoint().problems, AllOf(HasSubstr("cannot tell"), HasSubstr("log stat")));
  EXPECT_THAT(status(true).out, IsEmpty());
  EXPECT_THAT(doctor(), AllOf(Not(HasSubstr("warning ")), Not(HasSubstr("problem "))));
  EXPECT_FALSE(world_.disk().exists("/rm/journal/replicas"));
}

TEST_F(DirectoryReplicas, local_heartbeats_create_and_sync_no_file) {
  start_leader(kFile);
  std::size_t writes = 0;
  world_.disk().observe([&](std::uint64_t, const SimOperation& operation) {
    if (operation.path.find("/replicas") == std::string::npos) return;
    if (operation.op == SimOp::kWrite) ++writes;
    for (const SimOp op : {SimOp::kCreate, SimOp::kRename, SimOp::kSync, SimOp::kSyncDirectory})
      EXPECT_NE(operation.op, op) << operation.describe();
  });
  rest();
  world_.disk().observe(nullptr);
  EXPECT_GE(writes, 9);
  EXPECT_LE(writes, 11);
}

TEST_F(DirectoryReplicas, an_idle_replica_tells_of_a_disk_that_has_become_read_only) {
  start_leader(kFile);
  world_.disk().set_read_only(true);
  rest();
  EXPECT_THAT(replica(0).status().failure, HasSubstr("it cannot write to the journal"));
  world_.disk().set_read_only(false);
  rest();
  EXPECT_THAT(replica(0).status().failure, IsEmpty());
}

TEST_F(DirectoryReplicas, the_offline_check_has_no_remark_on_the_heartbeats) {
  start_leader(kFile);
  ASSERT_TRUE(replica(0).close());
  const auto verified = world_.wait(kind_of(url_).verify_files(world_.seams(), url_, nullptr));
  EXPECT_THAT(verified.value().findings.all(), IsEmpty());
}

TEST_F(DirectoryReplicas, replicas_whose_program_elects_are_reached_and_refuse_a_transfer) {
  start_leader(kShared);
  start(1);
  EXPECT_THAT(status().out, AllOf(HasSubstr("rm0 is active"), HasSubstr("rm1  standby")));
  expect_checkpoint();
  url_ = parse_journal_url(kElecting).value();
  EXPECT_THAT(run([this](Viewer& console) { return ha_transfer(console, url_, "rm1"); }).problems,
              HasSubstr("elects by itself"));
  replica(0).kill();
  rest();
  EXPECT_FALSE(replica(1).leads());
}

class FullSharedVolume : public DirectoryReplicas,
                         public ::testing::WithParamInterface<const char*> {
 protected:
  ~FullSharedVolume() noexcept override {}
  void SetUp() override {
    start_leader(GetParam());
    start(1);
  }
};
INSTANTIATE_TEST_SUITE_P(Kinds, FullSharedVolume,
                         ::testing::Values("shared:///rm/journal",
                                           "shared:///rm/journal?elect=yes"),
                         [](const auto& kind) { return kind.index == 0 ? "caller" : "elect"; });

TEST_P(FullSharedVolume, R92_both_replicas_are_shown_and_the_standby_cannot_take_over) {
  keep_disk_full();
  EXPECT_THAT(status().out, AllOf(HasSubstr("rm0 is active"), HasSubstr("nobody can take over"),
                                  HasSubstr("rm1: it cannot write to the journal")));
  EXPECT_THAT(doctor(), AllOf(HasSubstr("rm0 leads"), HasSubstr("problem replica rm1")));
  world_.disk().observe(nullptr);
  world_.disk().set_capacity(std::nullopt);
  rest();
  EXPECT_THAT(status().out, HasSubstr("rm1 can take over"));
  EXPECT_THAT(replica(0).roles, SizeIs(1));
}

TEST_P(FullSharedVolume, R93_no_standby_may_stop_while_writes_are_refused) {
  const auto objection = [this] {
    return run([this](Viewer& console) {
             return ha_safe_to_stop(console, url_, {"rm1"}, std::chrono::seconds(0));
           })
        .problems;
  };
  EXPECT_EQ(objection(), "");
  keep_disk_full();
  fill_disk_until_writes_fail();
  EXPECT_THAT(objection(), HasSubstr("rm0 leads, and the journal takes no writes"));
}

TEST_P(FullSharedVolume, a_checkpoint_is_made) {
  fill_disk_until_writes_fail();
  expect_checkpoint();
}

TEST_P(FullSharedVolume, more_orders_arrive_than_there_are_spare_files) {
  keep_disk_full();
  for (int i = 0; i < 8; ++i)
    EXPECT_THAT(checkpoint().problems,
                AllOf(Not(HasSubstr("replicas/")), Not(HasSubstr("does not answer")),
                      Not(HasSubstr("leads"))))
        << i;
}

TEST(PaddedObject, has_at_least_the_wanted_size_and_decodes_as_before) {
  const std::string plain = encode(ElectionPause{7, 60});
  for (std::size_t bytes = 0; bytes < plain.size() + 20; ++bytes) {
    const std::string padded = pad_object(plain, bytes);
    EXPECT_GE(padded.size(), bytes);
    EXPECT_EQ(decode_pause(as_bytes(padded)).value_or(ElectionPause()).seconds, 60);
  }
  EXPECT_THAT(pad_object(plain, 4096), SizeIs(4096));
}

}  // namespace
}  // namespace varve
