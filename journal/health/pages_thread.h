// Serves the status pages on a separate thread, so that they answer while the node's loop waits for
// a disk.
//
// Owns:    the thread, its event loop, the listener.
// Threads: made and destroyed on the node's loop.
#pragma once

#include <kj/async.h>
#include <kj/memory.h>

#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/real/loop_mailbox.h"
#include "base/real/real_seams.h"
#include "base/tasks.h"
#include "journal/node/copy/node_status.h"
#include "varve/error.h"
#include "varve/log_sink.h"

namespace varve {

// Carries requests from one event loop to the node, which runs on another.
//
// Owns:    at the asker's end the waiting requests, at the node's end the answers in progress.
// Threads: as the sections say. The node's thread must release the last reference.
// Errors:  while the node's loop is blocked there is no answer: the asker must use a timeout.
class NodeLine : public std::enable_shared_from_this<NodeLine> {
 public:
  // `status` is called on the node's loop, which must outlive this object.
  NodeLine(LoopMailbox& node, std::function<kj::Promise<NodeStatus>()> status)
      : node_(node), status_(std::move(status)) {}

  // --- The asker's loop ---
  void attach(LoopMailbox& asker);
  void detach();
  // Precondition of both: attached.
  kj::Promise<NodeStatus> status();
  // Resolves when the node's loop has run once.
  kj::Promise<void> touch();

  // --- The node's loop ---
  // After this call no request is answered.
  void hang_up();

 private:
  using Answer = std::optional<NodeStatus>;

  kj::Promise<Answer> ask(bool for_status);
  void deliver(std::uint64_t number, Answer answer);

  void take_up(std::uint64_t number, bool for_status);
  void answer(std::uint64_t number, Answer answer);

  LoopMailbox& node_;
  const std::function<kj::Promise<NodeStatus>()> status_;

  std::mutex mutex_;
  LoopMailbox* asker_ = nullptr;  // under mutex_

  // The asker's. Fulfillers never leave its loop; the node identifies a request by its number.
  std::uint64_t asked_ = 0;
  std::map<std::uint64_t, kj::Own<kj::PromiseFulfiller<Answer>>> waiting_;

  // The node's.
  bool hung_up_ = false;
  Tasks answering_;
};

struct PagesOptions {
  std::string address;                          // host:port
  std::vector<std::string> hosts;               // see PageHosts
  std::function<std::string()> more_metrics{};  // may be empty; called on the new thread
  std::function<std::string()> why_restart{};   // the same; see PageSources
};

class PagesThread {
 public:
  // `status` is called on the node's loop, `log` also on the new thread. `node` and `log` must
  // outlive the thread.
  static Result<std::unique_ptr<PagesThread>> start(PagesOptions options, LoopMailbox& node,
                                                    std::function<kj::Promise<NodeStatus>()> status,
                                                    const LogSink& log);
  // Use start().
  PagesThread(PagesOptions options, std::shared_ptr<NodeLine> line, const LogSink& log)
      : options_(std::move(options)), line_(std::move(line)), log_(log) {}
  ~PagesThread();
  KJ_DISALLOW_COPY(PagesThread);

  unsigned port() const { return port_; }

 private:
  void run(std::promise<Result<void>>& started);
  void serve(RealSeams& real, std::promise<Result<void>>& started);

  const PagesOptions options_;
  const std::shared_ptr<NodeLine> line_;
  const LogSink& log_;
  std::thread thread_;

  // Set before start() returns, valid until the thread ends.
  unsigned port_ = 0;
  LoopMailbox* mailbox_ = nullptr;
  kj::PromiseFulfiller<void>* stop_ = nullptr;
};

}  // namespace varve
