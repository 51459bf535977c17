// Implements JournalKind::open(). A replica that has used a journal neither creates nor joins
// another one (S26).
#include <fmt/format.h>

#include <memory>

#include "base/result.h"
#include "base/uuid.h"
#include "journal/directory_member.h"
#include "journal/kinds/format_advice.h"
#include "journal/kinds/journal_kind.h"

namespace varve {
namespace {

using RecalledJournal = Result<std::optional<UsedJournal>>;

std::string advice_for(const UsedJournal& used, const std::string& images) {
  return fmt::format(
      "{} belongs to the journal of namespace {}, lineage {}{}{}: correct the address, or restore "
      "that journal from a backup; for any other journal, also a restored one, empty that "
      "directory",
      images, to_hex(used.namespace_id), used.lineage, used.address.empty() ? "" : ", last at ",
      used.address);
}

// Explains why the missing journal was not created.
Error not_made(const Error& missing, const RecalledJournal& used, const std::string& images,
               const std::string& advice) {
  if (!used)
    return {used.error().code(), fmt::format("{}, and this replica may have used one: {}",
                                             missing.text(), used.error().text())};
  if (const std::optional<UsedJournal>& journal = *used)
    return {ErrorCode::kForeign,
            fmt::format("{}, but {}", missing.text(), advice_for(*journal, images)),
            ErrorCause::kNoJournal};
  return {missing.code(), fmt::format("{}: {}", missing.text(), advice), ErrorCause::kNoJournal};
}

// Accepts a higher lineage, because a repair begins one. A lower lineage is a history that a repair
// has abandoned.
Result<void> check_is_used(const UsedJournal& found, const UsedJournal& used,
                           const std::string& images) {
  if (found.namespace_id == used.namespace_id && found.lineage >= used.lineage) return ok();
  return fail(ErrorCode::kForeign,
              fmt::format("the address leads to the journal of namespace {}, lineage {}, but {}",
                          to_hex(found.namespace_id), found.lineage, advice_for(used, images)));
}

UsedJournal used_journal_of(const Journal& journal, std::string address) {
  std::erase_if(address, [](char c) { return c == '\n' || c == '\r'; });
  return {journal.namespace_id(), journal.lineage(), std::move(address)};
}

// A failed write is only logged, so that a full disk does not keep a replica from starting.
Task<void> remember_used(Seams seams, std::string images, UsedJournal used) {
  const Result<UsedJournal> noted = co_await read_used_journal(seams.disk, images);
  // A command has no address in its options, and leaves the one that the replica has noted.
  if (noted && used.address.empty()) used.address = noted->address;
  if (noted && *noted == used) co_return;
  const Result<void> written = co_await write_used_journal(seams.disk, images, used);
  if (!written)
    seams.log(LogLevel::kWarning, written.error().within("noting which journal is used").text());
}

Task<Result<OpenedJournal>> open_the_same(Seams seams, JournalUrl url, const Options& options,
                                          std::string images,
                                          std::shared_ptr<std::optional<UsedJournal>> used) {
  CO_ASSIGN_OR_RETURN(OpenedJournal opened,
                      co_await kind_of(url).open(seams, url, options, images, *used));
  *used = used_journal_of(*opened.journal, options.journal);
  co_return kj::mv(opened);
}

}  // namespace

Error unfinished_at(const std::string& place) {
  return {ErrorCode::kBusy,
          fmt::format("{} is an unfinished move or restore: {}", place, kAdviceWhenUnfinished)};
}

Task<Result<OpenedJournal>> JournalKind::open(Seams seams, JournalUrl url, const Options& options,
                                              std::string images,
                                              std::optional<UsedJournal> before) const {
  RecalledJournal used = before;
  if (!before) used = co_await recall_used_journal(seams.disk, images);
  Options allowed = options;
  allowed.create_if_missing = options.create_if_missing && used && !*used;
  Result<OpenedJournal> opened = co_await open_any(seams, url, allowed, images);
  if (!opened && opened.error().cause() == ErrorCause::kNoJournal)
    co_return fail(not_made(opened.error(), used, images, format_advice(url, options)));
  if (!opened) co_return fail(opened.error());
  const UsedJournal found = used_journal_of(*opened->journal, options.journal);
  // A read that has failed may succeed now, and the record is about to be replaced.
  if (!used) used = co_await recall_used_journal(seams.disk, images);
  if (!used)
    seams.log(LogLevel::kWarning,
              used.error().within("not checked that this replica has used this journal").text());
  if (const auto proof = used.value_or(std::nullopt)) CO_TRY(check_is_used(found, *proof, images));
  co_await remember_used(seams, images, found);
  co_return kj::mv(opened);
}

JournalOpener journal_opener(Seams seams, JournalUrl url, const Options& options,
                             std::string images) {
  return [seams, url = std::move(url), &options, images = std::move(images),
          used = std::make_shared<std::optional<UsedJournal>>()] {
    return open_the_same(seams, url, options, images, used);
  };
}

}  // namespace varve
