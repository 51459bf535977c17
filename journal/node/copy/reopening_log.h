// The log of one copy. A log that has failed is opened again: the part that it can prove goes to
// new files, if the disk takes them (protocol R21).
//
// Owns:    the log, and the turns of those that change it.
// Threads: the event loop's.
// Errors:  while failure() says something, nothing can be asked of the log but to read its state.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/seams.h"
#include "base/task.h"
#include "base/tasks.h"
#include "base/turns.h"
#include "editlog/log/local_log.h"
#include "journal/node/copy/copy_options.h"

namespace varve {

class ReopeningLog {
 public:
  // `on_replaced` is called when a newly opened log has taken the place of a failed one.
  ReopeningLog(Seams seams, const CopyOptions& options, kj::Own<LocalLog> log,
               std::function<void()> on_replaced);
  ~ReopeningLog() noexcept(false);
  KJ_DISALLOW_COPY(ReopeningLog);

  LocalLog* operator->() const { return log_.get(); }
  LocalLog& operator*() const { return *log_; }
  // For those that go on reading a log that was replaced.
  const std::shared_ptr<LocalLog>& shared() const { return log_; }

  // Rises each time the log is opened again. Only then can it lose frames without an order.
  std::uint64_t generation() const { return generation_; }

  // Why the log cannot be used now; nullopt: it is well.
  const std::optional<Error>& failure() const { return failure_; }
  bool closing() const { return closing_; }
  bool usable() const { return !failure_ && !closing_; }

  // Of those that change the end of the log: appends, promises, cuts.
  Turns& turns() { return turns_; }
  bool is_changing() const { return turns_.taken(); }
  // Of those that change what is below: purging and mending. Whoever needs both turns takes this
  // one first.
  Turns& maintenance() { return maintenance_; }

  // Opens the log again, so that recovery looks at its damage. Precondition: usable().
  void reopen(const std::string& reason);
  // The same; and the log gives up the damage in its newest segment with everything behind it. Its
  // tail is unknown then (protocol R28).
  void reopen_without_hole(const std::string& reason);

  // From now on a log that fails is not opened again.
  void begin_closing() { closing_ = true; }

 private:
  void watch();
  Task<void> open_again();

  Seams seams_;
  const std::string journal_;
  const std::string directory_;
  const std::chrono::nanoseconds delay_min_;
  LocalLogOptions options_;
  std::function<void()> on_replaced_;
  std::shared_ptr<LocalLog> log_;
  std::uint64_t generation_ = 0;
  std::optional<Error> failure_;
  std::chrono::nanoseconds delay_;
  bool closing_ = false;
  Turns turns_;
  Turns maintenance_;
  kj::Promise<void> watch_ = nullptr;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
