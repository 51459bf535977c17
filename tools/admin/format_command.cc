#include <fmt/format.h>

#include "base/real/host_name.h"
#include "base/real/new_owner.h"
#include "base/result.h"
#include "base/uuid.h"
#include "journal/admin/quorum_format.h"
#include "journal/admin/quorum_survey.h"
#include "journal/backup/backup_completion.h"
#include "journal/backup/move/journal_transfer.h"
#include "journal/kinds/journal_kind.h"
#include "tools/admin/commands.h"
#include "tools/view/remaining_steps.h"

namespace varve {

namespace {

constexpr std::chrono::nanoseconds kPatience = std::chrono::seconds(10);

// Tries again while a node does not listen, until --timeout has passed.
Task<Result<Configuration>> format_when_up(JournalConsole& console, JournalUrl url,
                                           FormatPlan plan) {
  Clock& clock = console.seams().clock;
  const auto until = clock.now() + std::chrono::seconds(console.asked().timeout_s);
  for (;;) {
    auto made = co_await format_quorum(console.seams(), url, plan, kPatience, &console);
    if (made || made.error().code() != ErrorCode::kClosed || clock.now() >= until) co_return made;
    co_await clock.after(std::chrono::milliseconds(100));
  }
}

Task<Result<void>> make_new(JournalConsole& console) {
  CO_ASSIGN_OR_RETURN(JournalUrl url, typed_journal(console.asked().journal));
  if (!kind_of(url).traits().has_nodes) {
    CO_TRY(co_await kind_of(url).format(console.seams(), url, console.asked().lease));
    console.step("the journal is ready");
    co_return ok();
  }
  FormatPlan plan;
  plan.lease = console.asked().lease;
  CO_ASSIGN_OR_RETURN(const Configuration made, co_await format_when_up(console, url, plan));
  console.step(fmt::format("the journal is ready; members are {}", members_text(made)));
  co_return ok();
}

Task<Result<void>> move_existing(JournalConsole& console) {
  CO_ASSIGN_OR_RETURN(JournalUrl from, typed_journal(console.asked().source));
  CO_ASSIGN_OR_RETURN(JournalUrl to, typed_journal(console.asked().journal));
  TransferOptions options;
  options.writer_name = "varve journal format --from";
  options.host = host_name();
  options.images = console.asked().images;
  if (!options.images.empty()) {
    const auto folder = co_await console.seams().disk.open_directory(options.images);
    if (!folder) console.note(folder.error().within("--images names no folder").text());
  }
  CO_ASSIGN_OR_RETURN(const Transferred moved,
                      co_await move_journal(console.seams(), from, to, options, console));
  const Result<void> handed =
      co_await hand_over_backups(console.seams(), from, to, options, console);
  console.step(moved.moved_before
                   ? std::string("the journal was moved there before: there is nothing to do")
                   : fmt::format("moved: namespace {}, txids {} to {}", to_hex(moved.namespace_id),
                                 moved.first.value, moved.end.txid.value));
  print_steps_after_move(console, console.asked().source, console.asked().journal);
  if (handed) co_return ok();
  co_return fail(handed.error().within(
      "the journal has moved, but its purges may not wait for its backups: run the command again"));
}

}  // namespace

Task<void> journal_format(JournalConsole& console) {
  const Result<JournalUrl> url = parse_journal_url(console.asked().journal);
  if (url && !url->path.empty())
    if (const Result<void> known = check_owner_is_known(url->path); !known)
      co_return console.problem(known.error());
  const bool moves = !console.asked().source.empty();
  auto doing = moves ? move_existing : make_new;
  const Result<void> done = co_await doing(console);
  if (!done) console.problem(done.error());
}

}  // namespace varve
