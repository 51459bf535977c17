// Reads that do not go through the log: any fit replica answers them from a view of its state.
//
//   varve::Result<varve::Answer> answer = client->query(question);  // linearizable
//   answer = client->query(question, varve::AtLeast{done->txid});   // sees this write
//
// StateMachine::query() gives the answers: docs/programming/clients.md.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <variant>

#include "varve/error.h"
#include "varve/state_machine.h"
#include "varve/types.h"

namespace varve {

// Asks for a view that has this transaction. A client sees its own changes in this way.
struct AtLeast {
  TxId txid;
  std::chrono::milliseconds within{1000};  // 0 .. 1 h
};

// Asks for a view that shows every transaction that was acknowledged to any client before the call.
// Such a view costs a question to the journal.
struct Latest {
  std::chrono::milliseconds within{1000};  // 0 .. 1 h
};

// How new the view of a query must be. `within` is how long one replica waits for that view.
using Freshness = std::variant<Latest, AtLeast>;

// A larger question fails with kTooLarge.
inline constexpr std::size_t kQuestionBytesMax = 128U << 10;

struct Answer {
  TxId txid;  // of the view that has answered
  Reply reply;
};

// For query() and for the function of a call: the name in the caller's certificate. The name is
// empty without TLS, and for the replica's own process. Watches share an answer among callers only
// if the query has not asked for the name. Throws std::logic_error on any other thread.
const std::string& caller_of_query();

using WallTime = std::chrono::sys_time<std::chrono::microseconds>;

// For query() and for the function of a call: the wall clock of this replica when it began to
// answer. A watch whose query asks for the time runs again each second. Throws std::logic_error on
// any other thread.
WallTime query_time();

// The function must neither block nor throw.
using QueryCompletion = std::function<void(Result<Answer>)>;

// An answer that a watcher has already. The default means: no answer yet.
struct SeenAnswer {
  TxId txid;
  std::uint64_t tag = 0;  // equal replies have equal tags, and none has 0

  static SeenAnswer of(const Answer& answer);
};

// A watch lasts until the last copy of this handle is dropped: see varve/watch.h.
struct [[nodiscard]] QueryWatch {
  std::shared_ptr<void> keeper;
};

}  // namespace varve
