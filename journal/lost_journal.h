// Detects and reports that a journal has lost data: the journal was emptied, was rolled back to an
// older copy, or lacks a file or an object that the next start needs. The state of the process that
// finds the loss may then be the only copy of that data.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/task.h"
#include "varve/error.h"
#include "varve/types.h"

namespace varve {

// Makes a kDamaged error with the cause kJournalLost. `finding` says what is missing.
Error journal_lost(std::string_view finding);
// Also true if an open file of the journal is no longer found under its path.
bool is_journal_lost(const Error& error);

// Searches for lost data, and describes the first loss that it finds. Empty: nothing is missing.
using LossSearch = std::function<Task<Result<std::string>>()>;

// A search races with renames, trims and purges. So a loss counts only when three searches in a row
// report the same finding. Errors: journal_lost(), and those of `search`.
Task<Result<void>> confirm_loss(Clock& clock, std::chrono::nanoseconds pause, LossSearch search);

// True if this error of a start blames the journal's data, and not the way to that data.
bool blames_the_journal(const Error& error);
// confirm_loss() for a check of the start, whose errors are the findings.
Task<Result<void>> confirm_failed_start(Clock& clock, std::function<Task<Result<void>>()> check);
// The same for a check that has a result.
Task<Result<TxId>> confirm_start(Clock& clock, std::function<Task<Result<TxId>>()> check);
// kDamaged if a log that ends at `end` lacks the committed frame at `needed`. A digest of zero
// stands for any frame.
Result<void> check_reaches(std::string_view place, LogPosition end, LogPosition needed);

// Runs `audit` at once and after each `pause`, until an audit reports a loss. Other errors are
// ignored, because they do not prove a loss.
Task<Error> audit_until_lost(std::function<kj::Promise<void>()> pause,
                             std::function<Task<Result<void>>()> audit);

}  // namespace varve
