// Whether an open log takes further work: not after a change of it has failed, nor once it is
// closed.
//
// Threads: the event loop's.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <optional>
#include <string>

#include "varve/error.h"
#include "varve/log_sink.h"

namespace varve {

class LogHealth {
 public:
  // `path` is the log's directory, for error texts.
  LogHealth(const LogSink& log, std::string path);

  // The reason to refuse further work, if there is one.
  Result<void> usable() const;
  Result<void> not_closed() const;

  // The first error of a change. It is final: the log must be reopened.
  const std::optional<Error>& failure() const { return failure_; }
  kj::Promise<Error> when_failed() { return failed_.addBranch(); }
  void fail_with(const Error& error);
  void dropped_half_way() {
    fail_with(Error(ErrorCode::kIo, "a change was dropped half way: reopen the log"));
  }
  // Gives back `result`, the result of a change. An error in it is final.
  Result<void> note(Result<void> result);

  bool closed() const { return closed_; }
  void close() { closed_ = true; }

 private:
  const LogSink& log_;
  std::string path_;
  std::optional<Error> failure_;
  bool closed_ = false;
  kj::Own<kj::PromiseFulfiller<Error>> failing_;
  kj::ForkedPromise<Error> failed_ = nullptr;
};

}  // namespace varve
