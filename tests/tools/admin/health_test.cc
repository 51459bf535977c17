// The tools call only that healthy which was tried (protocol R92 to R94), in the simulation.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "journal/health/active_page.h"
#include "journal/kinds/replica_survey.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_submitters.h"
#include "tests/support/sim_store.h"
#include "tests/tools/printed.h"
#include "tools/admin/client_way.h"
#include "tools/admin/commands.h"
#include "tools/admin/safe_to_stop.h"
#include "tools/admin/standby_proof.h"
#include "tools/doctor/cluster_checks.h"

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;
using varve::testing::Printed;

// The replicas rm1 to rm3 listen, rm1 leads, and the tools run on rm4.
class HealthTest : public ::testing::Test {
 protected:
  HealthTest() {
    network().set_delay({microseconds(100), microseconds(300)});
    cluster_.adapt_nodes = [this](NodeOptions& options) {
      network().show_names_to(options.listen);
      options.rights = [this, node = options.name](const PeerIdentity* peer) {
        const auto is_peer = [&](const std::string& host) { return peer->has_name(host); };
        if (!only_reads_.empty() && is_peer(only_reads_))
          return PeerRights{.write = false, .admin = false};
        return PeerRights{.write = std::ranges::none_of(no_writers_[node], is_peer)};
      };
    };
    for (unsigned i = 1; i <= 4; ++i) stores_.attach(machine(i));
  }
  ~HealthTest() noexcept override {}

  SimWorld& world() { return cluster_.world(); }
  SimNetwork& network() { return world().network(); }
  SimMachine& machine(unsigned number) { return world().machine("rm" + std::to_string(number)); }
  SimServer& replica(unsigned number) { return *replicas_.at(number); }

  void use_nodes() {
    cluster_.start_all();
    cluster_.format();
    url_ = cluster_.url();
  }
  SimStore& use_store() {
    url_ = parse_journal_url("store://log/rm").value();
    return stores_.at("store://log/rm");
  }
  void start(unsigned number, std::uint32_t priority = 0, bool stands = true) {
    SimServer& server = *(replicas_[number] = std::make_unique<SimServer>(machine(number), url_));
    server.options.store_lease = seconds(2);
    if (!listens_) server.roles = {};
    server.roles.priority = priority;
    if (!stands) server.roles.elector = ReplicaOptions::Elector::kCaller;
    const Result<void> started = world().wait(server.start());
    ASSERT_TRUE(started) << started.error().text();
    world().run_for(seconds(3));
  }
  void start_on_nodes(unsigned replicas) {
    use_nodes();
    for (unsigned number = 1; number <= replicas; ++number) start(number);
    ASSERT_TRUE(replica(1).leads());
  }
  void refuse(const std::string& host, const std::vector<std::string>& nodes) {
    for (const std::string& node : nodes) no_writers_[node].insert(host);
  }

  Printed run(const std::function<Task<void>(Viewer&)>& command) {
    return testing::run_with_console<Viewer>(
        command, machine(4).seams(), ViewOptions{},
        [this](Task<void> running) { world().wait(kj::mv(running)); });
  }
  std::string status() {
    return run([this](Viewer& console) { return ha_status(console, url_); }).out;
  }
  Printed safe_to_stop(const std::vector<std::string>& names) {
    return run([&](Viewer& console) { return ha_safe_to_stop(console, url_, names, seconds(0)); });
  }
  void expect_safe(const std::vector<std::string>& names) {
    const Printed said = safe_to_stop(names);
    EXPECT_THAT(said.out, HasSubstr("the journal continues")) << said.problems;
  }
  void expect_unsafe(const std::vector<std::string>& names, const std::string& reason) {
    const Printed said = safe_to_stop(names);
    EXPECT_EQ(said.exit_status, kExitFailed) << said.out;
    EXPECT_THAT(said.problems, HasSubstr(reason));
  }
  std::string doctor() {
    Diagnosis diagnosis;
    world().wait(check_cluster(machine(4).seams(), url_, diagnosis));
    std::string lines;
    for (const DoctorFinding& finding : diagnosis.findings())
      lines += fmt::format("{} {} {}: {}\n",
                           std::array{"ok", "warning", "problem", "unknown"}.at(
                               static_cast<std::size_t>(finding.verdict)),
                           finding.check, finding.subject, finding.text);
    return lines;
  }
  ReplicaFindings findings() {
    const kj::Own<ReplicaSurvey> survey = survey_replicas(machine(4).seams(), url_);
    world().run_for(seconds(1));
    return survey->findings();
  }
  ReplicaFindings findings_of_all() {
    kj::Own<ReplicaSurvey> survey = survey_replicas(machine(4).seams(), url_);
    while (!survey->has_heard_all()) world().wait(survey->when_changed());
    return survey->findings();
  }
  bool a_new_client_writes() {
    SimClient client(machine(4), url_, seconds(10));
    client.submit("new");
    world().run_for(seconds(11));
    return client.results.size() == 1 && client.results.front().has_value();
  }

