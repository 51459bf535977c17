// The files of running journal nodes are deleted or moved, while the replicas work.
//
// Errors: a broken rule is thrown as a Violation.
#pragma once

#include "tests/simulation/replicas/replica_stage.h"

namespace varve {

// Then their disks come back as they were at the loss. No node may have stored more than that.
void lose_files_of_nodes(const ReplicaStage& stage);

}  // namespace varve
