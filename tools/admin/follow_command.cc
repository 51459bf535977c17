#include "tools/admin/follow_command.h"

#include "tools/log/log_follow.h"

namespace varve {

Task<void> journal_follow(JournalConsole& console) {
  const Result<void> done =
      co_await log_follow(console, console.asked().journal, console.asked().from);
  if (!done) console.problem(done.error());
}

}  // namespace varve
