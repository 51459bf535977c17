// Which nodes a replica stays connected to while the members change.
#include "journal/quorum/election/election_links.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "journal/admin/member_change.h"
#include "tests/journal/noting_watcher.h"
#include "tests/journal/sim_cluster.h"

namespace varve {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;

struct Bystander final : ElectionCallbacks {
  wire::ReplicaInfo self() const override {
    return {.id = {7, 7}, .name = "bystander", .version = release};
  }
  Task<wire::Answer> transfer(std::string /*to*/) override { return obey({}); }
  Task<wire::Answer> obey(wire::ReplicaOrder /*order*/) override { co_return wire::Done(); }

  std::string release = "0.9.0";
};

TEST(ElectionLinks, R46_the_nodes_refuse_a_replica_that_is_too_old) {
  SimCluster cluster;
  cluster.start_all();
  cluster.format();
  const auto is_listed = [&cluster](const char* release) {
    Bystander voice;
    voice.release = release;
    const ElectionLinks links(cluster.client(), cluster.copy(1).identity(), {"n1:8485"}, voice);
    cluster.world().run_for(1s);
    return !links.replicas().empty();
  };
  EXPECT_FALSE(is_listed("0.8.0"));
  EXPECT_TRUE(is_listed("0.9.0"));
  EXPECT_TRUE(is_listed("0.10.0"));
}

TEST(ElectionLinks, R46_a_command_refuses_a_node_that_is_too_old) {
  SimCluster cluster;
  cluster.adapt_nodes = [](NodeOptions& options) { options.version = "0.8.0"; };
  cluster.start_all();
  const auto made = cluster.world().wait(format_quorum(cluster.client(), cluster.url(), {}, 1s));
  ASSERT_FALSE(made);
  EXPECT_THAT(made.error().text(), ::testing::HasSubstr("before 0.9.0: upgrade to 0.9.0 first"));
}

TEST(ElectionLinks, R78_a_learner_with_an_old_log_leads_no_replica_away_from_the_members) {
  SimCluster cluster;
  SimWorld& world = cluster.world();
  cluster.start_all();
  cluster.format(1);
  SimWriter writer(cluster);
  ASSERT_TRUE(writer.open() && writer.reign());
  NotingWatcher watcher;
  MemberChange change(cluster.client(2), cluster.url(2), {}, watcher);
  ASSERT_TRUE(world.wait(change.add("n2:8485")));
  ASSERT_TRUE(world.wait(change.remove("n1:8485", false)));
  cluster.kill(1);
  world.network().cut("n3", "rm1");
  world.network().cut("n3", "n2");
  ASSERT_FALSE(world.wait(change.add("n3:8485")));  // it stays a learner without frames

  Bystander voice;
  ElectionLinks links(cluster.client(2), cluster.copy(2).identity(), {"n2:8485"}, voice, nullptr);
  world.run_for(1s);
  ASSERT_THAT(links.nodes(), ElementsAre("n2:8485", "n3:8485"));
  cluster.kill(2);
  world.run_for(1s);
  cluster.start(2);
  world.run_for(10s);
  EXPECT_THAT(links.nodes(), ElementsAre("n2:8485", "n3:8485"));
}

}  // namespace
}  // namespace varve
