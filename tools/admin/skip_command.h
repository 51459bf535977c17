// `varve ha skip`: takes transactions that no replica can apply out of the state, by records in the
// log (protocol R49, R87). It needs no replica, and works on each kind of journal.
//
// Errors: nothing is skipped when one of the transactions is refused.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "base/task.h"
#include "journal/journal_url.h"
#include "tools/view/journal_console.h"

namespace varve {

struct SkipOptions {
  std::set<TxId> txids;
  // The images of a file:// journal. For the other kinds an empty directory will do.
  std::string images;
  bool force = false;                  // also when the log or an absent replica shows an apply()
  std::function<std::string()> typed;  // the answer to the question; empty: none is asked
};

Task<Result<void>> ha_skip(JournalConsole& console, JournalUrl journal, SkipOptions options);

}  // namespace varve
