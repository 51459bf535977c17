#include "tools/doctor/revocation_checks.h"

#include <gmock/gmock.h>

#include <map>
#include <optional>
#include <string>

namespace varve {
namespace {

// The gravest verdict on each subject.
std::map<std::string, Severity> verdicts_on_trust(const TrustSurvey& survey) {
  Diagnosis diagnosis;
  judge_trust(survey, diagnosis);
  std::map<std::string, Severity> verdicts;
  for (const DoctorFinding& finding : diagnosis.findings())
    if (verdicts[finding.subject] != Severity::kProblem)
      verdicts[finding.subject] = finding.verdict;
  return verdicts;
}

using TrustVerdicts = std::map<std::string, Severity>;

TEST(RevocationChecks, name_each_server_that_lacks_what_another_process_has_revoked) {
  const Trust one{{"ca"}, {{"ca", {"01"}}}, {}};
  const Trust both{{"ca"}, {{"ca", {"01", "02"}}}, {}};
  const TrustSurvey survey{
      one,
      {{"new", "", both}, {"late", "", one}, {"silent", "", fail(ErrorCode::kIo, "no answer")}}};
  EXPECT_EQ(verdicts_on_trust(survey), (TrustVerdicts{{"new", Severity::kFine},
                                                      {"late", Severity::kProblem},
                                                      {"silent", Severity::kUnknown},
                                                      {"this program", Severity::kWarning}}));
}

TEST(RevocationChecks, warn_of_an_old_authority_and_of_an_expired_list) {
  const Trust after{{"new"}, {}, {}};
  const TrustSurvey survey{after,
                           {{"done", "", after},
                            {"before", "", Trust{{"old", "new"}, {{"old", {"01"}}}, {}}},
                            {"expired", "", Trust{{"new"}, {}, {"its list has expired"}}}}};
  EXPECT_EQ(verdicts_on_trust(survey), (TrustVerdicts{{"done", Severity::kFine},
                                                      {"before", Severity::kWarning},
                                                      {"expired", Severity::kWarning}}));
}

TEST(RevocationChecks, say_nothing_while_nothing_is_revoked) {
  const Trust plain{{"ca"}, {}, {}};
  const TrustSurvey survey{plain, {{"new", "", plain}}};
  EXPECT_EQ(verdicts_on_trust(survey), TrustVerdicts());
}

}  // namespace
}  // namespace varve
