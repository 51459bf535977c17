// Two clusters have a journal of the same name, and a host's name leads to the wrong one. Clients,
// readers, new replicas and commands must keep to the journal of their address (R125, U8).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "journal/admin/member_change.h"
#include "journal/admin/quorum_survey.h"
#include "journal/admin/reign_transfer.h"
#include "journal/backup/move/journal_closing.h"
#include "journal/kinds/journal_kind.h"
#include "journal/kinds/replica_survey.h"
#include "journal/kinds/tracked_journal.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_submitters.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Ours is on n1 to n3, and rm1 leads it. Theirs is on n4 to n6, and rm2 leads it. The user works on
// rm3, where the name n1 leads to n4.
class OneJournal : public ::testing::Test, public WorkWatcher {
 protected:
  OneJournal() { world().network().set_delay({100us, 300us}); }
  ~OneJournal() noexcept override {}  // NOLINT(modernize-use-equals-default): it may throw

  void SetUp() override {
    cluster_.start_all(6);
    ours_ = start_cluster(cluster_.url(), "rm1");
    theirs_ = start_cluster(quorum_url({"n4:8485", "n5:8485", "n6:8485"}, "rm"), "rm2");
    their_end_ = cluster_.copy(4).state().end();
    cluster_.kill(1);
    user().use_name_server([this](const std::string& name) {
      const auto astray = names_.find(name);
      return kj::Promise<Result<KnownAddresses::Addresses>>(
          KnownAddresses::Addresses{astray == names_.end() ? name : astray->second});
    });
    // The stranger answers first.
    for (const char* node : {"n2", "n3"})
      world().network().set_link(node, "rm3", {.delay = {30ms, 40ms}});
  }
  void TearDown() override {
    world().run_for(1s);
    EXPECT_THAT(theirs_->ledger.entries(), IsEmpty());
    EXPECT_TRUE(theirs_->leads());
    EXPECT_TRUE(cluster_.copy(4).state().end() == their_end_) << "their log has grown";
  }

  std::unique_ptr<SimServer> start_cluster(const JournalUrl& url, const std::string& host) {
    EXPECT_TRUE(world().wait(format_quorum(world().machine(host).seams(), url, {}, 5s)));
    auto server = std::make_unique<SimServer>(world().machine(host), url);
    EXPECT_TRUE(world().wait(server->start()));
    world().run_for(5s);
    EXPECT_TRUE(server->leads());
    return server;
  }
  void lose_own_nodes() {
    cluster_.kill(2);
    cluster_.kill(3);
  }
  // Each name of our hosts leads to one of theirs, and each open connection breaks.
  void lead_all_names_astray() {
    lose_own_nodes();
    ours_ = nullptr;
    names_ = {{"n1", "n4"}, {"n2", "n5"}, {"n3", "n6"}, {"rm1", "rm2"}};
    world().run_for(1min);
  }
  Result<Committed> submit(SimClient& client, const std::string& transaction) {
    client.submit(transaction);
    world().run_for(15s);
    return client.results.back();
  }
  void step(const std::string& /*text*/) override {}
  void reached(TxId /*txid*/, TxId /*end*/) override {}
  SimWorld& world() { return cluster_.world(); }
  SimMachine& user() { return world().machine("rm3"); }
  Uuid our_namespace() { return cluster_.copy(2).namespace_id(); }

  std::map<std::string, std::string> names_{{"n1", "n4"}};
  SimCluster cluster_{1, 6, 3};
  const JournalUrl url_ = cluster_.url();
  std::unique_ptr<SimServer> ours_;
  std::unique_ptr<SimServer> theirs_;
  LogPosition their_end_;
};

TEST_F(OneJournal, U8_each_new_client_writes_to_the_journal_of_the_majority) {
  for (const char* transaction : {"a", "b", "c", "d", "e", "f"}) {
    SimClient client(user(), url_, 10s);
    EXPECT_TRUE(submit(client, transaction));
  }
  EXPECT_THAT(ours_->ledger.entries(), ElementsAre("a", "b", "c", "d", "e", "f"));
}

TEST_F(OneJournal, U8_a_new_client_refuses_the_stranger_while_its_own_nodes_are_down) {
  lose_own_nodes();
  SimClient client(user(), url_, 10s);
  const Result<Committed> done = submit(client, "a");
  ASSERT_FALSE(done);
  EXPECT_THAT(done.error().text(), HasSubstr("n1:8485 has namespace"));
}

TEST_F(OneJournal, U8_a_client_keeps_its_journal_when_all_names_lead_to_another) {
  SimClient client(user(), url_, 10s);
  ASSERT_TRUE(submit(client, "a"));
  lead_all_names_astray();
  for (const char* transaction : {"b", "c"}) EXPECT_FALSE(submit(client, transaction));
  EXPECT_THAT(client.results.back().error().text(), HasSubstr("its journal is of namespace"));
}

