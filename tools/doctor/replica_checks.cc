#include "tools/doctor/replica_checks.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "tools/admin/client_way.h"
#include "tools/admin/standby_proof.h"

namespace varve {
namespace {

constexpr std::chrono::seconds kCatchUpPatience{3};

using StandbyVerdicts = std::vector<std::pair<std::string, StandbyProof::Verdict>>;

// An unfit replica has its own finding.
StandbyVerdicts judge_standbys(StandbyProof& proof, const ReplicaFindings& found) {
  StandbyVerdicts verdicts;
  for (const FoundReplica& replica : found.replicas)
    if (replica.info.role == wire::ReplicaRole::kStandby)
      verdicts.emplace_back(replica.info.name, proof.judge(found, replica, found.redundancy()));
  return verdicts;
}

void tell_of_standby(const std::string& name, const StandbyProof::Verdict& verdict,
                     Diagnosis& diagnosis) {
  switch (verdict.end) {
    case StandbyProof::End::kProved:
      return diagnosis.fine("standby", name, "it can take over");
    case StandbyProof::End::kUntold:
    case StandbyProof::End::kAwaited:
      return diagnosis.unknown("standby", name, verdict.why);
    case StandbyProof::End::kBehind:
      return diagnosis.warning("standby", name, verdict.why,
                               "`varve ha status` shows whether it catches up");
    case StandbyProof::End::kFailed:
      return diagnosis.problem("standby", name, verdict.why,
                               "it cannot take over; its log and those of the nodes tell more");
  }
}

// Of two machines, the leader's takes a voter with it.
void check_arbiter(const Redundancy& copies, const std::string& subject, Diagnosis& diagnosis) {
  if (!copies.is_pair_with_arbiter()) return;
  const std::optional<std::string> why = copies.why_no_voter_may_fail();
  const auto lacks_it = [](const ArbiterUser& replica) {
    return replica.view.state == wire::ArbiterState::kAway;
  };
  const char* advice = "no node may fail now; `varve ha status` tells more";
  if (!why)
    diagnosis.fine("arbiter", subject, "each replica has found the tie-breaker record");
  else if (std::ranges::any_of(copies.replicas, lacks_it))
    diagnosis.problem("arbiter", subject, *why, advice);
  else
    diagnosis.warning("arbiter", subject, *why, advice);
}

}  // namespace

Task<void> check_standbys(Seams seams, ReplicaSurvey& survey, std::string subject,
                          Diagnosis& diagnosis) {
  ReplicaFindings found = survey.findings();
  if (found.leader() == nullptr) co_return;
  check_arbiter(found.redundancy(), subject, diagnosis);
  if (found.replicas.size() == 1) {
    diagnosis.warning("standby", subject, "there is none, so nobody can take over",
                      "start another replica");
    co_return;
  }
  if (found.configuration.pause_seconds > 0) {
    diagnosis.warning("standby", subject, "elections are paused, so nobody takes over",
                      "`varve ha resume` ends that");
    co_return;
  }
  const std::chrono::nanoseconds began = seams.clock.now();
  const auto may_pass = [&](const StandbyVerdicts::value_type& one) {
    const bool is_awaited = one.second.end == StandbyProof::End::kAwaited;
    return one.second.end < StandbyProof::End::kUntold &&
           seams.clock.now() - began < (is_awaited ? kStandbyProofPatience : kCatchUpPatience);
  };
  StandbyProof proof(found);
  StandbyVerdicts verdicts = judge_standbys(proof, found);
  while (std::ranges::any_of(verdicts, may_pass)) {
    co_await survey.when_news().exclusiveJoin(seams.clock.after(kCatchUpPatience));
    verdicts = judge_standbys(proof, survey.findings());
  }
  for (const auto& [name, verdict] : verdicts) tell_of_standby(name, verdict, diagnosis);
}

Task<void> check_client_ways(Seams seams, ReplicaFindings found, Diagnosis& diagnosis) {
  constexpr std::uint64_t kLastSecond = 253'402'300'799;  // that a certificate can name
  const auto now_s = static_cast<std::int64_t>(seams.clock.wall_us() / 1'000'000);
  for (const FoundReplica& replica : found.replicas)
    if (const std::uint64_t end_s = replica.info.readiness.certificate_end_s; end_s > 0)
      diagnosis.certificate("replica " + replica.info.name,
                            static_cast<std::int64_t>(std::min(end_s, kLastSecond)), now_s);
  const std::vector<ClientWay> ways = co_await try_client_ways(seams, std::move(found.replicas));
  for (const ClientWay& way : ways) {
    if (way.end == ClientWay::End::kOpen)
      diagnosis.fine("client", way.replica.name, way.text);
    else if (way.end == ClientWay::End::kUntried)
      diagnosis.unknown("client", way.replica.name, way.text);
    else
      diagnosis.problem("client", way.replica.name, way.text,
                        "no client on this machine reaches it: see its certificate, its "
                        "`address`, and its port");
  }
}

}  // namespace varve
