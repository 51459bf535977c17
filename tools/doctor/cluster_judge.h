// Makes the doctor's findings of what a survey has gathered. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "journal/quorum/status/replica_findings.h"
#include "tools/admin/client_way.h"
#include "tools/admin/standby_proof.h"
#include "tools/doctor/findings.h"
#include "tools/doctor/revocation_checks.h"

namespace varve {

struct ClusterState {
  std::string subject;  // names the journal
  std::int64_t now_s = 0;
  ReplicaFindings found;
  std::vector<std::pair<std::string, StandbyProof::Verdict>> standbys;
  std::vector<ClientWay> ways;
  TrustSurvey trust;
  bool elects = true;  // false: a writer may run that writes no heartbeats
};

void judge_cluster(const ClusterState& state, Diagnosis& diagnosis);

}  // namespace varve
