// What an open of a log checks before it changes anything. A clean stop makes the same check
// (protocol R140).
//
// Errors: those of recover_log(). The functions take no lock. So beside a writer they may report
//         damage that is only a write in progress.
#pragma once

#include <optional>

#include "base/disk.h"
#include "base/task.h"
#include "editlog/format/directory_survey.h"
#include "editlog/recovery/local_log_options.h"
#include "editlog/recovery/log_identity.h"
#include "editlog/recovery/recovery_plan.h"

namespace varve {

struct CheckedLog {
  DirectorySurvey found;
  LogIdentity identity;
  RecoveryPlan plan;  // empty after check_log_identity()
};

// The first step, which reads no segment.
Task<Result<CheckedLog>> check_log_identity(Directory& directory,
                                            std::optional<Uuid> expected_namespace);
// All steps.
Task<Result<CheckedLog>> check_log(Directory& directory, LocalLogOptions options,
                                   std::optional<Uuid> expected_namespace);

}  // namespace varve
