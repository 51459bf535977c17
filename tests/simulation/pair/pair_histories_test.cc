// Two machines and an arbiter: what users see, and the ten histories of docs/internals/protocol.md.
#include <gmock/gmock.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "editlog/format/log_level.h"
#include "journal/quorum/election/arbiter.h"
#include "journal/quorum/election/election_links.h"
#include "tests/simulation/pair/pair_of_hosts.h"
#include "tests/support/test_paths.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;

class TwoMachines : public ::testing::Test, protected PairOfHosts {
 protected:
  ~TwoMachines() noexcept override {}

  bool is_alone(unsigned node) {
    return voting_disks(configuration_at(node)) == std::vector{disk_of(node)};
  }
  // The first host writes what the second one lacks.
  void let_the_first_go_on_alone() {
    kill_host(2);
    ASSERT_TRUE(until([this] { return is_alone(1); }));
    work(milliseconds(200));
  }
  void expect_nobody_to_lead_for(Time time) {
    const std::size_t before = reigns();
    rest(time);
    EXPECT_EQ(reigns(), before);
    EXPECT_EQ(leader(), 0u);
  }
  // A writer makes the ballot right before it frames the promotion.
  void before_the_promotion(std::function<void()> act) {
    on_call = [act = std::move(act), done = false](const SimStoreCall& call) mutable {
      const bool is_token = call.verb == SimStoreCall::kCreate && call.name.size() > 100;
      if (is_token && !std::exchange(done, true)) act();
      return kj::Promise<Result<void>>(ok());
    };
  }
  void rot_the_tail_of(unsigned node) {
    cluster.rot(node, last_written);
    start_node(node);
    ASSERT_FALSE(cluster.copy(node).state().tail_certain);
  }
  // As `varve recover --new-lineage` leaves it.
  void override_at_the_second(const JournalIdentity& old) {
    wipe_node(2);
    start_node(2);
    JournalUrl url = cluster.url(0);
    url.hosts = {SimCluster::address_of(2)};
    const FormatPlan plan{.namespace_id = old.namespace_id, .lineage = old.lineage + 1};
    ASSERT_TRUE(world().wait(format_quorum(cluster.client(kSpare), url, plan, seconds(5))));
  }
};

// --- What users see ---

TEST_F(TwoMachines, either_machine_may_be_killed_and_comes_back_by_itself) {
  start();
  for (const unsigned host : {1u, 1u, 2u, 2u}) {
    kill_host(host);
    EXPECT_LE(until_written(), milliseconds(40)) << host;
    ASSERT_TRUE(until([&] { return is_alone(3 - host); }));
    work(milliseconds(100));
    const Status::Copies copies = status_of(3 - host).copies;
    EXPECT_EQ(copies.voters, 1u);
    EXPECT_EQ(copies.alone_since, configuration_at(3 - host).txid);
    EXPECT_GT(copies.alone_since_time.time_since_epoch().count(), 0);
    EXPECT_FALSE(copies.arbiter_ready);
    start_host(host);
    await_ready();
    EXPECT_EQ(status_of(host).copies.alone_since, TxId{0});
    work(milliseconds(1200));
  }
  check_states();
}

TEST_F(TwoMachines, after_a_silent_death_writes_are_back_within_the_lease_and_200_ms) {
  start();
  for (const unsigned host : {2u, 1u}) {
    power_off(host);
    EXPECT_LE(until_written(), milliseconds(2200)) << host;
    start_host(host);
    await_ready();
  }
  check_states();
}

TEST_F(TwoMachines, no_commit_waits_for_an_arbiter_that_hangs_or_is_wiped) {
  start();
  const Uuid ballot = configuration_at(1).ballot;
  on_call = [this](const SimStoreCall&) {
    return world().clock().after(seconds(15)).then([] { return ok(); });
  };
  EXPECT_LE(work(seconds(13)), milliseconds(30));
  EXPECT_FALSE(status_of(1).copies.arbiter_ready);
  EXPECT_THAT(status_of(2).copies.arbiter_problem, HasSubstr("no answer within 2 s"));
  on_call = nullptr;
  arbiter().objects.clear();
  EXPECT_LE(work(seconds(14)), milliseconds(30));
  EXPECT_TRUE(is_ready());
  EXPECT_NE(configuration_at(1).ballot, ballot);
  EXPECT_EQ(reigns(), 1u);
}

