// What the sessions of one thread share: their way to the loop, and the thread's copy of what the
// loop knows of the replica's role.
//
// Threads: the thread's own. This object outlives its sessions.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "library/port/io_link.h"
#include "library/server/submit_context.h"

namespace varve {

class SessionThread {
 public:
  using Time = std::chrono::nanoseconds;
  using Wait = std::optional<std::list<Time>::iterator>;

  // The two referenced objects outlive this one. `oldest_wait` gets the time since which a session
  // owes answers to writes, or Time::max().
  SessionThread(SubmitContext& of_port, std::shared_ptr<IoLink> to_loop,
                std::atomic<Time>& oldest_wait)
      : shared(of_port), link(std::move(to_loop)), oldest_wait_(oldest_wait) {}
  ~SessionThread() noexcept { wake_for_writes(); }
  KJ_DISALLOW_COPY(SessionThread);

  // The role or the directory has changed.
  void hear(const submit_wire::ReplicaState& state, submit_wire::Directory directory);
  // Resolves when the loop has told its ReplicaState anew. So a replica whose loop hangs sends no
  // heartbeat (U21).
  kj::Promise<void> refresh();
  // It may be outdated. The queue has the last word on the term (U3).
  const submit_wire::ReplicaState& state() const { return state_; }
  const submit_wire::Directory& directory() const { return directory_; }
  kj::Promise<void> when_changed() { return changed_.wait(); }

  // The queries of one turn go to the loop together, and so they share a view and a worker.
  void ask(Query query);
  // Puts a write into the queue. The loop wakes once for all writes of a batch. False: the queue is
  // full.
  bool submit(Submission submission, Engine::Completion& done);

  // A session's wait for the answers to its writes begins anew, or ends (R107).
  void note_wait(Wait& wait, bool goes_on);

  SubmitContext& shared;
  const std::shared_ptr<IoLink> link;
  Clock& clock = link->clock();

 private:
  Task<void> when_batch_is_whole(std::function<std::size_t()> size);
  void pass_queries_on();
  void wake_for_writes();

  submit_wire::ReplicaState state_;
  submit_wire::Directory directory_;
  Signal changed_;
  bool asks_for_state_ = false;
  Signal refreshed_;
  std::vector<Query> queries_;
  std::size_t writes_ = 0;  // for which the loop was not woken yet
  std::list<Time> waits_;   // the oldest first
  std::atomic<Time>& oldest_wait_;
  // The answer to refresh() may come after the end of this object.
  const std::shared_ptr<const void> life_ = std::make_shared<char>();
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
