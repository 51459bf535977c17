// Three replicas that elect by themselves, and three journal nodes, in the simulation. Fixtures
// speak in its verbs.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <string>

#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_replica.h"

namespace varve {

class ThreeReplicas : public ::testing::Test {
 protected:
  ThreeReplicas() {
    world().network().set_delay({std::chrono::microseconds(100), std::chrono::microseconds(300)});
    for (std::size_t i = 0; i < replicas_.size(); ++i) {
      const std::string name = "rm" + std::to_string(i + 1);
      replicas_[i] = std::make_unique<SimReplica>(world(), cluster_.url(), name);
      replicas_[i]->election.stands = true;
      replicas_[i]->election.address = name + ":7000";
      replicas_[i]->options.quorum_patience = std::chrono::seconds(2);
    }
  }
  ~ThreeReplicas() noexcept override {}
  void SetUp() override {
    cluster_.start_all();
    cluster_.format();
  }
  SimWorld& world() { return cluster_.world(); }
  SimMachine& machine_of(const SimReplica& replica) {
    return world().machine(replica.election.name);
  }
  void start_all() {
    for (auto& replica : replicas_) {
      const auto started = replica->start();
      ASSERT_TRUE(started) << started.error().text();
    }
    ASSERT_NE(next_after(nullptr), nullptr);
  }
  // The replica that leads, and is not `before`, after at most this time; null: none does.
  SimReplica* next_after(const SimReplica* before,
                         std::chrono::nanoseconds at_most = std::chrono::seconds(10)) {
    const std::chrono::nanoseconds until = world().clock().now() + at_most;
    while (world().clock().now() < until) {
      check_holds();
      for (auto& replica : replicas_)
        if (replica.get() != before && replica->leads()) return replica.get();
      world().run_for(std::chrono::milliseconds(1));
    }
    return nullptr;
  }
  void pass(std::chrono::nanoseconds time) {
    for (std::chrono::nanoseconds passed{0}; passed < time;
         passed += std::chrono::milliseconds(1)) {
      world().run_for(std::chrono::milliseconds(1));
      check_holds();
    }
  }
  bool holds(const SimReplica& replica) {
    return replica.hold != nullptr && replica.hold->holds(machine_of(replica).clock().since_boot());
  }
  void check_holds() {
    const auto holding =
        std::ranges::count_if(replicas_, [this](const auto& replica) { return holds(*replica); });
    ASSERT_LE(holding, 1);
  }
  void commit(SimReplica& replica, std::size_t count) {
    replica.submit_many(count);
    replica.settle();
    EXPECT_THAT(replica.errors, ::testing::IsEmpty());
  }
  std::chrono::nanoseconds now() { return world().clock().now(); }

  SimCluster cluster_{1, 3, 4};
  std::array<std::unique_ptr<SimReplica>, 3> replicas_;
};

}  // namespace varve
