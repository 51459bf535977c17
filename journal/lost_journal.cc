#include "journal/lost_journal.h"

#include <fmt/format.h>

#include "base/open_names.h"
#include "base/result.h"

namespace varve {
namespace {

constexpr int kEqualFindings = 3;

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

Task<Error> audit_until_lost(std::function<kj::Promise<void>()> pause,
                             std::function<Task<Result<void>>()> audit) {
  while (true) {
    const Result<void> whole = co_await audit();
    if (!whole && is_journal_lost(whole.error())) co_return whole.error();
    co_await pause();
  }
}

}  // namespace varve
