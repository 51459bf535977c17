// The checks of `varve doctor` on a journal at which no replicas meet. Nobody tells of its work, so
// they read its files. They take no lock, and change nothing.
// Threads: the event loop's.
#pragma once

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_url.h"
#include "tools/doctor/findings.h"

namespace varve {

Task<void> check_directory_journal(Seams seams, JournalUrl journal, Diagnosis& diagnosis);

}  // namespace varve
