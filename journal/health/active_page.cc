#include "journal/health/active_page.h"

#include <fmt/format.h>

#include "base/text/wall_time.h"
#include "journal/health/judge.h"

namespace varve {

ActiveReport report_active(const NodeStatus& status, const std::string& replica) {
  ActiveReport report;
  bool all_lead = true;
  bool asked_leads = false;
  for (const JournalCopyStatus& journal : status.journals) {
    if (journal.replicas.empty()) continue;
    const ReplicaFindings found = findings_of(journal, status);
    // The status of a node that stands still may name a leader of long ago.
    const bool is_stale = std::chrono::microseconds(status.silent_us) >= kHangTime;
    if (found.leader() == nullptr || is_stale) {
      all_lead = false;
      report.lines.push_back(
          journal.name + (is_stale ? ": this node stands still" : ": no replica is active"));
      continue;
    }
    const wire::ReplicaInfo& leader = found.leader()->info;
    asked_leads = asked_leads || leader.name == replica;
    report.lines.push_back(fmt::format("{}: {}{}{} is active since {}; {}", journal.name,
                                       leader.name, leader.address.empty() ? "" : " at ",
                                       leader.address, to_utc(leader.since_wall_us),
                                       takeover_text(found)));
  }
  report.good = replica.empty() ? all_lead && !report.lines.empty() : asked_leads;
  if (report.lines.empty()) report.lines.emplace_back("no replica is connected to this node");
  return report;
}

}  // namespace varve