TEST_F(TwoMachines, R53_a_leader_that_sends_and_does_not_receive_does_not_stop_the_other) {
  start();
  each_way_from(2, [this](const auto& from, const auto& to) { network().block(from, to); });
  arbiter().after = [this](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    if (call.sender == &process_of(1).clock()) return kj::NEVER_DONE;
    return ok();
  };
  EXPECT_LE(until_written(), seconds(6));
  EXPECT_EQ(leader(), 2u);
}

TEST_F(TwoMachines, each_reason_why_the_arbiter_cannot_be_used_is_logged_once) {
  start();
  const auto lines_with = [this](const std::string& reason) {
    return std::ranges::count_if(world().log_lines(), [&](const std::string& line) {
      return line.find("cannot be used") != std::string::npos && line.ends_with(reason);
    });
  };
  for (const char* reason : {"no route", "the key has expired"}) {
    on_call = [reason](const SimStoreCall&) { return Result<void>(fail(ErrorCode::kIo, reason)); };
    rest(seconds(13));
    EXPECT_EQ(lines_with(reason), 2) << reason;  // one of each replica
  }
}

TEST_F(TwoMachines, R55_without_a_verdict_one_voter_commits_nothing_and_gives_no_hold) {
  start();
  arbiter().faults.away = true;
  kill_host(2);
  rest(milliseconds(20));
  const std::uint64_t before = written;
  for (const Time end = now() + seconds(2); now() < end; rest(milliseconds(50))) {
    const bool holds = replica(1).hold->holds(process_of(1).clock().since_boot());
    EXPECT_TRUE(!holds || now() < end - milliseconds(1700));
  }
  EXPECT_EQ(written, before);
  arbiter().faults.away = false;
  EXPECT_LE(until_written(), milliseconds(200));
}

TEST_F(TwoMachines, R55_an_idle_writer_does_not_hold_by_one_voter) {
  start();
  pause_of_client = seconds(60);
  rest(milliseconds(50));
  set_arbiter_away(1, true);
  separate();
  rest(milliseconds(400));
  EXPECT_FALSE(replica(1).hold->holds(process_of(1).clock().since_boot()));
}

TEST_F(TwoMachines, R56_the_winner_must_still_promise) {
  start();
  const JournalIdentity journal = cluster.copy(2).identity();
  kill_replica(2);
  kill_host(1);
  Arbiter own(cluster.client(2), journal, parse_arbiter_address(kArbiter).value());
  Candidate candidate{journal, cluster.url(2).hosts};
  candidate.arbiter = &own;
  const Result<WonReign> reign = world().wait(win_reign(cluster.client(2), candidate, {}));
  ASSERT_TRUE(reign) << reign.error().text();
  EXPECT_EQ(cluster.copy(2).fence(), reign->epoch);
}

TEST_F(TwoMachines, R57_nobody_asks_for_a_copy_with_an_unknown_tail) {
  start();
  until_written();
  const Uuid ballot = configuration_at(1).ballot;
  for (const unsigned host : {1u, 2u}) kill_host(host);
  rot_the_tail_of(2);
  start_host(2);
  expect_nobody_to_lead_for(seconds(5));
  EXPECT_FALSE(verdict_on(ballot));
  start_node(1);
  EXPECT_LT(until_written(), seconds(10));
  check_states();
}

TEST_F(TwoMachines, R58_a_voter_whose_disk_hangs_is_left_behind) {
  start();
  cluster.machine(2).disk().set_latency({.sync = seconds(20)});
  EXPECT_LE(work(seconds(2)), milliseconds(1200));
  EXPECT_TRUE(is_alone(1));
  EXPECT_EQ(reigns(), 1u);
}

TEST_F(TwoMachines, R58_a_candidate_that_loses_has_asked_for_no_promise) {
  start();
  let_the_first_go_on_alone();
  kill_host(1);
  start_host(2);
  const Epoch promised = cluster.copy(2).fence();
  const Result<Epoch> reign = replica(2).lead();
  ASSERT_FALSE(reign);
  EXPECT_THAT(reign.error().text(), HasSubstr("n1:8485 continued alone"));
  EXPECT_EQ(cluster.copy(2).fence(), promised);
}