  bool listens_ = true;
  std::string only_reads_;                                   // a host
  std::map<std::string, std::set<std::string>> no_writers_;  // by node
  SimCluster cluster_{1, 3, 4};
  SimStores stores_{world()};
  JournalUrl url_;
  std::map<unsigned, std::unique_ptr<SimServer>> replicas_;
};

TEST_F(HealthTest, R92_tries_disturb_no_leader_and_fill_no_log) {
  start_on_nodes(2);
  const auto reign = replica(1).replica().core().reign();
  const std::size_t lines = world().log_lines().size();
  world().run_for(seconds(10));
  EXPECT_EQ(world().log_lines().size(), lines) << world().log_lines().back();
  EXPECT_EQ(replica(1).replica().core().reign(), reign);
  EXPECT_THAT(status(), HasSubstr("; rm2 can take over\n"));
  expect_safe({"rm1", "n1"});
  EXPECT_THAT(doctor(), AllOf(HasSubstr("ok standby rm2"), HasSubstr("ok client rm1"),
                              HasSubstr("ok certificate replica rm2"), Not(HasSubstr("problem "))));
}

TEST_F(HealthTest, R92_a_standby_that_only_one_node_has_as_a_writer_is_unfit) {
  refuse("rm2", {"n1", "n2"});
  start_on_nodes(2);
  EXPECT_THAT(status(), AllOf(HasSubstr("nobody can take over"), HasSubstr(" unfit "),
                              HasSubstr("n1:8485: the certificate's name is not allowed")));
  expect_unsafe({"rm1"}, "rm2: no majority of the voters takes its next connection");
  EXPECT_THAT(doctor(), HasSubstr("problem replica rm2"));
  EXPECT_THAT(replica(2).replica().status().failure, HasSubstr("not allowed to write"));
  EXPECT_THAT(world().log_lines(), Contains(HasSubstr("rm2 is ineligible to lead")));
  EXPECT_THAT(report_active(world().wait(cluster_.node(3).status()), "").lines,
              Contains(HasSubstr("nobody can take over")));
}

TEST_F(HealthTest, R92_a_standby_that_no_node_has_as_a_writer_warns) {
  refuse("rm2", {"n1", "n2", "n3"});
  start_on_nodes(2);
  EXPECT_THAT(world().log_lines(), Contains(HasSubstr("rm2 is ineligible to lead")));
}

TEST_F(HealthTest, R92_old_connections_prove_nothing) {
  start_on_nodes(2);
  refuse("rm2", {"n2", "n3"});
  world().run_for(seconds(3));
  EXPECT_THAT(status(), HasSubstr("nobody can take over"));
  no_writers_.clear();
  world().run_for(seconds(3));
  EXPECT_THAT(status(), HasSubstr("rm2 can take over"));
  EXPECT_EQ(replica(2).replica().status().failure, "");
}

