#include "tests/simulation/replicas/name_faults.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "tests/simulation/violation.h"

namespace varve {

NameFaults::NameFaults(const ReplicaStage& stage) : stage_(stage) {
  for (unsigned number = 1; number <= 3; ++number) {
    for (const std::string& host : {SimCluster::name_of(number), fmt::format("rm{}", number)}) {
      SimMachine& machine = stage.world().machine(host);
      machine.use_name_server(
          [this,
           &machine](const std::string& name) -> kj::Promise<Result<KnownAddresses::Addresses>> {
            return look_up(machine.clock(), name);
          });
    }
  }
}

Task<Result<KnownAddresses::Addresses>> NameFaults::look_up(Clock& clock, std::string name) {
  const std::chrono::microseconds way(100 + stage_.random().below(900));
  co_await clock.after(delay_ + way).exclusiveJoin(mended_.wait());
  if (!answers_) co_return fail(ErrorCode::kIo, "Temporary failure in name resolution");
  KnownAddresses::Addresses addresses;
  addresses.push_back(std::move(name));
  co_return addresses;
}

// A resolver waits 5 s for each server that is silent.
void NameFaults::break_server() {
  answers_ = stage_.random().percent(50);
  const std::array<int, 3> delays_ms{answers_ ? 2500 : 0, 5000, 20'000};
  const std::chrono::milliseconds delay(delays_ms[stage_.random().below(delays_ms.size())]);
  delay_ = delay;
  stage_.say(fmt::format("look-ups {} after {} ms", answers_ ? "succeed" : "fail", delay.count()));
  stage_.count(answers_ ? "slow name servers" : "dead name servers");
}

void NameFaults::mend_server() {
  if (answers_ && delay_.count() == 0) return;
  stage_.say("the name server is well");
  answers_ = true;
  delay_ = std::chrono::nanoseconds(0);
  mended_.raise();
}

void NameFaults::go_on_without_server() {
  stage_.make_all_well();
  stage_.pass(std::chrono::seconds(2));  // each process has looked up each name, and noted it
  break_server();
  restart_some();
  fail_over_to_a_node_that_lags();
  stage_.count("fail-overs without a name server");
}

void NameFaults::restart_some() {
  for (unsigned node = 1; node <= 3; ++node) {
    if (stage_.random().percent(50)) continue;
    stage_.say(fmt::format("restart n{}", node));
    stage_.cluster.kill(node);
    stage_.cluster.start(node);
  }
  for (ReplicaLife& life : stage_.lives) {
    if (stage_.random().percent(50)) continue;
    stage_.kill(&life);
    stage_.start(life);
    if (!life.runs) throw Violation{life.name() + " does not start without the name server"};
    stage_.count("starts without a name server");
  }
}

// The next writer does not have in its memory what that node misses. So the node must fetch it from
// another node, to which it may never have connected.
void NameFaults::fail_over_to_a_node_that_lags() {
  const unsigned lagging = 1 + static_cast<unsigned>(stage_.random().below(3));
  const unsigned dying = 1 + (lagging + static_cast<unsigned>(stage_.random().below(2))) % 3;
  stage_.say(fmt::format("kill n{}", lagging));
  stage_.cluster.kill(lagging);
  for (int i = 0; i < 3; ++i) stage_.commit_one("without the name server");
  stage_.kill(stage_.leader());
  stage_.say(fmt::format("kill n{}, start n{}", dying, lagging));
  stage_.cluster.kill(dying);
  stage_.cluster.start(lagging);
  stage_.commit_one("after a fail-over without the name server");
}

}  // namespace varve
