// Asks a node whether its copy would serve and vote after a restart (protocol R141). The question
// is a read of the image of txid 0, which never exists.
//
// Threads: the event loop's.
#pragma once

#include <chrono>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "journal/journal_identity.h"
#include "journal/wire/wire.h"

namespace varve {

inline bool asks_about_start(const wire::OpenReadImage& request) {
  return request.txid == TxId();
}

// Errors: kDamaged: the copy has lost files or frames. kBusy: its files were restored from a copy,
// and its tail is unknown. And those of open_connection().
Task<Result<void>> ask_about_start(Seams seams, std::string address, JournalIdentity journal,
                                   std::chrono::nanoseconds patience);

}  // namespace varve
