#include "library/client/replica_search.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "journal/kinds/replica_survey.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kSearchLook{100};
// Without an answer for this long, a replica may lead that the client does not know yet.
constexpr std::chrono::milliseconds kAnswerIsLate{300};
constexpr std::chrono::seconds kSearchPauseMax{2};

std::vector<wire::ReplicaInfo> replicas_in(const ReplicaFindings& findings) {
  std::vector<wire::ReplicaInfo> replicas;
  replicas.reserve(findings.replicas.size());
  for (const FoundReplica& found : findings.replicas) replicas.push_back(found.info);
  return replicas;
}

}  // namespace

ReplicaSearch::ReplicaSearch(Seams seams, JournalUrl journal, ReplicaConnections& connections)
    : seams_(seams), journal_(seams, std::move(journal)), connections_(connections) {
  connections.explain = [this] { return problem_; };
  connections.set_awaits_nodes(true);
  tasks_.add(run());
}

// Whether the journal must be asked. A replica that sends directories names each new replica at
// once, so the client relies on it. But if it has named no leader after two election timeouts, it
// may be partitioned from the others.
bool ReplicaSearch::is_needed() const {
  const auto since = connections_.waits_since();
  const ReplicaConnections::Knowledge known = connections_.knowledge();
  if (!since || known.hears_leader) return false;
  const std::chrono::nanoseconds waited = seams_.clock.now() - *since;
  if (known.hears_directory) return waited >= 2 * connections_.election_timeout();
  if (connections_.leader()) return waited >= kAnswerIsLate;
  return !known.awaits_first_answer || waited >= connections_.election_timeout();
}

// Keeps the list of journal nodes current, because the client must know the new members before the
// last old one is gone (R78). The nodes are polled only if no directory names them.
void ReplicaSearch::follow_members() {
  journal_.keep_to(connections_.journal());
  if (std::vector<std::string> nodes = connections_.nodes(); !nodes.empty())
    journal_.take(std::move(nodes));
  else if (!connections_.knowledge().awaits_first_answer)
    journal_.track();
}

Task<void> ReplicaSearch::run() {
  Backoff pauses(seams_.random, kSearchLook, kSearchPauseMax);
  while (true) {
    co_await ask_journal();
    const std::chrono::nanoseconds ended = seams_.clock.now();
    const std::chrono::nanoseconds next_at = ended + pauses.next();
    do {
      follow_members();
      if (connections_.knowledge().hears_leader) {
        problem_.clear();
        co_await connections_.when_changed();
        continue;
      }
      kj::Promise<void> look = connections_.waits_since() ? seams_.clock.after(kSearchLook)
                                                          : connections_.when_waiting();
      co_await connections_.when_changed().exclusiveJoin(kj::mv(look));
    } while (!is_needed() || seams_.clock.now() < next_at);
    if (seams_.clock.now() > ended + 2 * kSearchPauseMax) pauses.reset();
  }
}

// The replicas of a journal that is not certain get no connection (U8).
Task<void> ReplicaSearch::ask_journal() {
  const JournalUrl url = journal_.url();
  kj::Own<ReplicaSurvey> survey = survey_replicas(seams_, url, SurveyProof::kNotNeeded);
  do {
    co_await survey->when_changed();
    const ReplicaFindings findings = survey->findings();
    problem_ = findings.leader() == nullptr ? findings.why_nobody_leads().text() : "";
    if (findings.is_certain) {
      connections_.set_listed(replicas_in(findings));
      connections_.keep_to(findings.namespace_id);
    }
    const auto foreign = std::ranges::count_if(findings.nodes, &NodeFinding::is_foreign);
    connections_.set_nodes_are_foreign(2 * foreign > std::ssize(findings.nodes));
    if (findings.refusal && findings.refusal->code() == ErrorCode::kPermission)
      connections_.set_refusal(*findings.refusal);
    if (!survey->has_heard_all()) continue;
    // A client that reaches no node can still use the replicas that its user has named.
    connections_.set_awaits_nodes(findings.ambiguity || !findings.namespace_id.is_nil());
    follow_members();
  } while (survey->has_heard_all() ? is_needed() : !connections_.knowledge().hears_leader);
}

}  // namespace varve
