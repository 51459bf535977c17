// Keeps new shared journals and new transactions off a mount that can lose them.
#pragma once

#include <optional>

#include "base/disk.h"
#include "base/task.h"
#include "store/mount_flaws.h"

namespace varve {

// kRefused names each unsafe option, and its remedy.
Result<void> require_safe_mount(const std::optional<MountEntry>& mount);

// Only reads. Errors: kRefused: `home` holds no journal yet, and its mount is unsafe.
Task<Result<void>> refuse_new_journal_on_unfit_mount(Directory& home);

}  // namespace varve
