#include "editlog/recovery/start_check.h"

#include <fmt/format.h>

#include "base/result.h"
#include "editlog/format/log_level.h"
#include "editlog/recovery/log_inspection.h"
#include "editlog/recovery/recovery_error.h"

namespace varve {

Task<Result<CheckedLog>> check_log_identity(Directory& directory,
                                            std::optional<Uuid> expected_namespace) {
  CheckedLog log;
  CO_ASSIGN_OR_RETURN(const auto names, co_await directory.list());
  log.found = survey(names);
  CO_ASSIGN_OR_RETURN(log.identity,
                      co_await identify_log(directory, log.found, expected_namespace));
  if (refuses(log.identity.row))
    co_return fail(recovery_error(log.identity.row, directory.path(), log.identity.detail));
  co_return kj::mv(log);
}

Task<Result<CheckedLog>> check_log(Directory& directory, LocalLogOptions options,
                                   std::optional<Uuid> expected_namespace) {
  CO_ASSIGN_OR_RETURN(CheckedLog log, co_await check_log_identity(directory, expected_namespace));
  const SlotState& slots = log.identity.slots->state();
  if (slots.tail_unknown && options.on_damage == DamagePolicy::kRefuse)
    co_return fail(ErrorCode::kDamaged,
                   fmt::format("recovering {}: frames after its end are lost that only other "
                               "copies of the log have: it cannot be used alone",
                               directory.path()));
  CO_ASSIGN_OR_RETURN(log.plan, co_await inspect_log(directory, log.found, slots, options));
  const auto known = check_level(log.plan.configurations.newest().bytes);
  if (!known) co_return fail(known.error().within(directory.path()));
  co_return kj::mv(log);
}

}  // namespace varve
