// Errors of the outside world (disk, bytes, peers, callers) are values: Result<T> is the value or
// an Error. The compiler warns when a Result is dropped.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "varve/types.h"

namespace varve {

enum class ErrorCode : std::uint8_t {
  kIo,               // the operating system failed a read, write, sync or rename
  kNoSpace,          // the disk is full, or only the reserve is left
  kReadOnly,         // the file system is read-only
  kPermission,       // missing rights
  kNotFound,         // the file, directory, segment or transaction does not exist
  kExists,           // it exists already
  kLocked,           // another process holds the directory
  kDamaged,          // bytes that were written are not what they were
  kForeign,          // of another namespace or another kind
  kNewerLayout,      // written by a newer Varve
  kTooLarge,         // above a configured bound; only this operation failed
  kInvalidArgument,  // wrong usage by the caller
  kBusy,             // not now, as when the queue is full; try again
  kClosed,           // closed, or closing
  kFenced,           // a writer of a higher epoch has taken over
  // Nobody knows yet whether it is durable: ask Engine::outcome() with the ticket.
  kOutcomeUnknown,
  kRefused,    // the state machine, a peer or a rule said no
  kNotActive,  // this replica is a standby (varve/replica.h): ask the active one
  // Of numbered transactions only (varve/submission.h).
  kExpired,     // it, or its client, is forgotten
  kOutOfOrder,  // one before it is missing, or its number belongs to another transaction
};

// The enumerator's name without the k, in snake_case: "no_space".
std::string_view to_string(ErrorCode code);

// Why an operation failed, where one code has several reasons. Code that must tell errors apart
// asks for the cause, and never reads the text. Only kSkipped crosses the wire. Each other cause
// stays in its process.
enum class ErrorCause : std::uint8_t {
  kNone,         // the code says all that is known
  kPurged,       // the log no longer has the transactions; a newer image has their effect
  kNoJournal,    // the address holds no journal; a format, a move or a restore may bring one
  kJournalLost,  // the journal lacks data that it had, and that the next start needs
  kPathLost,     // an open file or directory was deleted, moved or mounted over
  kStaleHandle,  // a file server no longer knows an open file (ESTALE)
  kSkipped,      // of kRefused: apply() has failed, and the transaction has used up its number
};

// Its text is one line: what was being done, to which file or peer, at which offset or txid, what
// was expected and found, and what to do next.
class [[nodiscard]] Error {
 public:
  Error(ErrorCode code, std::string text) : code_(code), text_(std::move(text)) {}
  Error(ErrorCode code, std::string text, ErrorCause cause)
      : code_(code), cause_(cause), text_(std::move(text)) {}

  ErrorCode code() const { return code_; }
  ErrorCause cause() const { return cause_; }
  const std::string& text() const { return text_; }

  // Of kOutcomeUnknown only: what to ask Engine::outcome() about.
  const std::optional<Ticket>& ticket() const { return ticket_; }
  Error with_ticket(Ticket ticket) const {
    Error error = *this;
    error.ticket_ = ticket;
    return error;
  }

  // The same error under another code. It keeps its cause.
  Error with_code(ErrorCode code) const { return {code, text_, cause_}; }

  // The same error with what the caller was doing put before it: "opening the journal: ...".
  Error within(std::string_view doing) const {
    Error error = *this;
    error.text_ = std::string(doing) + ": " + text_;
    return error;
  }

 private:
  ErrorCode code_;
  ErrorCause cause_ = ErrorCause::kNone;
  std::string text_;
  std::optional<Ticket> ticket_;
};

template <typename T>
using Result = std::expected<T, Error>;

inline std::unexpected<Error> fail(ErrorCode code, std::string text) {
  return std::unexpected<Error>(Error(code, std::move(text)));
}
inline std::unexpected<Error> fail(ErrorCode code, std::string text, ErrorCause cause) {
  return std::unexpected<Error>(Error(code, std::move(text), cause));
}
inline std::unexpected<Error> fail(Error error) {
  return std::unexpected<Error>(std::move(error));
}

}  // namespace varve
