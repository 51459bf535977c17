#include "tools/admin/commands.h"
#include "tools/log/commands.h"
#include "tools/view/time_range.h"

namespace varve {

Task<void> journal_follow(JournalConsole& console) {
  ViewOptions range{.paths = {console.asked().journal}};
  range.from_wall_us = console.options().from_wall_us;
  Result<void> done = co_await times_to_txids(console, range);
  const std::optional<TxId> from = range.from_wall_us ? range.from : console.asked().from;
  if (done) done = co_await log_follow(console, console.asked().journal, from);
  if (!done) console.problem(done.error());
}

}  // namespace varve
