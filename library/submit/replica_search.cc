#include "library/submit/replica_search.h"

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

ReplicaSearch::ReplicaSearch(Seams seams, JournalUrl journal, ReplicaConnections& lines)
    : seams_(seams), journal_(seams, std::move(journal)), lines_(lines) {
  lines.explain = [this] { return problem_; };
  tasks_.add(run());
}

// Whether the journal must be asked. A replica that sends directories names each new replica at
// once, so the client relies on it. But if it has named no leader after two election timeouts, it
// may be partitioned from the others.
bool ReplicaSearch::is_needed() const {
  const auto since = lines_.waits_since();
  const ReplicaConnections::Knowledge known = lines_.knowledge();
  if (!since || known.hears_leader) return false;
  const std::chrono::nanoseconds waited = seams_.clock.now() - *since;
  if (known.hears_directory) return waited >= 2 * lines_.election_timeout();
  if (lines_.leader()) return waited >= kAnswerIsLate;
  return !known.awaits_first_answer || waited >= lines_.election_timeout();
}

// Keeps the list of journal nodes current, because the client must know the new members before the
// last old one is gone (R78). The nodes are polled only if no directory names them.
void ReplicaSearch::follow_members() {
  if (std::vector<std::string> nodes = lines_.nodes(); !nodes.empty())
    journal_.take(std::move(nodes));
  else if (!lines_.knowledge().awaits_first_answer)
    journal_.track();
}

Task<void> ReplicaSearch::run() {
  Backoff pauses(seams_.random, kSearchLook, kSearchPauseMax);
  for (bool is_first = true;; is_first = false) {
    kj::Promise<void> asking =
        is_first && journal_.url().hosts.size() > 1 ? ask_one_node_first() : ask_journal();
    co_await kj::mv(asking);
    const std::chrono::nanoseconds ended = seams_.clock.now();
    const std::chrono::nanoseconds next_at = ended + pauses.next();
    do {
      follow_members();
      if (lines_.knowledge().hears_leader) {
        problem_.clear();
        co_await lines_.when_news();
        continue;
      }
      kj::Promise<void> look =
          lines_.waits_since() ? seams_.clock.after(kSearchLook) : lines_.when_waiting();
      co_await lines_.when_news().exclusiveJoin(kj::mv(look));
    } while (!is_needed() || seams_.clock.now() < next_at);
    if (seams_.clock.now() > ended + 2 * kSearchPauseMax) pauses.reset();
  }
}

// Each node knows the replicas, and each question costs a handshake.
Task<void> ReplicaSearch::ask_one_node_first() {
  JournalUrl url = journal_.url();
  url.hosts = std::vector(1, url.hosts[seams_.random.next() % url.hosts.size()]);
  kj::Own<ReplicaSurvey> survey = survey_replicas(seams_, url, SurveyProof::kNotNeeded);
  co_await survey->when_news().exclusiveJoin(seams_.clock.after(kAnswerIsLate));
  const std::vector<wire::ReplicaInfo> replicas = replicas_in(survey->findings());
  survey = nullptr;
  if (std::ranges::count(replicas, wire::ReplicaRole::kActive, &wire::ReplicaInfo::role) == 0)
    co_await ask_journal();
  else
    lines_.set_listed(replicas);
}

Task<void> ReplicaSearch::ask_journal() {
  const JournalUrl url = journal_.url();
  kj::Own<ReplicaSurvey> survey = survey_replicas(seams_, url, SurveyProof::kNotNeeded);
  do {
    co_await survey->when_news();
    const ReplicaFindings findings = survey->findings();
    problem_ = findings.leader() == nullptr ? findings.why_nobody_leads().text() : "";
    lines_.set_listed(replicas_in(findings));
    if (findings.refusal && findings.refusal->code() == ErrorCode::kPermission)
      lines_.set_refusal(*findings.refusal);
    if (survey->has_heard_all()) follow_members();
  } while (!survey->has_heard_all() || is_needed());
}

}  // namespace varve
