#include "hadoop/native/quorum_watch.h"

#include <utility>
#include <vector>

#include "base/result.h"
#include "journal/admin/reign_transfer.h"
#include "journal/lease_setting.h"

namespace varve::hadoop {
namespace {

QuorumGauges gauges_of(const ReplicaFindings& findings, const std::string& name) {
  const Redundancy copies = findings.redundancy();
  QuorumGauges gauges;
  for (const Member& member : findings.configuration.members) {
    if (member.role == MemberRole::kLearner) continue;
    ++gauges.voters;
    if (!copies.is_sound(member)) continue;
    ++gauges.sound_voters;
    if (findings.answer_of(member)->state->node_name == name) gauges.node_votes = true;
  }
  if (gauges.sound_voters == 0 || copies.why_it_stops()) {
    gauges.survivable_failures = -1;
  } else if (!copies.why_no_voter_may_fail()) {
    const auto spare = static_cast<std::int64_t>(gauges.sound_voters - (gauges.voters / 2 + 1));
    gauges.survivable_failures = gauges.voters == 2 ? 1 : spare;
  }
  return gauges;
}

}  // namespace

Result<std::unique_ptr<QuorumWatch>> QuorumWatch::start(const JournalUrl& url,
                                                        const TlsFiles& tls) {
  ASSIGN_OR_RETURN(
      auto loop,
      LoopThread::start({.name = "varve-watch",
                         .seams = {.disk_threads = 1, .worker_threads = 1, .longest_spin = {}},
                         .tls = tls}));
  auto watch = std::make_unique<QuorumWatch>(std::move(loop));
  TRY(watch->loop_->ask<void>([&]() -> kj::Promise<Result<void>> {
    watch->survey_ = survey_replicas(watch->loop_->seams(), url, SurveyProof::kNotNeeded);
    return ok();
  }));
  return watch;
}

QuorumWatch::~QuorumWatch() {
  (void)loop_->ask<void>([this]() -> kj::Promise<Result<void>> {
    survey_ = nullptr;
    return ok();
  });
}

Result<QuorumGauges> QuorumWatch::gauges(const std::string& node) {
  return loop_->ask<QuorumGauges>([&]() -> kj::Promise<Result<QuorumGauges>> {
    return Result<QuorumGauges>(gauges_of(survey_->findings(), node));
  });
}

Result<void> QuorumWatch::keep_lease(std::chrono::milliseconds lease) {
  return loop_->ask<void>([&]() -> kj::Promise<Result<void>> {
    const ReplicaFindings findings = survey_->findings();
    const FoundReplica* leader = findings.leader();
    if (leader == nullptr) return Result<void>(fail(ErrorCode::kBusy, "nobody leads"));
    if (lease_of(findings.configuration) == lease) return ok();
    return set_lease(loop_->seams(), findings.identity(), leader->node, lease);
  });
}

}  // namespace varve::hadoop