// Nobody asks, so only the node can have caused the new try.
TEST_F(HealthTest, R92_a_replica_tries_again_when_its_right_or_a_certificate_changes) {
  start_on_nodes(2);
  refuse("rm2", {"n2", "n3"});
  world().run_for(seconds(3));
  EXPECT_THAT(replica(2).replica().status().failure, HasSubstr("not allowed to write"));
  no_writers_.clear();
  world().run_for(seconds(5));
  EXPECT_EQ(replica(2).replica().status().failure, "");
  network().end_certificate("n1");
  network().end_certificate("n2");
  world().run_for(seconds(3));
  EXPECT_THAT(replica(2).replica().status().failure, HasSubstr("no majority of the voters"));
}

TEST_F(HealthTest, R92_a_node_with_a_full_disk_takes_no_writer) {
  start_on_nodes(2);
  refuse("rm2", {"n1"});
  cluster_.machine(2).disk().set_capacity(1);
  for (int i = 0; i < 40; ++i) {
    replica(1).submit(std::string(10'000, 'x'));
    world().run_for(milliseconds(100));
  }
  world().run_for(seconds(2));
  EXPECT_THAT(status(), AllOf(HasSubstr("nobody can take over"), HasSubstr("its disk is full")));
}

TEST_F(HealthTest, R92_a_standby_that_is_cut_off_from_a_majority_is_unfit) {
  start_on_nodes(2);
  network().cut("rm2", "n1");
  network().cut("rm2", "n2");
  world().run_for(seconds(1));
  EXPECT_THAT(status(), AllOf(HasSubstr("nobody can take over"), HasSubstr(" unfit ")));
}

TEST_F(HealthTest, R92_nodes_that_are_down_for_all_make_no_replica_unfit) {
  start_on_nodes(3);
  replicas_.erase(1);
  cluster_.kill(1);
  cluster_.kill(2);
  world().run_for(seconds(5));
  EXPECT_THAT(status(), AllOf(HasSubstr(" standby "), Not(HasSubstr(" unfit "))));
}

TEST_F(HealthTest, R92_a_login_that_may_only_read_makes_a_standby_unfit) {
  SimStore& store = use_store();
  start(1);
  start(2);
  expect_safe({"rm1"});
  store.before = [this](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    const bool reads = call.verb == SimStoreCall::kGet || call.verb == SimStoreCall::kList;
    if (reads || call.sender != &machine(2).clock()) return Result<void>();
    return Result<void>(fail(ErrorCode::kPermission, "this login may only read"));
  };
  expect_unsafe({"rm1"}, "no other replica is ready");
  EXPECT_THAT(replica(2).replica().status().failure, HasSubstr("may only read"));
  EXPECT_THAT(world().log_lines(), Contains(HasSubstr("rm2 is ineligible to lead")));
}

TEST_F(HealthTest, R92_a_standby_whose_certificate_has_expired_is_elected_last) {
  use_store();
  start(1);
  start(2, 9);
  start(3);
  network().end_certificate("rm2");
  world().run_for(seconds(1));
  replicas_.erase(1);
  while (!replica(2).leads() && !replica(3).leads()) world().run_for(milliseconds(1));
  EXPECT_TRUE(replica(3).leads());
}

TEST_F(HealthTest, R92_a_standby_whose_certificate_has_expired_leaves_the_others_time) {
  use_store();
  start(1);
  start(2, 9);
  start(3, 0, false);
  network().end_certificate("rm2");
  world().run_for(seconds(1));
  replicas_.erase(1);
  const Election& election = *replica(2).replica().election();
  while (!election.sees_nobody_write() && !replica(2).leads()) world().run_for(milliseconds(1));
  world().run_for(milliseconds(240));
  EXPECT_FALSE(replica(2).leads() || replica(3).leads());
  world().run_for(seconds(2));
  EXPECT_TRUE(replica(3).leads()) << "rm2 has won, and has handed over (R94)";
}

TEST_F(HealthTest, R93_a_try_from_before_the_command_does_not_count) {
  start_on_nodes(2);
  refuse("rm2", {"n1", "n2", "n3"});
  expect_unsafe({"rm1"}, "rm2: ");
}

// A standby that has told of a try at its one node, before the command began.
struct ProofOfAStandby : ::testing::Test {
  ProofOfAStandby() {
    const Member member{Uuid{1, 1}, "n1:8485", MemberRole::kVoter};
    nodes.configuration.members = {member};
    nodes.sound = {member.disk};
    first.configuration = nodes.configuration;
    wire::ReplicaInfo& info = first.replicas.emplace_back().info;
    info.role = wire::ReplicaRole::kStandby;
    info.told_us = 100;
    info.readiness = {wire::Readiness::AsWriter::kTaken, {{member.disk, 90}}};
  }

  Redundancy nodes;
  ReplicaFindings first;
};

TEST_F(ProofOfAStandby, R93_needs_a_try_that_began_after_the_command) {
  StandbyProof proof(first);
  FoundReplica standby = first.replicas.front();
  standby.info.told_us = 200;
  EXPECT_EQ(proof.judge(first, standby, nodes).end, StandbyProof::End::kAwaited);
  standby.info.readiness.voters.front().tried_us = 150;
  EXPECT_EQ(proof.judge(first, standby, nodes).end, StandbyProof::End::kProved);
}

TEST_F(ProofOfAStandby, R93_takes_a_replica_for_alive_only_when_it_has_spoken_since) {
  StandbyProof proof(first);
  wire::ReplicaInfo replica = first.replicas.front().info;
  EXPECT_FALSE(proof.lives(replica));
  ++replica.told_us;
  EXPECT_TRUE(proof.lives(replica));
}

TEST_F(HealthTest, R93_only_the_nodes_that_stay_count) {
  start_on_nodes(2);
  refuse("rm2", {"n3"});
  expect_safe({"rm1"});
  expect_safe({"rm1", "n3"});
  expect_unsafe({"rm1", "n1"}, "1 of 3 voters would be left");
}

TEST_F(HealthTest, R93_a_leader_that_has_just_died_is_not_counted_on) {
  listens_ = false;  // or the way of a client would show it
  start_on_nodes(2);
  machine(1).suspend();
  world().run_for(milliseconds(10));
  const Printed said = safe_to_stop({"rm2"});
  EXPECT_EQ(said.exit_status, kExitFailed) << said.out;
  machine(1).resume();
}

TEST_F(HealthTest, R93_a_journal_whose_replicas_have_all_died_is_not_said_to_go_on) {
  start_on_nodes(2);
  machine(1).suspend();
  machine(2).suspend();
  world().run_for(milliseconds(10));
  // The nodes forget both while the command waits.
  const Printed said =
      run([&](Viewer& console) { return ha_safe_to_stop(console, url_, {"rm2"}, seconds(10)); });
  EXPECT_EQ(said.exit_status, kExitFailed) << said.out;
  EXPECT_THAT(said.problems, HasSubstr("nobody leads"));
  expect_unsafe({"n1"}, "not probed: a write: all replicas have left");
  machine(1).resume();
  machine(2).resume();
}

TEST_F(HealthTest, R93_any_standby_that_could_be_elected_must_answer_clients) {
  start_on_nodes(3);
  network().cut("rm3:7000");
  expect_unsafe({"rm1"}, "rm3 could be elected, and no client reaches it");
  expect_safe({"rm1", "rm3"});
  expect_safe({"rm2"});
  EXPECT_THAT(doctor(), AllOf(HasSubstr("problem client rm3"), HasSubstr("ok client rm2")));
}

// The log of n2 still has room in its segment, so n2 takes the tries of rm2.
TEST_F(HealthTest, R93_any_standby_that_could_be_elected_must_have_enough_ready_nodes) {
  refuse("rm2", {"n1"});
  start_on_nodes(3);
  expect_safe({"rm1"});
  cluster_.machine(2).disk().set_capacity(1);
  world().run_for(seconds(2));
  expect_unsafe({"rm1"}, "rm2 could be elected with the vote of a node that is not ready");
  expect_safe({"rm1", "rm2"});
}

TEST_F(HealthTest, R93_a_machine_that_reaches_no_replica_calls_no_stop_safe) {
  start_on_nodes(2);
  network().cut("rm4", "rm1");
  network().cut("rm4", "rm2");
  expect_unsafe({"rm1"}, "not probed: the way of a client to rm2");
}

TEST_F(HealthTest, R93_an_address_that_leads_to_another_replica_is_no_way) {
  start_on_nodes(2);
  ReplicaFindings found = findings();
  found.replicas.back().info.address = "rm1:7000";
  const auto ways = world().wait(try_client_ways(machine(4).seams(), found.replicas));
  ASSERT_EQ(ways.size(), 2U);
  EXPECT_EQ(ways.front().end, ClientWay::End::kOpen);
  EXPECT_EQ(ways.back().end, ClientWay::End::kClosed);
}

TEST_F(HealthTest, R93_a_doctor_without_the_right_to_submit_finds_no_problem) {
  use_nodes();
  network().show_names_to("rm1:7000");
  SimServer& server = *(replicas_[1] = std::make_unique<SimServer>(machine(1), url_));
  server.options.tls = {"node.pem", "node.key", "authorities.pem"};
  server.roles.writers = {"rm2"};
  ASSERT_TRUE(world().wait(server.start()));
  world().run_for(seconds(3));
  EXPECT_THAT(doctor(), AllOf(HasSubstr("ok client rm1: rm1:7000 takes a connection"),
                              Not(HasSubstr("problem "))));
}

// --- Disks. No transaction is submitted. ---

class BadDisk : public HealthTest, public ::testing::WithParamInterface<const char*> {
 protected:
  void harm(SimDisk& disk, bool is_bad) const {
    const std::string how = GetParam();
    if (how == "hangs") disk.set_latency({.sync = seconds(is_bad ? 40 : 0)});
    if (how == "full") disk.set_capacity(is_bad ? std::optional<std::uint64_t>(1) : std::nullopt);
    if (how == "read_only") disk.set_read_only(is_bad);
    disk.clear_faults();
    if (how == "fails" && is_bad) disk.inject({.op = SimOp::kWrite, .times = SimFault::kForever});
  }
};
INSTANTIATE_TEST_SUITE_P(Faults, BadDisk, ::testing::Values("hangs", "full", "read_only", "fails"),
                         [](const auto& one) { return std::string(one.param); });

TEST_P(BadDisk, R99_every_tool_sees_it_at_its_first_look_and_is_content_afterwards) {
  start_on_nodes(2);
  harm(cluster_.machine(3).disk(), true);
  const ReplicaFindings found = findings_of_all();
  EXPECT_THAT(found.why_not_counted(found.configuration.members.at(2)), HasSubstr("is not ready"));
  EXPECT_TRUE(found.redundancy().why_no_voter_may_fail());
  EXPECT_FALSE(reasons_not_ready(world().wait(cluster_.node(3).status())).empty());
  expect_unsafe({"n2"}, "n3:8485 is not ready");
  expect_safe({"n3"});
  EXPECT_THAT(doctor(), AllOf(HasSubstr("problem node n3:8485"), HasSubstr("2 nodes stored")));
  harm(cluster_.machine(3).disk(), false);
  world().run_for(seconds(130));
  expect_safe({"n2"});
  EXPECT_THAT(doctor(), AllOf(HasSubstr("3 nodes stored"), Not(HasSubstr("problem "))));
}

// Only the log's file hangs, so the node's own probe finds nothing.
TEST_F(HealthTest, R93_a_node_counts_only_when_it_has_stored_the_test_record) {
  start_on_nodes(2);
  cluster_.machine(3).disk().inject(
      {.path_part = "edits_", .times = SimFault::kForever, .error = 0, .delay = seconds(40)});
  expect_unsafe({"n2"}, "n3:8485 is ");
}

TEST_F(HealthTest, R93_the_test_record_changes_no_pause) {
  start_on_nodes(2);
  kj::Own<ReplicaSurvey> survey = survey_replicas(machine(4).seams(), url_);
  ASSERT_TRUE(world().wait(survey->pause(600)));
  const Configuration before = findings().configuration;
  expect_safe({"n2"});
  const Configuration after = findings().configuration;
  EXPECT_GT(after.txid, before.txid);
  EXPECT_EQ(after.pause_seconds, 600U);
  EXPECT_EQ(after.paused_at, before.paused_at);
}

TEST_F(HealthTest, R93_an_operator_who_may_only_read_hears_that_no_write_was_tried) {
  only_reads_ = "rm4";
  start_on_nodes(2);
  expect_unsafe({"n2"}, "not probed: a write");
  EXPECT_THAT(doctor(), HasSubstr("unknown write rm: not probed"));
  EXPECT_FALSE(world().log_contains("a peer was refused"));
}

TEST_F(HealthTest, a_leader_that_is_cut_off_with_its_node_is_not_active_there) {
  start_on_nodes(2);
  const auto is_active = [this] {
    return report_active(world().wait(cluster_.node(1).status()), "rm1").good;
  };
  EXPECT_TRUE(is_active());
  for (const char* inside : {"rm1", "n1"})
    for (const char* outside : {"rm2", "n2", "n3"}) network().cut(inside, outside);
  world().run_for(seconds(5));
  EXPECT_FALSE(is_active());
  EXPECT_THAT(replica(1).replica().status().failure, HasSubstr("no majority of the voters"));
}

TEST_F(HealthTest, R94_a_leader_whose_certificate_has_expired_hands_over_once) {
  start_on_nodes(2);
  network().end_certificate("rm1");
  EXPECT_TRUE(a_new_client_writes());
  ASSERT_TRUE(replica(2).leads());
  EXPECT_THAT(doctor(), AllOf(HasSubstr("problem certificate replica rm1: it expired"),
                              HasSubstr("problem client rm1")));
  const auto reign = replica(2).replica().core().reign();
  network().end_certificate("rm2");
  world().run_for(seconds(10));
  EXPECT_EQ(replica(2).replica().core().reign(), reign);
}

TEST_F(HealthTest, R94_it_hands_over_in_a_store_too) {
  use_store();
  start(1);
  start(2);
  network().end_certificate("rm1");
  EXPECT_TRUE(a_new_client_writes());
}

TEST_F(HealthTest, R94_it_keeps_the_lead_while_elections_are_paused) {
  start_on_nodes(2);
  kj::Own<ReplicaSurvey> survey = survey_replicas(machine(4).seams(), url_);
  ASSERT_TRUE(world().wait(survey->pause(60)));
  world().run_for(seconds(1));
  network().end_certificate("rm1");
  world().run_for(seconds(5));
  EXPECT_TRUE(replica(1).leads());
}

TEST_F(HealthTest, the_doctor_reads_the_log_and_the_images_of_a_directory) {
  url_ = parse_journal_url("file:///rm/journal").value();
  EXPECT_THAT(doctor(), AllOf(HasSubstr("warning log"), Not(HasSubstr("problem "))));
  SimServer& server = *(replicas_[4] = std::make_unique<SimServer>(machine(4), url_));
  ASSERT_TRUE(world().wait(server.start()));
  ASSERT_TRUE(world().wait(server.replica().core().lead()));
  EXPECT_THAT(doctor(), AllOf(HasSubstr("ok log"), HasSubstr("it has no image")));
  const Result<TxId> image = world().wait(server.replica().core().checkpoint());
  ASSERT_TRUE(image);
  EXPECT_THAT(doctor(), AllOf(HasSubstr(fmt::format("newest image has txid {}", image->value)),
                              Not(HasSubstr("unknown "))));
}

}  // namespace
}  // namespace varve
