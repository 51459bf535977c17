// Reads the whole log of one copy again and again, at a bounded rate, so that damage is found while
// other members still have the bytes (protocol R28).
//
// Threads: the event loop's. The copy outlives this object.
// Durable: how far the scrub has come (scrub_record.h).
#pragma once

#include <kj/common.h>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/node/copy/journal_copy.h"
#include "journal/node/upkeep/repair_options.h"
#include "journal/node/upkeep/scrub_record.h"

namespace varve {

class CopyScrub {
 public:
  CopyScrub(Seams seams, JournalCopy& copy, RepairOptions options);
  ~CopyScrub() noexcept(false);
  KJ_DISALLOW_COPY(CopyScrub);

 private:
  Task<void> keep_scrubbing();
  Task<void> wait_for_next_pass();
  Task<bool> finish_pass();
  Task<void> scrub_images();
  Task<void> write_record();

  Seams seams_;
  JournalCopy& copy_;
  const RepairOptions options_;
  ScrubRecord record_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
