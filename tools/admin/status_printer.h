// The nodes of a journal side by side: a table of at most 120 columns, or JSON.
#pragma once

#include <optional>
#include <vector>

#include "base/text/output.h"
#include "journal/admin/quorum_survey.h"
#include "tools/admin/node_details.h"

namespace varve {

// `details`: one for each of findings.nodes. Each problem has a line below the table.
void print_status(TextSink& out, const QuorumFindings& findings,
                  const std::vector<NodeDetails>& details);

// One object, on one line.
void print_status_json(TextSink& out, const QuorumFindings& findings,
                       const std::vector<NodeDetails>& details,
                       const std::optional<Error>& objection);

}  // namespace varve
