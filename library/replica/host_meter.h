// The real form of a HostMeter. It asks the kernel on a thread of its own, so a mount that hangs
// holds up neither the event loop nor a disk thread of the log.
//
// Threads: the event loop's, also for the destruction of the meter and of its copies.
#pragma once

#include <string>

#include "base/real/loop_mailbox.h"
#include "journal/journal_url.h"
#include "library/roles/health_watch.h"
#include "varve/engine.h"

namespace varve {

// Measures the directory `images`, the journal's directory if it has one, and the memory. A
// directory that cannot be measured is left out.
HostMeter real_host_meter(LoopMailbox& mailbox, const Options& options, const JournalUrl& url,
                          std::string images);

}  // namespace varve
