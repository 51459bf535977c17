#include "journal/shared/shared_mount.h"

#include <fmt/format.h>

#include <string>
#include <vector>

#include "base/result.h"
#include "editlog/format/directory_survey.h"

namespace varve {

Result<void> require_safe_mount(const std::optional<MountEntry>& mount) {
  std::string reasons;
  for (const MountFlaw& flaw : flaws_of(mount.value_or(MountEntry())))
    if (flaw.is_unfit) reasons += fmt::format("; {}: {}", flaw.text, flaw.remedy);
  if (reasons.empty()) return ok();
  return fail(ErrorCode::kRefused, "its mount is unsafe" + reasons);
}

Task<Result<void>> refuse_new_journal_on_unfit_mount(Directory& home) {
  const Result<void> safe = require_safe_mount(co_await home.mount());
  if (safe) co_return ok();
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> names, co_await home.list());
  // A journal that has lost its VERSION still has its logs.
  for (const std::string& name : names)
    if (name == kVersionFile || name.starts_with("epoch_")) co_return ok();
  co_return fail(safe.error().within("making a shared journal in " + home.path()));
}

}  // namespace varve