TEST_F(TwoMachines, R60_a_partner_that_relapses_waits_longer_each_time) {
  start();
  std::vector<Time> waits;
  for (int round = 0; round < 4; ++round) {
    kill_node(2);
    ASSERT_TRUE(until([this] { return is_alone(1); }));
    const Time began = now();
    start_node(2);
    await_ready();
    waits.push_back(now() - began);
  }
  EXPECT_LT(waits[0], seconds(1));
  EXPECT_GE(waits[2], milliseconds(1900));
  EXPECT_GE(waits[3], milliseconds(3900));
}

TEST_F(TwoMachines, R60_a_partner_returns_without_the_arbiter_and_a_ballot_follows) {
  start();
  let_the_first_go_on_alone();
  arbiter().faults.away = true;
  start_host(2);
  ASSERT_TRUE(until([this] { return is_pair(configuration_at(1)); }));
  EXPECT_FALSE(has_ballot(configuration_at(1)));
  work(milliseconds(100));
  kill_host(2);
  EXPECT_EQ(until_written(seconds(3)), seconds(3));
  arbiter().faults.away = false;
  EXPECT_LT(until_written(), seconds(2));
}

TEST_F(TwoMachines, R61_two_become_three_and_two_again) {
  start();
  start_node(kSpare);
  ASSERT_TRUE(world().wait(add(kSpare)));
  work(milliseconds(200));
  EXPECT_EQ(voting_disks(configuration_at(1)).size(), 3u);
  EXPECT_TRUE(configuration_at(1).ballot.is_nil());
  EXPECT_THAT(arbiter().objects, ::testing::IsEmpty());
  ASSERT_TRUE(world().wait(remove(kSpare)));
  await_ready();
  EXPECT_EQ(reigns(), 1u);
  kill_host(1);
  EXPECT_LE(until_written(), milliseconds(40));
  check_states();
}

TEST_F(TwoMachines, R63_the_stale_copy_gives_no_latest_view) {
  start();
  separate();
  work(seconds(2));
  const Result<TxId> view = world().wait(replica(2).core().latest(seconds(2)));
  ASSERT_FALSE(view);
  EXPECT_EQ(view.error().code(), ErrorCode::kBusy);
}

TEST_F(TwoMachines, R63_a_latest_view_comes_with_the_record_of_the_winner) {
  start();
  power_off(2);
  EXPECT_TRUE(world().wait(replica(1).core().latest(milliseconds(2200))));
}

TEST_F(TwoMachines, R64_spent_ballots_are_removed) {
  start();
  let_the_first_go_on_alone();
  start_host(2);
  await_ready();
  rest(milliseconds(100));
  EXPECT_EQ(arbiter().objects.size(), 2u);
}

TEST_F(TwoMachines, R64_a_writer_without_an_arbiter_drops_the_ballot) {
  start();
  kill_replica(2);
  replica(2).options.arbiter.clear();
  start_host(2);
  kill_replica(1);
  EXPECT_TRUE(until([this] { return configuration_at(1).ballot.is_nil(); }));
  EXPECT_LT(until_written(), milliseconds(50));
}

TEST_F(TwoMachines, without_an_arbiter_a_pair_needs_both) {
  for (const unsigned host : {1u, 2u}) replica(host).options.arbiter.clear();
  start();
  EXPECT_EQ(configuration_at(1).txid, TxId{0});
  EXPECT_EQ(status_of(2).copies.voters, 2u);
  kill_host(2);
  EXPECT_EQ(until_written(seconds(3)), seconds(3));
}

TEST_F(TwoMachines, a_replica_with_a_newer_image_than_the_stale_copy_says_for_whom_it_waits) {
  start();
  let_the_first_go_on_alone();
  ASSERT_TRUE(world().wait(replica(1).core().checkpoint()));
  kill_host(1);
  start_node(2);
  const Result<void> started = start_replica(1);
  ASSERT_FALSE(started);
  EXPECT_THAT(started.error().text(), HasSubstr("n1:8485 continued alone"));
}

// --- The ten histories. The sixth is in rules/pair_rules_test.cc. ---

