// Seam to the threads that serve the connections of a replica. Each thread has an event loop.
// Thread 0 is the replica's own loop, and this base class has no other thread.
//
// Threads: each function says which thread calls it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "base/seams.h"
#include "base/tasks.h"

namespace varve {

class IoThreads {
 public:
  static constexpr unsigned kLoop = 0;

  struct Handshakes {
    bool all_are_clients = false;  // the port's peers cannot say that they are clients
    std::atomic<std::uint64_t>* failed = nullptr;  // counts those that fail
  };

  explicit IoThreads(Seams of_loop) : seams_(of_loop) {}
  virtual ~IoThreads() noexcept(false) {}  // NOLINT(modernize-use-equals-default): it may throw
  KJ_DISALLOW_COPY(IoThreads);

  // --- Any thread ---

  // The loop counts too.
  virtual unsigned count() const { return 1; }
  virtual Clock& clock(unsigned /*thread*/) { return seams_.clock; }
  // Runs `work` later on that thread, in the order of posting. `work` must not throw.
  virtual void post(unsigned /*thread*/, std::function<void()> work) {
    posts_.add(kj::evalLater(std::move(work)));
  }

  // --- The loop ---

  // The loop serves this many connections itself, so that a lone client waits for no hand-over.
  virtual unsigned connections_of_loop() const { return 0; }
  // Blocks until `work` has run on that thread. Work that was posted earlier may run later.
  virtual void run_and_wait(unsigned /*thread*/, const std::function<void()>& work) { work(); }
  // The connections of this listener still need with_handshakes().
  virtual kj::Promise<kj::Own<Listener>> listen(std::string address) {
    return seams_.network.listen(std::move(address));
  }
  // Takes a new connection from the loop. The named thread calls the result once, and gets the
  // connection. Throws when the process has no descriptor left.
  virtual std::function<Accepted()> move_to(unsigned /*thread*/, Accepted accepted) {
    return [held = std::make_shared<Accepted>(kj::mv(accepted))] { return kj::mv(*held); };
  }

  // --- The named thread ---

  // Adds TLS, if the replica has certificates.
  virtual kj::Own<Listener> with_handshakes(unsigned /*thread*/, kj::Own<Listener> plain,
                                            Handshakes /*manner*/) {
    return plain;
  }

 private:
  Seams seams_;
  Tasks posts_;
};

}  // namespace varve
