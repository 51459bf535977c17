// The checks of `varve doctor` that try what a failover and a client would meet (protocol R93).
// They change nothing.
// Threads: the event loop's.
#pragma once

#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/kinds/replica_survey.h"
#include "tools/doctor/findings.h"

namespace varve {

// Waits some seconds for the next tries of the standbys. `subject` names the journal.
Task<void> check_standbys(Seams seams, ReplicaSurvey& survey, std::string subject,
                          Diagnosis& diagnosis);
// The certificate of each replica, and the way to each one that listens.
Task<void> check_client_ways(Seams seams, ReplicaFindings found, Diagnosis& diagnosis);

}  // namespace varve
