// A trial: a hundred clients connect at once, all machines are slow at handshakes, and then the
// leader's host fails.
//
// Checks: the clients depose no leader. All of them have written within a time that follows from
//         their handshakes. After the fault all have written again within the time of a failover.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/library/sim_submitters.h"
#include "tests/simulation/simulate/faults.h"
#include "tests/simulation/simulate/stage.h"

namespace varve::sim {
namespace {

using namespace std::chrono_literals;

constexpr int kCrowdClients = 100;
constexpr int kCrowdMachines = 10;

class Crowd {
 public:
  Crowd(Stage& stage, Time handshake, int machines = kCrowdMachines) : stage_(stage) {
    for (int i = 0; i < machines; ++i) {
      machines_.push_back(&stage.world.add_machine(stage.new_name("crowd")));
      stage.world.network().set_handshake_time(machines_.back()->name(), handshake, true);
      machines_.back()->use_dial_limiter();
    }
    for (std::size_t i = 0; i < kCrowdClients; ++i)
      clients_.push_back(
          std::make_unique<SimClient>(*machines_[i % machines_.size()], stage.site->url(), 1h));
  }

  // Each client writes once. All must have their answers within that time.
  void write(Time most, const std::string& when) {
    const Time began = stage_.now();
    for (const auto& client : clients_) {
      const History::Submitted own =
          stage_.history.submit(stage_.history.new_submitter(), Fitness::kFit, 0);
      ++unanswered_;
      client->submit(bytes_in_log(own.text), [this, id = own.id](const Result<Committed>& result) {
        --unanswered_;
        stage_.history.told(id, result);
        if (!result)
          stage_.judge.broken("a client of a crowd has failed: " + result.error().text());
      });
    }
    stage_.until([this] { return unanswered_ == 0; }, 1min);
    const Time took = stage_.now() - began;
    demand(took <= most, fmt::format("{} clients need {} ms for their writes {}; at most {} ms",
                                     kCrowdClients, took / 1ms, when, most / 1ms));
    stage_.count("pauses within the promise");
  }

  std::uint64_t handshakes() const {
    std::uint64_t sum = 0;
    for (const SimMachine* machine : machines_)
      sum += stage_.world.network().handshakes_of(machine->name());
    return sum;
  }

 private:
  Stage& stage_;
  std::vector<SimMachine*> machines_;
  int unanswered_ = 0;
  std::vector<std::unique_ptr<SimClient>> clients_;
};

void set_handshake_times(Stage& stage, Time time) {
  for (const Process* process : stage.processes())
    stage.world.network().set_handshake_time(process->name(), time);
}

}  // namespace

bool serve_a_crowd(Stage& stage) {
  if (!stage.has("clients")) return false;
  const Time lease = stage.leader()->status().lease;
  const std::uint64_t reigns = stage.history.reigns();
  const Time handshake = stage.one_of<Time>({2ms, 5ms, 10ms});
  set_handshake_times(stage, handshake);
  stage.until_healed([&stage] { set_handshake_times(stage, kHandshakeTime); });

  // A client connects to the nodes, and then to the replicas.
  const Time one_round = kCrowdClients * handshake;
  Crowd crowd(stage, handshake);
  crowd.write((3 * one_round) + 1s + (3 * stage.busy_time()), "at first");
  stage.pass((2 * one_round) + stage.busy_time());
  demand(stage.history.reigns() == reigns, "new clients depose the leader");
  const std::uint64_t connected = crowd.handshakes();
  stage.pass(2s);
  demand(crowd.handshakes() == connected, "clients that rest make handshakes");

  const auto fault = stage.random().percent(50) ? kill : put_to_sleep;
  const std::vector<Host*>& hosts = stage.hosts();
  const auto index =
      static_cast<std::size_t>(std::ranges::find(hosts, stage.leader()) - hosts.begin());
  fault(stage, *hosts.at(index));
  fault(stage, *stage.site->members.at(index));
  crowd.write(lease + 1s + (3 * stage.busy_time()) + (30 * handshake), "after the leader has gone");
  return true;
}

// Together the handshakes of this one process take longer than the timeout of each.
bool dial_all_at_once(Stage& stage) {
  if (!stage.has("clients")) return false;
  constexpr Time kHandshake = 30ms;
  Crowd crowd(stage, kHandshake, 1);
  // A client may ask one node, then all nodes, and then it connects to each replica.
  const auto each = static_cast<int>(1 + stage.site->members.size() + stage.hosts().size());
  crowd.write((each * kCrowdClients * kHandshake) + 5s + (3 * stage.busy_time()),
              "from one process");
  return true;
}

}  // namespace varve::sim
