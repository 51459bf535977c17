// Disks of a simulated cluster that lose or spoil data, on one node at a time (ClusterDamage).
#pragma once

#include "tests/simulation/cluster/cluster_life.h"

namespace varve {

void rot(ClusterLife& life);  // in any file
// Among the last frames, while few voters have them. Often the others come back first.
void rot_of_the_newest(ClusterLife& life);
// It strikes at once, before a mark covers that append.
void rot_of_the_last_append(ClusterLife& life);
void wipe_disk(ClusterLife& life);
// Of the images of one node; the log is whole.
void rot_of_an_image(ClusterLife& life);

}  // namespace varve
