#include "tools/repair/backup_verify.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "base/check.h"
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

constexpr std::uint64_t kVerifySecondUs = 1'000'000;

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
Task<Result<std::vector<ReachedSpan>>> find_spans(Disk& disk, const Inventory& all) {
  std::vector<ReachedSpan> spans;
  for (ChainRules rules;;) {
    const std::optional<LogChain> chain = best_chain(all, rules);
    if (!chain) co_return spans;
    CO_ASSIGN_OR_RETURN(const ReachedSpan span, co_await span_of(disk, all, *chain));
    spans.push_back(span);
    if (span.first <= TxId{1}) co_return spans;
    rules.end_max = span.first.previous();
  }
}

// Returns the time at which the newest gap ends; nullopt: there is no gap.
std::optional<std::uint64_t> print_history(JournalConsole& console,
                                           const std::vector<ReachedSpan>& spans) {
  const ReachedSpan& newest = spans.front();
  const std::uint64_t now_us = console.seams().clock.wall_us();
  // A frame from the future has a wrong time, and adds no history.
  const std::uint64_t last_us = std::min(newest.last_us, now_us);
  const std::uint64_t length_us = last_us - std::min(newest.first_us, last_us);
  console.step(fmt::format("it has {} of history without a gap, from txid {} on",
                           seconds_text(length_us / kVerifySecondUs), newest.first.value));
  for (std::size_t i = 1; i < spans.size(); ++i)
    console.step(fmt::format("it has a gap: no state between txid {} and txid {} can be restored",
                             spans[i].last.value, spans[i - 1].first.value));
  if (spans.size() == 1) return std::nullopt;
  return newest.first_us == 0 ? now_us : newest.first_us;
}

// The rule's time is a promise, so a backup that has broken the promise does not repeat it.
std::string rule_text(const std::optional<BackupRule>& rule,
                      std::optional<std::uint64_t> gap_end_us, std::uint64_t now_us) {
  if (!rule) return "it has no rule, so nothing is removed";
  const std::string images = count_text(rule->images_kept, "image");
  const auto seconds = static_cast<std::uint64_t>(rule->history.count());
  if (seconds > 0 && gap_end_us && *gap_end_us + (seconds * kVerifySecondUs) > now_us)
    return fmt::format("its history is shorter than its rule demands; it keeps at least {}",
                       images);
  return fmt::format("its rule is to keep at least {} and {} of history", images,
                     seconds_text(seconds));
}

Task<Result<void>> print_rule(JournalConsole& console, JournalUrl url,
                              std::optional<std::uint64_t> gap_end_us) {
  if (kind_of(url).traits().has_files) co_return ok();  // the old layout has no rule
  CO_ASSIGN_OR_RETURN(kj::Own<AsyncStore> store, co_await open_store(console.seams(), url.store));
  StoredObjects objects(console.seams(), kj::mv(store), StoredPlace().patience);
  objects.allow_weak_reads();
  CO_ASSIGN_OR_RETURN(const std::optional<BackupRule> rule, co_await read_backup_rule(objects));
  console.step(rule_text(rule, gap_end_us, console.seams().clock.wall_us()));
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
  CO_ASSIGN_OR_RETURN(const auto spans, co_await find_spans(console.seams().disk, all));
  for (const ReachedSpan& span : spans) print_span(console, span);
  const RestoreTarget nowhere;
  CO_ASSIGN_OR_RETURN(const RepairPlan plan,
                      plan_restore(all, nowhere, std::nullopt, console.seams().random,
                                   console.seams().clock.wall_us()));
  console.step(fmt::format("{} restores the state of txid {}", backup, plan.chain.end.txid.value));
  CHECK(!spans.empty());
  const std::optional<std::uint64_t> gap_end_us = print_history(console, spans);
  CO_TRY(co_await print_rule(console, url, gap_end_us));
  if (journal.empty()) co_return ok();
  const Result<void> compared =
      co_await compare_with_journal(console, all, plan.chain.end, journal);
  if (!compared) co_return fail(compared.error().within("comparing the backup with " + journal));
  co_return ok();
}

}  // namespace varve
