#include "ha/submit/replica_search.h"

#include <chrono>
#include <cstdint>
#include <vector>

#include "journal/kinds/replica_survey.h"

namespace varve {
namespace {

constexpr std::chrono::milliseconds kSearchLook{100};
// Without an answer for this long, a replica may lead that the submitter does not know yet.
constexpr std::chrono::milliseconds kAnswerIsLate{300};
// A submitter at work learns of new standbys this often.
constexpr std::chrono::seconds kListAgeMax{5};

}  // namespace

ReplicaSearch::ReplicaSearch(Seams seams, const TrackedJournal& journal, ReplicaLines& lines,
                             LineUser& submitter)
    : seams_(seams), journal_(journal), lines_(lines), submitter_(submitter) {
  submitter.explain = [this] { return problem_; };
  tasks_.add(run());
}

bool ReplicaSearch::is_needed() const {
  const auto since = submitter_.waits_since();
  if (!lines_.leader()) return since || askers > 0;
  return since && seams_.clock.now() - *since >= kAnswerIsLate;
}

Task<void> ReplicaSearch::run() {
  while (true) {
    co_await ask_journal();
    const std::chrono::nanoseconds old_at = seams_.clock.now() + kListAgeMax;
    const std::uint64_t answered = submitter_.answered();
    do {
      co_await lines_.when_news().exclusiveJoin(seams_.clock.after(kSearchLook));
    } while (!is_needed() && (seams_.clock.now() < old_at || submitter_.answered() == answered));
  }
}

Task<void> ReplicaSearch::ask_journal() {
  const JournalUrl url = journal_.url();
  kj::Own<ReplicaSurvey> survey = survey_replicas(seams_, url, SurveyProof::kNotNeeded);
  do {
    co_await survey->when_news();
    const ReplicaFindings findings = survey->findings();
    problem_ = findings.leader() == nullptr ? findings.why_nobody_leads().text() : "";
    std::vector<wire::ReplicaInfo> replicas;
    replicas.reserve(findings.replicas.size());
    for (const FoundReplica& found : findings.replicas) replicas.push_back(found.info);
    lines_.set_listed(replicas);
  } while (!survey->has_heard_all() || is_needed());
}

}  // namespace varve
