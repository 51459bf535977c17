// Replicas of a Crew on rm1 to rm3 with certificates, and a client on rm4, in the simulation.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <memory>

#include "tests/journal/sim_cluster.h"
#include "tests/library/crew.h"
#include "tests/library/sim_submitters.h"

namespace varve {

class CrewHosts {
 public:
  using Time = std::chrono::nanoseconds;

  explicit CrewHosts(std::uint64_t seed = 1) : cluster(seed, 3, 4) {
    world().network().set_delay({std::chrono::microseconds(100), std::chrono::microseconds(300)});
    cluster.start_all();
    cluster.format();
    for (std::size_t host = 0; host < 3; ++host) start(host);
    client = std::make_unique<SimClient>(world().machine("rm4"), cluster.url());
    pass(std::chrono::seconds(4));
  }
  ~CrewHosts() noexcept {}  // NOLINT(modernize-use-equals-default): its members may throw

  SimWorld& world() { return cluster.world(); }
  Time now() { return world().clock().now(); }
  void pass(Time time) { world().run_for(time); }
  // Returns the time that it took.
  Time until(const std::function<bool()>& is_true) {
    const Time began = now();
    while (!is_true() && now() < began + std::chrono::seconds(90))
      pass(std::chrono::milliseconds(1));
    EXPECT_TRUE(is_true());
    return now() - began;
  }

  static std::string name_of(std::size_t host) { return fmt::format("rm{}", host + 1); }
  SimMachine& machine(std::size_t host) { return world().machine(name_of(host)); }
  void kill(std::size_t host) { servers.at(host) = nullptr; }
  void start(std::size_t host, const std::string& set = "crew") {
    kill(host);
    states.at(host) = std::make_unique<crew::Crew>(set);
    SimServer& server =
        *(servers.at(host) = std::make_unique<SimServer>(machine(host), cluster.url()));
    server.program = states.at(host).get();
    states.at(host)->probes().is_mended = is_mended.at(host);
    server.options.build = is_mended.at(host) ? "mended" : "first";
    world().network().show_names_to(server.roles.listen);
    server.options.tls = {"node.pem", "node.key", "authorities.pem"};
    server.roles.writers = server.roles.readers = {"rm1", "rm2", "rm3", "rm4"};
    server.roles.start_patience = std::chrono::minutes(1);
    server.http = &http.at(host);
    http.at(host).descriptors.most = 100;
    EXPECT_TRUE(world().wait(server.start()));
  }
  void cut_from_nodes(std::size_t host) {
    for (const char* node : {"n1", "n2", "n3"}) world().network().block(name_of(host), node);
  }
  std::size_t leader() {
    const auto term = [](const auto& server) {
      return server ? server->replica().core().reign() : std::nullopt;
    };
    const auto newest = [&] { return std::ranges::max_element(servers, {}, term); };
    until([&] { return term(*newest()).has_value(); });
    return static_cast<std::size_t>(newest() - servers.begin());
  }
  crew::Crew& state() { return *states.at(leader()); }

  Result<Committed> commit(const std::string& verb, const std::string& key, std::int64_t rank = 0) {
    client->results.clear();
    client->submit(crew::request(verb, key, rank));
    until([this] { return !client->results.empty(); });
    return client->results.at(0);
  }
  Result<Answer> answer_of(const std::function<void(QueryCompletion)>& ask) {
    const auto got = std::make_shared<std::vector<Result<Answer>>>();
    ask([got](Result<Answer> answer) { got->push_back(std::move(answer)); });
    until([&got] { return !got->empty(); });
    return got->at(0);
  }

  SimCluster cluster;
  std::array<bool, 3> is_mended{};  // the build of each host's next start
  std::array<SharedWithHttp, 3> http;
  std::array<std::unique_ptr<crew::Crew>, 3> states;
  std::array<std::unique_ptr<SimServer>, 3> servers;
  std::unique_ptr<SimClient> client;
};

}  // namespace varve
