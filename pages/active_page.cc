#include "pages/active_page.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/wall_time.h"

namespace varve {
namespace {

std::string line_of(const JournalCopyStatus& journal, const ReplicaStatus* active) {
  if (active == nullptr) return fmt::format("{}: no replica is active", journal.name);
  std::string others;
  std::string untried;
  for (const ReplicaStatus& replica : journal.replicas) {
    if (replica.active || !replica.fit) continue;
    std::string& names = replica.can_take_over() ? others : untried;
    names += (names.empty() ? "" : ", ") + replica.name;
  }
  if (!untried.empty()) untried.insert(0, "; not tried: ");
  return fmt::format("{}: {}{}{} is active since {}; {} can take over{}", journal.name,
                     active->name, active->address.empty() ? "" : " at ", active->address,
                     to_utc(active->since_wall_us), others.empty() ? "nobody" : others, untried);
}

}  // namespace

ActiveReport report_active(const NodeStatus& status, const std::string& replica) {
  ActiveReport report;
  bool all_lead = true;
  bool asked_leads = false;
  for (const JournalCopyStatus& journal : status.journals) {
    if (journal.replicas.empty()) continue;
    const auto active = std::ranges::find_if(journal.replicas, &ReplicaStatus::active);
    const ReplicaStatus* leader = active == journal.replicas.end() ? nullptr : &*active;
    all_lead = all_lead && leader != nullptr;
    asked_leads = asked_leads || (leader != nullptr && leader->name == replica);
    report.lines.push_back(line_of(journal, leader));
  }
  report.good = replica.empty() ? all_lead && !report.lines.empty() : asked_leads;
  if (report.lines.empty()) report.lines.emplace_back("no replica is connected to this node");
  return report;
}

}  // namespace varve