TEST_F(TwoMachines, history_1_the_link_fails_and_the_writer_wins) {
  start();
  const Epoch promised = cluster.copy(2).fence();
  separate();
  EXPECT_LE(work(seconds(5)), milliseconds(1200));
  EXPECT_EQ(cluster.copy(2).fence(), promised);
  network().heal_all();
  await_ready();
  EXPECT_EQ(reigns(), 1u);
  check_states();
}

TEST_F(TwoMachines, history_1_the_link_fails_and_the_candidate_wins) {
  start();
  set_arbiter_away(1, true);
  separate();
  rest(milliseconds(10));
  EXPECT_LE(until_written(), milliseconds(2200));
  set_arbiter_away(1, false);
  EXPECT_TRUE(until([this] { return !replica(1).leads(); }, seconds(2)));
  work(seconds(1));
  network().heal_all();
  await_ready();
  EXPECT_EQ(leader(), 2u);
  check_states();
}

TEST_F(TwoMachines, history_2_the_stale_copy_waits_also_beside_an_empty_arbiter) {
  start();
  let_the_first_go_on_alone();
  kill_host(1);
  start_host(2);
  expect_nobody_to_lead_for(seconds(4));
  EXPECT_THAT(status_of(2).copies.arbiter_problem, HasSubstr("n1:8485 continued alone"));

  kill_replica(2);
  arbiter().objects.clear();
  start_host(2);
  EXPECT_FALSE(replica(2).lead());
  EXPECT_THAT(status_of(2).copies.arbiter_problem,
              HasSubstr("does not have the tie-breaker record"));
  start_node(1);
  EXPECT_LT(until_written(), seconds(3));
  check_states();
}

TEST_F(TwoMachines, history_3_a_late_request_lands_while_both_copies_work) {
  start();
  const Uuid ballot = configuration_at(1).ballot;
  bool is_asked = false;
  on_call = [&](const SimStoreCall& call) -> kj::Promise<Result<void>> {
    if (call.verb != SimStoreCall::kCreate || !call.name.ends_with("verdict")) return ok();
    is_asked = true;
    return world().clock().after(seconds(6)).then([] { return ok(); });
  };
  kill_host(1);
  ASSERT_TRUE(until([&] { return is_asked; }));
  kill_replica(2);
  on_call = nullptr;
  start_host(1);
  start_host(2);
  ASSERT_TRUE(until([&] { return verdict_on(ballot).has_value(); }));
  EXPECT_LE(work(seconds(11)), milliseconds(30));
  EXPECT_TRUE(is_ready());
  EXPECT_NE(configuration_at(1).ballot, ballot);
  check_states();
}

TEST_F(TwoMachines, history_4_the_promotion_reaches_only_the_partner) {
  start();
  let_the_first_go_on_alone();
  before_the_promotion([this] { network().block("rm1", "n1"); });
  start_host(2);
  ASSERT_TRUE(until([this] { return configuration_at(2).only == disk_of(1); }, seconds(5)));
  kill_replica(1);
  network().heal_all(SimHeal::kBreak);
  ASSERT_TRUE(is_alone(1));
  separate();
  EXPECT_FALSE(replica(2).lead());
  EXPECT_FALSE(verdict_on(configuration_at(2).ballot));
  start_host(1);
  EXPECT_LT(until_written(), seconds(3));
  network().heal_all();
  await_ready();
  check_states();
}

TEST_F(TwoMachines, history_5_the_partner_dies_before_it_stores_its_promotion) {
  start();
  let_the_first_go_on_alone();
  before_the_promotion([this] { network().block("rm1", "n2"); });
  start_node(2);
  ASSERT_TRUE(until([this] { return is_pair(configuration_at(1)); }));
  EXPECT_FALSE(is_pair(configuration_at(2)));
  kill_node(2);
  EXPECT_LE(until_written(), milliseconds(1200));
}

TEST_F(TwoMachines, history_7_an_operator_removes_the_copy_that_wins) {
  start();
  set_arbiter_away(1, true);
  separate();
  Tasks orders;
  orders.add(remove(2, true).ignoreResult());
  ASSERT_TRUE(until([this] { return leader() == 2; }));
  work(seconds(6));
  EXPECT_TRUE(has_ballot(configuration_at(1)));
  EXPECT_TRUE(is_alone(2));
}

