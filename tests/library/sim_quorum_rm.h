// A resource manager on a machine of its own, its log on a simulated cluster of journal nodes, its
// images on its own disk.
#pragma once

#include <string>

#include "journal/open/member_images.h"
#include "tests/journal/sim_cluster.h"
#include "tests/library/sim_rm.h"

namespace varve {

class SimQuorumRm : public SimRm {
 public:
  explicit SimQuorumRm(SimCluster& cluster, unsigned client = 1)
      : SimRm(cluster.world()), cluster_(cluster), client_(client) {
    if (!machine().disk().exists("/rm")) machine().disk().add_directory("/rm");
  }

  void kill() override {
    SimRm::kill();
    machine().kill_connections();
  }

 protected:
  SimMachine& machine() { return cluster_.world().machine("rm" + std::to_string(client_)); }
  Seams seams() override { return machine().seams(); }
  Task<Result<kj::Own<Journal>>> open_journal() override {
    auto journal = co_await QuorumJournal::open(seams(), cluster_.url(), quorum_options(options));
    if (!journal) co_return fail(journal.error());
    co_return kj::Own<Journal>(kj::mv(*journal));
  }
  kj::Own<HostImages> share_images(kj::Own<HostImages> images, const Journal& journal) override {
    images->set_holders(members_as_holders(seams(), journal, SimCluster::kJournal));
    return images;
  }

 private:
  SimCluster& cluster_;
  unsigned client_;
};

}  // namespace varve
