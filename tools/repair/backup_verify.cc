#include "tools/repair/backup_verify.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/result.h"
#include "base/text/json_writer.h"
#include "base/text/wall_time.h"
#include "journal/backup/copy/acknowledged_log.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/backup/restore/backup_reading.h"
#include "journal/backup/restore/repair_plan.h"
#include "journal/kinds/journal_kind.h"
#include "journal/stored/backup_note.h"
#include "journal/stored/stored_opening.h"
#include "tools/console/count_text.h"

namespace varve {
namespace {

// A restore reaches each state from `first` to `last`.
struct ReachedSpan {
  TxId first;
  TxId last;
  std::uint64_t first_us = 0;  // 0: it has no log, only an image
  std::uint64_t last_us = 0;
};

// Of the first frame that ends at or above `txid`; 0: there is none.
Task<Result<std::uint64_t>> time_of_frame(Disk& disk, const LogChain& chain, TxId txid) {
  for (const ChainPiece& piece : chain.pieces) {
    if (piece.last.txid < txid) continue;
    for (RunReader reader(disk, *piece.run, piece.last); !reader.done();) {
      CO_ASSIGN_OR_RETURN(const std::vector<FramePtr> frames, co_await reader.next());
      for (const FramePtr& frame : frames)
        if (frame->header().last() >= txid) co_return frame->header().wall_us;
    }
  }
  co_return std::uint64_t{0};
}

Task<Result<ReachedSpan>> span_of(Disk& disk, const Inventory& all, const LogChain& chain) {
  ReachedSpan span{chain.start.txid == TxId() ? TxId() : chain.end.txid, chain.end.txid};
  for (const FoundImage& image : all.images)
    if (image.point && chain.holds(image.point->position))
      span.first = std::min(span.first, image.point->position.txid);
  CO_ASSIGN_OR_RETURN(span.first_us, co_await time_of_frame(disk, chain, span.first));
  CO_ASSIGN_OR_RETURN(span.last_us, co_await time_of_frame(disk, chain, span.last));
  co_return span;
}

void print_span(JournalConsole& console, const ReachedSpan& span) {
  if (!console.json()) {
    console.step(span.last_us == 0 ? fmt::format("a restore reaches txid {}", span.last.value)
                                   : fmt::format("a restore reaches txids {} to {}, from {} to {}",
                                                 span.first.value, span.last.value,
                                                 to_utc(span.first_us), to_utc(span.last_us)));
    return;
  }
  JsonWriter json(console.out());
  json.begin_object();
  json.field("first_txid", span.first.value);
  json.field("last_txid", span.last.value);
  json.field("first_us", span.first_us);
  json.field("last_us", span.last_us);
  json.end_object();
  json.end_line();
}

// The newest first.
Task<Result<void>> print_spans(JournalConsole& console, const Inventory& all) {
  for (ChainRules rules;;) {
    const std::optional<LogChain> chain = best_chain(all, rules);
    if (!chain) co_return ok();
    CO_ASSIGN_OR_RETURN(const ReachedSpan span,
                        co_await span_of(console.seams().disk, all, *chain));
    print_span(console, span);
    if (span.first <= TxId{1}) co_return ok();
    rules.end_max = span.first.previous();
  }
}

Task<Result<void>> print_rule(JournalConsole& console, JournalUrl url) {
  if (kind_of(url).traits().has_files) co_return ok();  // nothing is ever removed there
  CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> store, co_await open_store(console.seams(), url.store));
  StoredObjects objects(console.seams(), kj::mv(store), StoredPlace().patience);
  objects.allow_weak_reads();
  CO_ASSIGN_OR_RETURN(const std::optional<BackupRule> rule, co_await read_backup_rule(objects));
  if (rule)
    console.step(fmt::format("it keeps at least {} and {} of history",
                             count_text(rule->images_kept, "image"),
                             seconds_text(static_cast<std::uint64_t>(rule->history.count()))));
  for (const std::string& problem : objects.store().problems())
    console.problem(fmt::format("{} is not safe: {}", objects.store().address(), problem));
  co_return ok();
}

Task<Result<void>> compare_with_journal(JournalConsole& console, const Inventory& all,
                                        LogPosition end, std::string address) {
  Disk& disk = console.seams().disk;
  CO_ASSIGN_OR_RETURN(JournalUrl url, co_await typed_copy(disk, address));
  if (kind_of(url).traits().has_files) {
    CO_ASSIGN_OR_RETURN(const JournalFolders folders, co_await find_folders(disk, url, ""));
    url = folders.url();
  }
  CO_ASSIGN_OR_RETURN(auto found, co_await describe_acknowledged(console.seams(), url, console));
  kj::Own<JournalSource>& source = found.source;
  if (source->namespace_id() != all.id.namespace_id || source->lineage() != all.id.lineage)
    co_return fail(ErrorCode::kForeign, "it is of another namespace or lineage");
  if (const std::optional<Error> gone = source->departure()) co_return fail(*gone);
  if (found.shortfall) console.note(found.shortfall->text());
  CO_TRY(co_await check_in_source(*source, end));
  console.step(
      fmt::format("it ends in the history of {}, which has {}", address,
                  count_text(source->end().txid.value - end.txid.value, "more transaction")));
  co_return ok();
}

}  // namespace

Task<Result<void>> verify_backup(JournalConsole& console, std::string backup, std::string journal) {
  CO_ASSIGN_OR_RETURN(const JournalUrl url, co_await typed_copy(console.seams().disk, backup));
  BackupReading wanted{.all_states = true};
  CO_ASSIGN_OR_RETURN(const Inventory all, co_await read_backup(console, url, wanted));
  CO_TRY(co_await print_spans(console, all));
  const RestoreTarget nowhere;
  CO_ASSIGN_OR_RETURN(const RepairPlan plan,
                      plan_restore(all, nowhere, std::nullopt, console.seams().random, 0));
  console.step(fmt::format("{} restores the state of txid {}", backup, plan.chain.end.txid.value));
  CO_TRY(co_await print_rule(console, url));
  if (journal.empty()) co_return ok();
  const Result<void> compared =
      co_await compare_with_journal(console, all, plan.chain.end, journal);
  if (!compared) co_return fail(compared.error().within("comparing the backup with " + journal));
  co_return ok();
}

}  // namespace varve
