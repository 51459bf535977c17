// The doctor's findings on what each replica tells of its disks, its memory and its writes. Pure.
#pragma once

#include "journal/quorum/status/replica_findings.h"
#include "tools/doctor/findings.h"

namespace varve {

void judge_health_of_replicas(const ReplicaFindings& found, Diagnosis& diagnosis);

}  // namespace varve