TEST_F(TwoMachines, history_7_a_third_voter_comes_while_the_other_copy_wins) {
  start();
  start_node(kSpare);
  network().block("rm1", "n3");
  Tasks orders;
  orders.add(add(kSpare).ignoreResult());
  ASSERT_TRUE(until([this] { return configuration_at(2).members.size() == 3; }));
  work(milliseconds(100));
  set_arbiter_away(1, true);
  separate();
  network().cut("rm2", "n3");
  network().heal("rm1", "n3");
  ASSERT_TRUE(until([this] { return leader() == 2; }));
  work(seconds(3));
  EXPECT_TRUE(has_ballot(configuration_at(1)));
  EXPECT_TRUE(is_alone(2));
}

TEST_F(TwoMachines, history_8_the_loser_returns_with_a_higher_promise) {
  start();
  separate();
  ASSERT_TRUE(until([this] { return is_alone(1); }));
  const Epoch higher{cluster.copy(2).fence().value + 100'000};
  world().wait(cluster.copy(2).promise(higher, Uuid{1, 2}));
  network().heal_all();
  await_ready(seconds(10));
  EXPECT_EQ(reigns(), 2u);
  EXPECT_GT(cluster.copy(1).fence(), higher);
  check_states();
}

TEST_F(TwoMachines, history_9_the_old_survivor_boots_after_an_override) {
  start();
  let_the_first_go_on_alone();
  const JournalIdentity old = cluster.copy(1).identity();
  kill_host(1);
  override_at_the_second(old);
  start_host(1);
  expect_nobody_to_lead_for(seconds(5));
  EXPECT_TRUE(world().log_contains("an operator has let that copy continue"));
}

TEST_F(TwoMachines, history_9_the_old_survivor_leads_and_meets_the_override) {
  start();
  let_the_first_go_on_alone();
  override_at_the_second(cluster.copy(1).identity());
  ASSERT_TRUE(until([this] { return leader() == 0; }, seconds(2)));
  expect_nobody_to_lead_for(seconds(3));
}

TEST_F(TwoMachines, history_10_the_tail_of_the_winner_rots) {
  start();
  let_the_first_go_on_alone();
  kill_host(1);
  rot_the_tail_of(1);
  start_node(2);
  for (const unsigned host : {1u, 2u}) start_host(host);
  expect_nobody_to_lead_for(seconds(6));
  EXPECT_FALSE(replica(2).lead());
}

// --- The files of level 3, as they were written when that level was new ---

class GoldenPair : public TwoMachines {
 protected:
  static void each_file(const std::string& folder,
                        const std::function<void(const std::string&, Bytes)>& take) {
    const std::string path = source_path("tests/golden") + "/level3/" + folder;
    for (const auto& file : std::filesystem::directory_iterator(path)) {
      std::ifstream in(file.path(), std::ios::binary);
      const std::string bytes(std::istreambuf_iterator<char>(in), {});
      take(file.path().filename().string(), as_bytes(bytes));
    }
  }
};

TEST_F(GoldenPair, the_stale_copy_waits_and_the_survivor_brings_it_back) {
  for (const unsigned node : {1u, 2u}) {
    SimDisk& disk = cluster.machine(node).disk();
    disk.add_directory("/journal/rm");
    each_file(SimCluster::name_of(node), [&](const std::string& name, Bytes bytes) {
      disk.write_all("/journal/rm/" + name, bytes);
    });
  }
  each_file("arbiter/ballots", [this](const std::string& name, Bytes bytes) {
    arbiter().objects["ballots/" + name] = StoreBytes(bytes.begin(), bytes.end());
  });
  start_host(2);
  EXPECT_EQ(level_of(configuration_at(2)), 3u);
  EXPECT_FALSE(replica(2).lead());
  EXPECT_THAT(status_of(2).copies.arbiter_problem, HasSubstr("n1:8485 continued alone"));
  start_node(1);
  EXPECT_TRUE(is_alone(1));
  EXPECT_GT(configuration_at(1).alone_since_us, 0u);
  start_host(1);
  await_ready();
  check_states();
  ASSERT_GE(replica(2).state().size(), 3u);
  EXPECT_THAT(std::vector(replica(2).state().begin(), replica(2).state().begin() + 3),
              ::testing::ElementsAre(::testing::StartsWith("<1>"), "on two copies", "on one copy"));
}

}  // namespace
}  // namespace varve
