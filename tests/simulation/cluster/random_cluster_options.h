// What a seed draws for the disks and processes of a simulated cluster.
#pragma once

#include "journal/node/journal_node.h"
#include "journal/quorum/quorum_journal.h"
#include "tests/support/sim/sim_disk.h"
#include "tests/support/sim/sim_random.h"

namespace varve {

SimLatency random_node_latency(SimRandom& random);
NodeOptions random_node_options(SimRandom& random, const QuorumOptions& quorum);
QuorumOptions random_quorum_options(SimRandom& random);

}  // namespace varve
