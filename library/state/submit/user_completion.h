// A user's completion, as the engine keeps it.
//
// Errors: it must not throw. When it does, the process ends with a text that names the transaction
//         and what was thrown: the transaction is committed, and nobody is left who could be told.
#pragma once

#include <chrono>
#include <utility>

#include "varve/engine.h"

namespace varve {

class UserCompletion {
 public:
  explicit UserCompletion(Engine::Completion done, std::chrono::nanoseconds submitted_at = {})
      : done_(std::move(done)), submitted_at_(submitted_at) {}

  std::chrono::nanoseconds submitted_at() const { return submitted_at_; }  // 0: unknown

  void operator()(Committed&& committed) const {
    const TxId txid = committed.txid;
    try {
      done_(std::move(committed));
    } catch (...) {
      threw(txid);
    }
  }
  void operator()(std::unexpected<Error>&& refused) const {
    try {
      done_(std::move(refused));
    } catch (...) {
      threw(TxId{});
    }
  }

 private:
  // Within a handler. `txid`: 0 of a transaction that failed.
  [[noreturn]] static void threw(TxId txid);

  Engine::Completion done_;
  std::chrono::nanoseconds submitted_at_;
};

}  // namespace varve
