// A short time of heavy load with a purge in it. Only then do nodes use purged files again.
#pragma once

#include "tests/simulation/cluster/cluster_life.h"

namespace varve {

// It often ends with a fault, while a segment grows in a reused file.
void busy_spell(ClusterLife& life);

}  // namespace varve
