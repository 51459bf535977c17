#include "tests/simulation/cluster/network_faults.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

namespace varve {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

void partition(ClusterLife& life, const std::vector<std::string>& names) {
  std::vector<std::set<std::string>> groups(2);
  for (const std::string& name : names) groups[life.random.below(2)].insert(name);
  life.trace(fmt::format("partition: {} apart from the others", fmt::join(groups[0], " ")));
  ++life.count("network: partitioned");
  life.world.network().partition(groups);
}

void slow_link(ClusterLife& life, const std::string& from, const std::string& to) {
  SimLink link;
  link.delay = {microseconds(20), microseconds(life.random.below(200'000))};
  link.split_percent = static_cast<unsigned>(life.random.below(3) * 30);
  life.trace(fmt::format("slow link {} -> {}", from, to));
  ++life.count("network: slow link");
  life.world.network().set_link(from, to, link);
}

void flap(ClusterLife& life, const std::string& a, const std::string& b) {
  life.trace(fmt::format("flap {} {}", a, b));
  ++life.count("network: flapping");
  life.world.network().flap(
      a, b,
      {milliseconds(1 + life.random.below(300)), milliseconds(1 + life.random.below(300)),
       static_cast<unsigned>(1 + life.random.below(5))});
}

void cut_from_all(ClusterLife& life, const std::string& alone,
                  const std::vector<std::string>& names) {
  ++life.count("network: one alone");
  life.trace(fmt::format("{} alone", alone));
  for (const std::string& other : names)
    if (other != alone) life.world.network().cut(alone, other);
}

}  // namespace

void break_network(ClusterLife& life) {
  std::vector<std::string> names;
  for (const auto& node : life.machines.nodes()) names.push_back(node->name());
  for (const RmMachine& rm : life.machines.rms()) names.push_back(rm.name);
  const std::string a = names[life.random.below(names.size())];
  std::string b = a;
  while (b == a) b = names[life.random.below(names.size())];
  SimNetwork& network = life.world.network();
  switch (life.random.below(7)) {
    case 0:
      life.trace(fmt::format("cut {} {}", a, b));
      ++life.count("network: cut");
      return network.cut(a, b);
    case 1:
      life.trace(fmt::format("block {} -> {}", a, b));
      ++life.count("network: blocked one way");
      return network.block(a, b);
    case 2:
      life.trace(fmt::format("stall {} -> {}", a, b));
      ++life.count("network: stalled");
      return network.stall(a, b);
    case 3:
      return flap(life, a, b);
    case 4:
      return partition(life, names);
    case 5:
      return slow_link(life, a, b);
    default:
      return cut_from_all(life, a, names);
  }
}

void mend_network(ClusterLife& life) {
  life.trace("mend the network");
  life.world.network().heal_all();
}

void reach(ClusterLife& life, const RmMachine& rm, std::size_t voters) {
  const std::set<std::string>& all = life.members.last_voters();
  std::vector<std::string> names(all.begin(), all.end());
  for (std::size_t i = names.size(); i > 1; --i)
    std::swap(names[i - 1], names[life.random.below(i)]);
  names.resize(std::min(names.size(), voters));
  for (const auto& node : life.machines.nodes()) {
    const bool reached = all.contains(node->name())
                             ? std::ranges::find(names, node->name()) != names.end()
                             : life.random.percent(60);
    if (reached)
      life.world.network().heal(rm.name, node->name());
    else
      life.world.network().cut(rm.name, node->name());
  }
  life.trace(fmt::format("{} reaches, of the voters, {}", rm.name, fmt::join(names, " ")));
}

}  // namespace varve
