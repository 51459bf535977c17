// Keeps a new shared journal off a mount that can lose transactions.
#pragma once

#include "base/disk.h"
#include "base/task.h"
#include "store/mount_flaws.h"

namespace varve {

// Only reads. Errors: kRefused: `home` holds no journal yet, and its mount is unsafe.
Task<Result<void>> refuse_new_journal_on_unfit_mount(Directory& home);

}  // namespace varve
