#include "journal/lost_journal.h"

#include <fmt/format.h>

#include <utility>

#include "base/open_names.h"
#include "base/result.h"

namespace varve {
namespace {

constexpr int kEqualFindings = 3;
constexpr std::chrono::milliseconds kStartCheckPause{50};

Task<Result<std::string>> finding_of(Task<Result<void>> check) {
  const Result<void> passed = co_await std::move(check);
  if (passed) co_return std::string();
  if (!is_journal_lost(passed.error()) && blames_the_journal(passed.error()))
    co_return passed.error().text();
  co_return fail(passed.error());
}

}  // namespace

Error journal_lost(std::string_view finding) {
  return {ErrorCode::kDamaged,
          fmt::format("the journal has lost data: {}; put back what is missing, or make a journal "
                      "of the state that a replica has saved (docs/operating/failures.md)",
                      finding),
          ErrorCause::kJournalLost};
}

bool is_journal_lost(const Error& error) {
  return error.cause() == ErrorCause::kJournalLost || is_path_lost(error);
}

Task<Result<void>> confirm_loss(Clock& clock, std::chrono::nanoseconds pause, LossSearch search) {
  std::string before;
  for (int equal = 0;;) {
    CO_ASSIGN_OR_RETURN(const std::string finding, co_await search());
    if (finding.empty()) co_return ok();
    equal = finding == before ? equal + 1 : 1;
    if (equal == kEqualFindings) co_return fail(journal_lost(finding));
    before = finding;
    co_await clock.after(pause);
  }
}

bool blames_the_journal(const Error& error) {
  const ErrorCode code = error.code();
  return code == ErrorCode::kNotFound || code == ErrorCode::kForeign || code == ErrorCode::kDamaged;
}

Task<Result<void>> confirm_failed_start(Clock& clock, std::function<Task<Result<void>>()> check) {
  const LossSearch search = [&check] { return finding_of(check()); };
  co_return co_await confirm_loss(clock, kStartCheckPause, search);
}

Task<Result<TxId>> confirm_start(Clock& clock, std::function<Task<Result<TxId>>()> check) {
  TxId result;
  const auto attempt = [&]() -> Task<Result<void>> {
    CO_ASSIGN_OR_RETURN(result, co_await check());
    co_return ok();
  };
  CO_TRY(co_await confirm_failed_start(clock, std::cref(attempt)));
  co_return result;
}

Result<void> check_reaches(std::string_view place, LogPosition end, LogPosition needed) {
  const bool is_same_frame = needed.digest == Digest() || end.digest == needed.digest;
  if (end.txid > needed.txid || (end.txid == needed.txid && is_same_frame)) return ok();
  return fail(ErrorCode::kDamaged,
              fmt::format("a start would find that the log of {} ends at txid {}, and lacks newer "
                          "commits",
                          place, end.txid.value));
}

Task<Error> audit_until_lost(std::function<kj::Promise<void>()> pause,
                             std::function<Task<Result<void>>()> audit) {
  while (true) {
    const Result<void> whole = co_await audit();
    if (!whole && is_journal_lost(whole.error())) co_return whole.error();
    co_await pause();
  }
}

}  // namespace varve
