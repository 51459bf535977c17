// Reads what a log's directory holds and judges it by the recovery table. Changes nothing.
#pragma once

#include "base/disk.h"
#include "base/task.h"
#include "editlog/format/directory_survey.h"
#include "editlog/format/slots.h"
#include "editlog/recovery/local_log_options.h"
#include "editlog/recovery/recovery_plan.h"

namespace varve {

// Errors: kIo, and the refusals of docs/internals/recovery.md; with DamagePolicy::kServe only those
//         that no other copy mends.
Task<Result<RecoveryPlan>> inspect_log(Directory& directory, DirectorySurvey found, SlotState slots,
                                       const LocalLogOptions& options);

}  // namespace varve
