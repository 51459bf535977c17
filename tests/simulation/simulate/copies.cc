#include "tests/simulation/simulate/copies.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "base/result.h"
#include "journal/backup/copy/history_copy.h"
#include "journal/backup/move/journal_closing.h"
#include "journal/backup/move/journal_ends.h"
#include "journal/backup/move/journal_transfer.h"
#include "journal/kinds/journal_kind.h"
#include "tests/simulation/simulate/faults.h"
#include "tests/simulation/simulate/image_files.h"
#include "tests/simulation/simulate/tool.h"
#include "tools/admin/commands.h"
#include "tools/repair/backup.h"

namespace varve::sim {
namespace {

void check_end_of_copy(Stage& stage, std::string_view command, TxId end, TxId acknowledged) {
  stage.count(fmt::format("copies whose end is checked: {}", command));
  if (end < acknowledged)
    stage.judge.broken(
        fmt::format("varve {} succeeds with the log up to txid {}, and txid {} was acknowledged",
                    command, end.value, acknowledged.value));
}

Task<Result<void>> run_backup(Stage& stage, JournalConsole& console, std::string place) {
  const TxId acknowledged = stage.history.visible();
  const TxId image = newest_image_of_journal(stage);
  const BackupOptions options{stage.site->address(), folder_of_newest_image(stage), place};
  CO_TRY(co_await back_up_journal(console, options));
  stage.backups[place] = std::max(stage.backups[place], acknowledged);
  // A checkpoint during the backup may remove that image, and its own image is too new for the
  // backup's log.
  if (journal_keeps_image(stage, image) && image <= acknowledged &&
      newest_image_at(stage, place, TxId{UINT64_MAX}) < image)
    stage.judge.broken(
        fmt::format("varve backup succeeds without the image of txid {}", image.value));
  // If a fault hides the end of the backup now, a later restore checks it.
  const JournalUrl url = parse_backup_address(place).value();
  const Time began = stage.now();
  const auto copy = co_await kind_of(url).describe(console.seams(), url, console);
  if (copy && (!is_address(place) || stage.is_calm_since(began)))
    check_end_of_copy(stage, "backup", (*copy)->end().txid, acknowledged);
  co_return ok();
}

Task<Result<void>> run_fetch(Stage& stage, JournalConsole& console, std::string directory) {
  const TxId acknowledged = stage.history.visible();
  const JournalUrl url = stage.site->url();
  TransferOptions options;
  options.log = {.segment_bytes = 64U << 10, .disk_reserve_bytes = 0};
  CO_ASSIGN_OR_RETURN(const Transferred fetched,
                      co_await fetch_journal(console.seams(), url, directory, options, console));
  check_end_of_copy(stage, "journal fetch", fetched.end.txid, acknowledged);
  co_return ok();
}

// While nobody leads, the end of the log may stay in doubt. The manual then has the operator run
// `varve journal fence --commit` before the next attempt.
Task<Result<void>> fence_if_in_doubt(Stage& stage, JournalConsole& console,
                                     Task<Result<void>> copying) {
  const Result<void> copied = co_await kj::mv(copying);
  if (copied || copied.error().text().find("may be missing") == std::string::npos) co_return copied;
  stage.count("copies that say what may be missing");
  if (stage.host(0).wanted) co_return copied;
  // A loss of power can make the nodes forget that the closing record is committed.
  const TransferOptions options;
  const JournalUrl url = stage.site->url();
  const Result<JournalEnding> ending = co_await look_at_ending(console.seams(), url, options);
  if (ending && ending->state == JournalEnding::State::kClosing)
    std::ignore = co_await close_journal(console.seams(), url, options, console);
  else
    co_await journal_fence(console);
  co_return copied;
}

std::string place_of_backup(Stage& stage) {
  for (const auto& [address, promised] : stage.backups)
    if (address != stage.vault) return address;
  return stage.random().percent(50) ? "/op/" + stage.new_name("backup") : stage.new_store("backup");
}

}  // namespace

std::string back_up_once(Stage& stage) {
  if (stage.history.reigns() == 0) stage.settle();
  const std::string place = place_of_backup(stage);
  insist(stage, "backup " + place, [&](JournalConsole& console) {
    return fence_if_in_doubt(stage, console, run_backup(stage, console, place));
  });
  return place;
}

bool copy_after_a_full_stop(Stage& stage) {
  if (stage.history.reigns() == 0) return false;
  stop_everything(stage);
  if (stage.random().percent(60)) {
    back_up_once(stage);
  } else {
    const std::string directory = "/op/" + stage.new_name("fetched");
    insist(stage, "journal fetch " + directory, [&](JournalConsole& console) {
      return fence_if_in_doubt(stage, console, run_fetch(stage, console, directory));
    });
  }
  stage.start_programs();
  return true;
}

}  // namespace varve::sim
