// Serves the status pages on a separate thread, so that they answer while the node's loop waits for
// a disk.
//
// Owns:    the thread, its event loop, the listener.
// Threads: made and destroyed on the node's loop.
#pragma once

#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/real/real_seams.h"
#include "journal/health/node_line.h"
#include "journal/node/copy/node_status.h"
#include "varve/error.h"
#include "varve/log_sink.h"

namespace varve {

struct PagesOptions {
  std::string address;                          // host:port
  std::vector<std::string> hosts;               // see PageHosts
  std::function<std::string()> more_metrics{};  // may be empty; called on the new thread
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
