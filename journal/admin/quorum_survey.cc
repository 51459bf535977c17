#include "journal/admin/quorum_survey.h"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "journal/quorum/status/node_questions.h"
#include "journal/wire/newest_members.h"

namespace varve {
namespace {

Task<Result<void>> ask_node(Seams seams, std::string journal, NodeFinding& finding,
                            std::chrono::nanoseconds patience) {
  CO_ASSIGN_OR_RETURN(kj::Own<NodeConnection> connection,
                      co_await connect_to_node(seams, std::move(journal), finding, patience));
  if (finding.has_none) co_return ok();
  CO_TRY(co_await ask_for_segments(*connection, finding));
  CO_TRY(co_await ask_for_details(seams.clock, *connection, finding));
  finding.state = std::get<wire::CopyState>(connection->opened());
  co_return ok();
}

Task<void> look_at(Seams seams, std::string journal, NodeFinding& finding,
                   std::chrono::nanoseconds patience) {
  auto asked = co_await ask_node(seams, std::move(journal), finding, patience);
  if (!asked) finding.error = asked.error();
}

}  // namespace

Task<QuorumFindings> survey_quorum(Seams seams, JournalUrl url, std::chrono::nanoseconds patience) {
  std::deque<NodeFinding> found;
  QuorumFindings findings = judge_answers(url.name, {}, url.namespace_id);
  std::vector<std::string> named = url.hosts;
  for (bool is_in_address = true;; is_in_address = false) {
    kj::Vector<kj::Promise<void>> looking;
    for (const std::string& address : named) {
      if (std::ranges::count(found, address, &NodeFinding::address) > 0) continue;
      found.push_back({.address = address, .is_in_address = is_in_address});
      looking.add(look_at(seams, url.name, found.back(), patience));
    }
    if (looking.empty()) break;
    kj::Promise<void> all = kj::joinPromises(looking.releaseAsArray());
    co_await kj::mv(all);
    findings = judge_answers(url.name, std::vector(found.begin(), found.end()), url.namespace_id);
    for (const NodeFinding& finding : found)
      if (finding.state && finding.state->namespace_id == findings.namespace_id)
        for (const std::string& node : nodes_named_by(*finding.state)) named.push_back(node);
  }
  co_return findings;
}

}  // namespace varve
