// Reads the committed transactions of a journal that resource managers write: for audits, and for
// change data capture.
//
//   varve::LogReaderOptions options;
//   options.journal = "quorum://h1:8485,h2:8485,h3:8485/rm1";
//   options.token = my_stored_token();  // empty at the first time
//   auto reader = varve::LogReader::open(options);
//   while (true) {
//     const auto entries = (*reader)->next();
//     if (!entries && entries.error().code() == varve::ErrorCode::kIo) continue;  // ask again
//     if (!entries) return complain(entries.error().text());
//     for (const varve::LogEntry& entry : *entries) use(entry);
//     my_store((*reader)->token());
//   }
//
// It follows the journal through fail-overs and changes of its members, and disturbs nobody. The
// log is purged behind images: a reader that stays away for too long misses transactions, and is
// told.
//
// It gives each transaction that the replicas have applied, once. That includes those which apply()
// has answered with "no": the log does not have the replies. It never gives a transaction that a
// leader skips. Only an operator can skip one that it has given, and skipped() tells of that.
// Varve 0.2.0 also logged repeats. A reader that begins after the original gives such a repeat.
//
// A transaction comes when the log shows that its leader has applied it, which takes up to two
// seconds. After a crash of the leader, the last transactions come when the next leader has begun.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "varve/error.h"
#include "varve/log_sink.h"
#include "varve/store.h"
#include "varve/submission.h"
#include "varve/tls_files.h"
#include "varve/types.h"

namespace varve {

struct LogReaderOptions {
  std::string journal;  // the address of a journal of any kind, or of a copy of one
  TlsFiles tls;         // for journal nodes that ask for certificates; these need the right to read
  std::string token;    // go on behind this place; empty: begin with the oldest that is there
  TxId from;            // leave out those before this one; next() fails if this txid is purged
  LogSink log;          // empty: nothing is logged
  StoreOpener stores;   // as Options::stores
  bool with_expiries = false;  // also gives an entry for each expiry of timers (varve/timers.h)
};

// The replicas call the set's function for it, unless a transaction after `set_by` has set or
// cancelled that timer. Such a transaction can overtake an expiry.
struct ExpiredTimer {
  std::string set;
  std::string key;
  TxId set_by;
};

struct LogEntry {
  TxId txid;
  Epoch epoch;                // of its writer
  std::uint64_t wall_us = 0;  // the writer's clock, microseconds since 1970
  Bytes transaction;          // as it was submitted, 8-byte aligned
  std::optional<SubmissionId> id{};  // of a numbered one
  std::vector<ExpiredTimer> expired{};  // not empty: it is an expiry, and `transaction` is empty
  std::string submitter{};              // as submitter_of() in varve/state_machine.h
};

class LogReader {
 public:
  // Errors: kInvalidArgument: an option is wrong; kIo: nobody answers, or the certificates cannot
  // be read; kForeign: the token is of another journal; kNotFound: there is no such journal.
  static Result<std::unique_ptr<LogReader>> open(LogReaderOptions options);
  virtual ~LogReader() = default;

  // Waits for the next transactions, at most so long; none: nothing was committed meanwhile. Txids
  // ascend, and those of Varve's other records are left out. What it gives is valid until the next
  // call. One thread at a time.
  // Errors: kIo: nobody answers: call again. kNotFound: the next ones were purged before they were
  // read. kDamaged: the journal has another history than this reader has seen. kNewerLayout: only a
  // newer version can read on.
  virtual Result<std::vector<LogEntry>> next(
      std::chrono::milliseconds patience = std::chrono::hours(1)) = 0;

  // The place behind all that next() gave, as a short text for LogReaderOptions::token.
  virtual std::string token() const = 0;

  // The transactions that the last next() has found to be skipped, and that were given out before:
  // by this reader, or before its token. No replica has their effects any more. next() returns for
  // them also without an entry.
  virtual std::vector<TxId> skipped() const { return {}; }
};

}  // namespace varve
