// Asks each node and each replica which certificates it refuses, and compares the answers.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/seams.h"
#include "base/task.h"
#include "base/tls/trust.h"
#include "tools/doctor/findings.h"
#include "varve/error.h"

namespace varve {

struct ServerTrust {
  std::string subject;
  std::string address;
  Result<Trust> trust{};
};

struct TrustSurvey {
  Trust own;  // of this program
  std::vector<ServerTrust> servers;
};

// Fills in the trust of each server. The result is empty when this program has no certificate.
Task<TrustSurvey> survey_trust(Seams seams, std::vector<ServerTrust> servers);
// Pure. A certificate counts as revoked when any of the processes has a list that names it.
void judge_trust(const TrustSurvey& survey, Diagnosis& diagnosis);

}  // namespace varve
