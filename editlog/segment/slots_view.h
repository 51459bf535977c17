// Reads the slots of a journal directory without changing them. SlotsFile::open() would open them
// for writing.
#pragma once

#include "base/disk.h"
#include "base/task.h"
#include "editlog/format/slots.h"

namespace varve {

// Returns the newer valid slot. Errors: kNotFound, kIo; kDamaged or kNewerLayout when neither slot
// is valid.
Task<Result<SlotState>> read_slots(Directory& directory);

}  // namespace varve