TEST_F(OneJournal, U8_the_nodes_decide_before_a_replica_that_the_user_has_named) {
  SimClient client(user(), url_, 10s);
  client.lines().add("rm2:7000");
  EXPECT_TRUE(submit(client, "a"));
  EXPECT_THAT(ours_->ledger.entries(), ElementsAre("a"));
}

TEST_F(OneJournal, U8_a_client_that_reaches_no_node_uses_the_replica_that_it_was_given) {
  SimClient client(user(), quorum_url({"n2:1"}, "rm"), 10s);
  client.lines().add("rm1:7000");
  EXPECT_TRUE(submit(client, "a"));
}

TEST_F(OneJournal, U8_named_replicas_of_two_journals_get_nothing) {
  world().network().set_link("rm1", "rm3", {.delay = {30ms, 40ms}});
  SimClient client(user(), std::nullopt, 10s);
  for (const char* replica : {"rm2:7000", "rm1:7000"}) client.lines().add(replica);
  const Result<Committed> done = submit(client, "a");
  ASSERT_FALSE(done);
  EXPECT_THAT(done.error().text(), HasSubstr("no majority of the address shows one journal"));
}

TEST_F(OneJournal, U8_a_silent_named_replica_delays_a_new_client_only_shortly) {
  world().network().block("rm3", "rm2");
  SimClient client(user(), std::nullopt, 2s);
  for (const char* replica : {"rm2:7000", "rm1:7000"}) client.lines().add(replica);
  EXPECT_TRUE(submit(client, "a"));
}

TEST_F(OneJournal, R125_a_survey_shows_the_stranger_as_a_problem) {
  const QuorumFindings found = world().wait(survey_quorum(user().seams(), url_, 5s));
  EXPECT_EQ(found.namespace_id, our_namespace());
  ASSERT_EQ(found.nodes.size(), 3U) << "their other nodes are not asked";
  EXPECT_THAT(found.nodes[0].problem, HasSubstr("its journal is of namespace"));
}

TEST_F(OneJournal, R125_a_watch_of_the_replicas_keeps_its_journal) {
  kj::Own<ReplicaSurvey> survey = survey_replicas(user().seams(), url_);
  ASSERT_TRUE(world().wait(survey->pause(60)));
  const ReplicaFindings before = survey->findings();
  EXPECT_EQ(before.leader()->info.name, "rm1");
  lead_all_names_astray();
  EXPECT_EQ(survey->findings().leader(), nullptr);
  EXPECT_FALSE(world().wait(survey->pause(60)));
}

TEST_F(OneJournal, R125_an_order_is_refused_by_a_node_of_another_journal) {
  const Result<void> paused =
      world().wait(pause_elections(user().seams(), {"rm", our_namespace(), 0}, "n1:8485", 60));
  ASSERT_FALSE(paused);
  EXPECT_EQ(paused.error().code(), ErrorCode::kForeign);
}

TEST_F(OneJournal, R125_a_close_ends_the_journal_of_the_majority) {
  const auto ending = world().wait(close_journal(user().seams(), url_, {}, *this));
  ASSERT_TRUE(ending) << ending.error().text();
  EXPECT_EQ(ending->namespace_id, our_namespace());
}

TEST_F(OneJournal, R125_no_command_acts_on_the_stranger_while_the_own_nodes_are_down) {
  lose_own_nodes();
  const Seams seams = user().seams();
  EXPECT_FALSE(world().wait(close_journal(seams, url_, {}, *this)));
  EXPECT_FALSE(world().wait(kind_of(url_).fence(seams, url_, "fence", "rm3")));
  EXPECT_FALSE(world().wait(kind_of(url_).describe(seams, url_, *this)));
  EXPECT_FALSE(world().wait(kind_of(url_).find_log(seams, url_)));
  EXPECT_FALSE(world().wait(kind_of(url_).follow(seams, url_, {})));
  kj::Own<ReplicaSurvey> survey = survey_replicas(seams, url_);
  EXPECT_FALSE(world().wait(survey->pause(60)));
  MemberChange change(seams, url_, {}, *this);
  EXPECT_FALSE(world().wait(change.remove("n5:8485", true)));
}

TEST_F(OneJournal, R125_a_new_replica_joins_the_journal_of_the_majority) {
  SimServer standby(user(), url_);
  ASSERT_TRUE(world().wait(standby.start()));
  EXPECT_EQ(standby.replica().core().namespace_id(), our_namespace());
}

TEST_F(OneJournal, R125_a_new_replica_does_not_join_the_stranger) {
  lose_own_nodes();
  SimServer standby(user(), url_);
  EXPECT_FALSE(world().wait(standby.start()));
}

TEST_F(OneJournal, R125_an_idle_program_tracks_the_members_of_its_own_journal) {
  TrackedJournal tracked(user().seams(), url_);
  tracked.track();
  world().run_for(10s);
  EXPECT_EQ(tracked.url().namespace_id, our_namespace());
  EXPECT_THAT(tracked.url().hosts, ElementsAre("n1:8485", "n2:8485", "n3:8485"));
}

}  // namespace
}  // namespace varve
