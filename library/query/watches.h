// A watch is a chain of requests, each of which waits for an answer with another tag. The next
// request follows when the user has taken the answer, so no queue grows behind a slow reader (W3).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "base/clock.h"
#include "base/tasks.h"
#include "library/query/answer_budget.h"
#include "varve/query.h"

namespace varve {

// Gives the answer its tag.
Result<std::shared_ptr<SharedAnswer>> share_for_watches(Result<Answer> answer);

struct ChangeWait {
  std::string question;
  Freshness wanted;
  std::uint64_t tag = 0;
  SharedCompletion done;
  std::string caller{};
  std::uint64_t follows = 0;  // the request of this watch whose `done` runs now, or 0
};

// Serves such requests: the replica itself, or a client's connections.
//
// Threads: the event loop's. `done` is called once, and not from within add().
// Errors:  kNoSpace: the replica has too many. After that and kBusy another replica may serve it.
class ChangeSource {
 public:
  // Returns a number above 0.
  virtual std::uint64_t add(ChangeWait wait) = 0;
  // Its `done` is not called any more. An unknown number is ignored.
  virtual void remove(std::uint64_t number) = 0;

 protected:
  ~ChangeSource() = default;
};

// The watches of one Client or Replica, as varve/watch.h describes them.
//
// Threads: start() is any thread's, and close() the event loop's.
class Watches {
 public:
  // `post` runs a function on the loop. There `source` gives the source, or null after its end.
  Watches(Clock& clock, std::function<void(std::function<void()>)> post,
          std::function<ChangeSource*()> source);
  ~Watches() noexcept;
  KJ_DISALLOW_COPY(Watches);

  QueryWatch start(Bytes question, QueryCompletion on_answer, SeenAnswer seen,
                   std::string caller = {});
  // The same without a copy of each answer.
  QueryWatch start_shared(Bytes question, SharedCompletion on_answer, SeenAnswer seen,
                          std::string caller = {});
  // Ends each watch with kClosed. It must come before the destructor, if that runs on another
  // thread.
  void close();

 private:
  struct One;
  struct Door;

  void ask(const std::shared_ptr<One>& watch, std::uint64_t follows = 0);
  void take(const std::shared_ptr<One>& watch, Result<std::shared_ptr<SharedAnswer>> answer);
  void end(One& watch);

  Clock& clock_;
  const std::shared_ptr<Door> door_;  // a QueryWatch may outlive this object
  const std::function<ChangeSource*()> source_;
  std::map<std::uint64_t, std::shared_ptr<One>> all_;
  std::uint64_t started_ = 0;
  Tasks pauses_;
};

}  // namespace varve
