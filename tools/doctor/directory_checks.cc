#include "tools/doctor/directory_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "fsimage/image_names.h"
#include "journal/kinds/journal_kind.h"

namespace varve {
namespace {

// `image`: the newest one that was found.
void judge_checkpoints(const std::string& subject, const JournalSource& log,
                       std::optional<TxId> image, Diagnosis& diagnosis) {
  const TxId start = log.start().position.txid;
  const TxId loaded = image.value_or(TxId());
  const std::uint64_t replayed = std::max(log.end().txid, loaded).value - loaded.value;
  const std::string text = fmt::format(
      "{}, and a start replays {} transactions",
      image ? fmt::format("the newest image has txid {}", image->value) : "it has no image",
      replayed);
  // Options::image_directory may name another place.
  if (loaded < start)
    diagnosis.warning("checkpoint", subject,
                      fmt::format("the log begins after txid {}, and no image beside it reaches "
                                  "there",
                                  start.value),
                      "a start needs one: see that your program's image directory has it");
  else if (replayed > 2 * Options().checkpoint_transactions)
    diagnosis.warning("checkpoint", subject, text,
                      "with the default options one is overdue, unless the image is larger than "
                      "that log: see status() of your program");
  else
    diagnosis.fine("checkpoint", subject, text);
}

}  // namespace

Task<void> check_directory_journal(Seams seams, JournalUrl journal, Diagnosis& diagnosis) {
  const std::string subject = journal.path;
  UnheardWork unheard;
  const auto log = co_await kind_of(journal).describe(seams, journal, unheard);
  if (!log && log.error().code() == ErrorCode::kNotFound) {
    diagnosis.warning("log", subject, log.error().text(),
                      "the first start of your program makes the journal; or correct its address");
    co_return;
  }
  if (!log) {
    diagnosis.problem("log", subject, log.error().text(),
                      "run this as the user of your program; `varve log verify` tells more");
    co_return;
  }
  diagnosis.fine("log", subject, fmt::format("committed up to txid {}", (*log)->end().txid.value));
  const Result<FoundFiles> images = co_await kind_of(journal).find_images(seams, journal);
  std::optional<TxId> newest;
  if (images && !images->names.empty()) newest = parse_image_name(images->names.back());
  if (images || images.error().code() == ErrorCode::kNotFound)
    judge_checkpoints(subject, **log, newest, diagnosis);
  else
    diagnosis.unknown("checkpoint", subject, images.error().text());
}

}  // namespace varve
