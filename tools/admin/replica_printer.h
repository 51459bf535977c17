// The replicas of a state machine side by side: a table, or JSON.
#pragma once

#include "base/text/output.h"
#include "journal/quorum/status/replica_findings.h"

namespace varve {

// When one leads, a line above the table names it, and those that can take over. What is wrong with
// a replica or a node has a line below the table.
void print_replicas(TextSink& out, const ReplicaFindings& findings);

// One object, on one line.
void print_replicas_json(TextSink& out, const ReplicaFindings& findings);
// Metrics that a journal node has too, so the same alerts serve a journal without nodes.
void print_replica_metrics(TextSink& out, const ReplicaFindings& findings);

}  // namespace varve
