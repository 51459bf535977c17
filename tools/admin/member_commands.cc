#include <fmt/format.h>

#include "base/result.h"
#include "journal/admin/member_change.h"
#include "tools/admin/commands.h"
#include "tools/admin/node_details.h"

namespace varve {

namespace {

Task<Result<void>> add(MemberChange& change, const JournalOptions& asked) {
  co_return co_await change.add(asked.words[0]);
}

Task<Result<void>> remove(MemberChange& change, const JournalOptions& asked) {
  co_return co_await change.remove(asked.words[0], asked.force);
}

Task<Result<void>> replace(MemberChange& change, const JournalOptions& asked) {
  co_return co_await change.replace(asked.words[0], asked.words[1]);
}

using Changing = Task<Result<void>> (*)(MemberChange&, const JournalOptions&);

// Errors: kIo when the time has passed. The change goes on without this command.
kj::Promise<Result<void>> in_time(JournalConsole& console, kj::Promise<Result<void>> changing) {
  const std::uint64_t seconds = console.asked().timeout_s;
  if (seconds == 0) return changing;
  auto late =
      console.seams().clock.after(std::chrono::seconds(seconds)).then([seconds]() -> Result<void> {
        return fail(ErrorCode::kIo, fmt::format("not done within {} s; the change continues by "
                                                "itself, and the same command waits for it again",
                                                seconds));
      });
  return changing.exclusiveJoin(kj::mv(late));
}

Task<void> run(JournalConsole& console, Changing changing) {
  auto url = typed_quorum(console.asked().journal);
  if (!url) {
    console.problem(url.error());
    co_return;
  }
  MemberChangeOptions options;
  options.difficulty_of = [name = url->name](const NodeFinding& node) {
    return parse_copy_status(node.details, name).pull_problem;
  };
  MemberChange change(console.seams(), std::move(*url), std::move(options), console);
  kj::Promise<Result<void>> under_way = changing(change, console.asked());
  const Result<void> done = co_await in_time(console, kj::mv(under_way));
  if (!done) console.problem(done.error());
}

}  // namespace

Task<void> journal_add(JournalConsole& console) {
  return run(console, add);
}

Task<void> journal_remove(JournalConsole& console) {
  return run(console, remove);
}

Task<void> journal_replace(JournalConsole& console) {
  return run(console, replace);
}

}  // namespace varve
