// One life of one of the demo's resource managers: a replica, and on a quorum a journal node.
//
// It obeys these commands (see bench/cluster/replica_service.h):
//
//   follow          start the replica, and load the state
//   transfer NAME   let the replica of that name lead
//   checkpoint      write an image
//   note TXID       write the state on the board, once it has this transaction
//   close           close the replica; the node goes on until the commands end
#pragma once

#include "bench/demo/demo_options.h"
#include "varve/error.h"

namespace varve {

Result<void> run_replica_life(const DemoReplicaOptions& options);

}  // namespace varve
