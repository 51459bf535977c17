// Hosts, each with a replica and a node, are stopped one after the other.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <string>

#include "tests/library/replica_hosts.h"

namespace varve {
namespace {

class ClosingHosts : private HostsWithReplicas {
 public:
  ClosingHosts() : HostsWithReplicas(3, 1) {
    start();
    for (unsigned host = 1; host <= hosts(); ++host)
      cluster_.machine(host).disk().set_latency({.sync = std::chrono::milliseconds(4)});
  }

  // As Service::stop(). A leader has a transaction under way, if `writes` says so.
  void stop_in_order(const std::array<unsigned, 3>& order, Time pause, bool writes) {
    for (const unsigned host : order) {
      if (writes && replica(host).leads()) replica(host).submit("last");
      const Time began = now();
      const Result<void> closed = replica(host).close();
      EXPECT_TRUE(closed) << closed.error().text();
      if (!writes) {
        EXPECT_LT(now() - began, std::chrono::seconds(4));
      }
      kill_replica(host);
      world().run_for(pause);
      const Result<void> stopped = world().wait(cluster_.node(host).stop());
      EXPECT_TRUE(stopped) << stopped.error().text();
      cluster_.kill(host);
      world().run_for(pause);
    }
  }
};

TEST(ClosingOrder, hosts_stop_in_any_order_without_an_error) {
  std::array<unsigned, 3> order{1, 2, 3};
  do {
    for (int pause_ms = 0; pause_ms <= 24; pause_ms += 3) {
      SCOPED_TRACE(::testing::PrintToString(order) + " after " + std::to_string(pause_ms) + " ms");
      ClosingHosts().stop_in_order(order, std::chrono::milliseconds(pause_ms), false);
    }
  } while (std::ranges::next_permutation(order).found);
}

TEST(ClosingOrder, a_leader_whose_nodes_have_gone_closes_without_an_error) {
  ClosingHosts().stop_in_order({2, 3, 1}, std::chrono::milliseconds(1), true);
}

TEST(ClosingOrder, a_leader_on_a_directory_closes_at_any_moment_of_a_purge) {
  for (const char* journal : {"file:///rm/journal", "shared:///rm/journal"}) {
    bool has_ended = false;
    for (int moment_ms = 0; !has_ended; ++moment_ms) {
      ASSERT_LT(moment_ms, 1000);
      SimWorld world(1);
      SimReplica replica(world, parse_journal_url(journal).value(), "");
      replica.options.images_kept = 1;
      replica.options.extra_transactions_kept = 0;
      for (int reign = 0; reign < 2; ++reign) {
        ASSERT_TRUE(replica.start() && replica.lead());
        for (int i = 0; i < 4; ++i) {
          replica.submit(std::string(40'000, 'x'));
          replica.settle();
        }
      }
      replica.disk().set_latency({.sync = std::chrono::milliseconds(2)});
      const auto checkpoint = replica.core()
                                  .checkpoint()
                                  .then([&](Result<TxId>&& image) { has_ended = bool(image); })
                                  .eagerlyEvaluate(nullptr);
      world.run_for(std::chrono::milliseconds(moment_ms));
      replica.submit("late");  // so the close must store the slots again
      const Result<void> closed = replica.close();
      ASSERT_TRUE(closed) << closed.error().text();
    }
  }
}

}  // namespace
}  // namespace varve
