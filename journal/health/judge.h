// The judgements that a node's pages and the commands share. Pure.
//
// A command gets its ReplicaFindings from a survey of all nodes, and a page gets them from the
// status of its own node. So the same functions say who leads, who can take over, and whether the
// journal would survive a failure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/text/json_writer.h"
#include "journal/node/copy/node_status.h"
#include "journal/quorum/status/redundancy.h"
#include "journal/quorum/status/replica_findings.h"

namespace varve {

// A member that was not asked yet counts. A leader that is cut off from the majority does not.
ReplicaFindings findings_of(const JournalCopyStatus& journal, const NodeStatus& node);

// What is wrong with this copy and with its journal, the worst first.
std::vector<CopyFinding> judge_journal(const JournalCopyStatus& journal,
                                       const ReplicaFindings& found);

// Why /readyz fails: the node's verdict, and in a Service also the problem of its replica.
std::vector<std::string> reasons_not_serving(const NodeStatus& node);

// The number of transactions that the writer has and this copy lacks, as far as the node knows.
std::uint64_t lag_of(const JournalCopyStatus& journal);

// "rm2, rm3 can take over"
std::string takeover_text(const ReplicaFindings& found);
// One line for two nodes with an arbiter; empty for other journals.
std::string redundancy_text(const Redundancy& journal);
// Writes fields of the object that is open.
void write_redundancy(JsonWriter& json, const Redundancy& journal);

}  // namespace varve
