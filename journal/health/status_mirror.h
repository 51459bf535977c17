// Gives the node's status to callers that must not wait for the node: a new status if the node
// answers quickly, else the last one with its age.
//
// Owns:    the last status.
// Threads: one event loop's, which is not the node's.
// Bounds:  at most one request for the status is under way. A caller waits at most 250 ms, but
//          without a limit for the first status.
#pragma once

#include <kj/async.h>

#include <functional>
#include <optional>

#include "base/clock.h"
#include "base/task.h"
#include "base/tasks.h"
#include "journal/node/copy/node_status.h"

namespace varve {

struct MirrorSources {
  std::function<kj::Promise<NodeStatus>()> status;  // may take any time
  std::function<kj::Promise<void>()> touch;         // resolves when the node's loop has run once
};

class StatusMirror {
 public:
  StatusMirror(Clock& clock, MirrorSources sources);
  KJ_DISALLOW_COPY(StatusMirror);

  // The result has `age_us` and `silent_us`.
  kj::Promise<NodeStatus> status();

 private:
  Task<void> touch_now_and_then();
  Task<void> ask();
  kj::Promise<NodeStatus> reflect() const;

  Clock& clock_;
  MirrorSources sources_;
  std::optional<NodeStatus> last_;
  std::chrono::nanoseconds last_at_{0};
  // Set while a request for the status, or a touch, is under way.
  std::optional<std::chrono::nanoseconds> asked_at_;
  std::optional<std::chrono::nanoseconds> touched_at_;
  kj::ForkedPromise<void> answered_;
  Tasks tasks_;  // last: they end before the members that they use
};

}  // namespace varve
