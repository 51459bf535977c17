#include "bench/demo/disturber.h"

#include <fmt/format.h>

#include <chrono>
#include <thread>

#include "base/result.h"
#include "bench/cluster/journal_chores.h"

namespace varve {
namespace {

// How long a replica stays stopped or cut off while another one is active.
constexpr std::chrono::seconds kAway{2};

}  // namespace

Result<std::string> Disturber::begin(Disturbance what, ReplicaHost& replica) {
  const std::string& name = replica.name();
  switch (what) {
    case Disturbance::kTransfer: {
      const std::string next = replicas_[(replica.number() + 1) % replicas_.size()].name();
      TRY(replica.order("transfer " + next));
      return fmt::format("{} is told to hand over to {}", name, next);
    }
    case Disturbance::kStop:
      replica.pause();
      return fmt::format("{} hangs (SIGSTOP)", name);
    case Disturbance::kCutOff:
      network_->cut_off(replica.number());
      return fmt::format("{} is cut off from the {}", name,
                         replicas_.size() == 2 ? "other one" : "others");
    case Disturbance::kKill:
      replica.kill();
      return fmt::format("{} is killed (SIGKILL)", name);
    case Disturbance::kLoseDisk:
      replica.kill();
      return fmt::format("{} is killed, and its disk is lost", name);
  }
  return "";
}

Result<std::string> Disturber::end(Disturbance what, ReplicaHost& replica) {
  const std::string& name = replica.name();
  switch (what) {
    case Disturbance::kTransfer:
      return "";
    case Disturbance::kStop:
      std::this_thread::sleep_for(kAway);
      replica.go_on();
      return fmt::format("{} goes on (SIGCONT), as a standby", name);
    case Disturbance::kCutOff:
      std::this_thread::sleep_for(kAway);
      network_->rejoin();
      if (replicas_.size() == 2) return fmt::format("{} reaches the other one again", name);
      return fmt::format("{} reaches the others again, and is a standby", name);
    case Disturbance::kKill:
      TRY(replica.start());
      TRY(replica.order("follow"));
      return fmt::format("{} is started again, and follows", name);
    case Disturbance::kLoseDisk:
      TRY(replica.erase_disk());  // not before, since the others have the same disk in fact
      TRY(replica.start());
      if (network_ != nullptr) TRY(readmit_node(journal_, network_->address(replica.number())));
      TRY(replica.order("follow"));
      return fmt::format("{} is started with an empty disk, and has everything again", name);
  }
  return "";
}

}  // namespace varve
