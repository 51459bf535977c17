#include "tools/view/quorum_place.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "base/result.h"
#include "journal/admin/quorum_survey.h"

namespace varve {

namespace {

Result<QuorumPlace> place_from(const QuorumFindings& findings, const std::string& address,
                               const LogSink& log) {
  QuorumPlace place{.address = address};
  for (const NodeFinding& node : findings.nodes) {
    if (node.state && node.state->lineage >= place.journal.lineage)
      place.journal = {findings.journal, node.state->namespace_id, node.state->lineage};
  }
  for (const NodeFinding& node : findings.nodes) {
    if (!node.state || node.state->removed) {
      place.missing.push_back(fmt::format("{}: {}", node.address, node.problem));
    } else if (node.state->lineage != place.journal.lineage) {
      place.missing.push_back(node.address + ": its copy is of an older lineage");
    } else {
      place.copies.push_back(
          {node.address, node.state->start.position, node.state->committed, node.segments});
    }
  }
  if (place.copies.empty())
    return fail(ErrorCode::kIo, fmt::format("no node of {} gives a copy: {}", address,
                                            fmt::join(place.missing, "; ")));
  if (place.copies.size() <= place.missing.size())
    log(LogLevel::kWarning,
        fmt::format("only {} of {} nodes give a copy; the journal may go on behind txid {}",
                    place.copies.size(), findings.nodes.size(), place.committed().txid.value));
  return place;
}

}  // namespace

Task<Result<QuorumPlace>> QuorumPlace::ask(Seams seams, std::string address) {
  CO_ASSIGN_OR_RETURN(const JournalUrl url, parse_journal_url(address));
  const QuorumFindings findings = co_await survey_quorum(seams, url, kPatience);
  co_return place_from(findings, address, seams.log);
}

LogPosition QuorumPlace::start() const {
  return std::ranges::min_element(copies, {}, [](const Copy& c) { return c.start.txid; })->start;
}

LogPosition QuorumPlace::committed() const {
  const auto txid_of = [](const Copy& copy) { return copy.committed.txid; };
  return std::ranges::max_element(copies, {}, txid_of)->committed;
}

std::vector<SegmentInfo> QuorumPlace::segments() const {
  std::map<TxId, SegmentInfo> by_first;
  for (const Copy& copy : copies) {
    for (SegmentInfo segment : copy.segments) {
      segment.last = std::min(segment.last, copy.committed.txid);
      if (segment.last < segment.name.first || segment.last <= copy.start.txid) continue;
      SegmentInfo& longest = by_first[segment.name.first];
      if (segment.last > longest.last) longest = segment;
    }
  }
  std::vector<SegmentInfo> all;
  for (const auto& [first, segment] : by_first) all.push_back(segment);
  return all;
}

}  // namespace varve
