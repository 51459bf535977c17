// The event loop of one Client, with that client's own log and certificates.
//
// Completions run on the loop and may block, so each client has a loop of its own. Clients with
// ClientOptions::share_thread use eight loops together, and a loop ends with its last client. Those
// with the same files share their TLS. A client with its own stores shares none, because stores
// belong to a loop.
//
// Threads: any, unless a function says otherwise.
#pragma once

#include <kj/memory.h>

#include <memory>

#include "base/loop/loop_thread.h"
#include "varve/client.h"

namespace varve {

class ClientLoop {
 public:
  struct Shared;
  struct Certificates;

  // Errors: those of starting a thread, and of reading the certificates.
  static Result<std::unique_ptr<ClientLoop>> open(const ClientOptions& options);
  // Use open().
  ClientLoop(std::shared_ptr<Shared> shared, LogSink log);
  // Waits for all work that was posted to the loop before. Must not be called on the loop.
  ~ClientLoop() noexcept;
  KJ_DISALLOW_COPY(ClientLoop);

  LoopThread& thread() const;
  // Use the seams only on the loop. The exception is clock.now(), which any thread may call.
  Seams seams();

 private:
  Result<void> attach(const TlsFiles& tls);

  const std::shared_ptr<Shared> shared_;
  const LogSink log_;
  std::shared_ptr<Certificates>
      tls_;  // used only on the loop; null: the client has no certificates
};

}  // namespace varve
