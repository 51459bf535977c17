// The threads "varve-io-N", which serve the connections of a replica beside its loop. They use the
// certificates of the loop, and follow each change of those.
//
// Threads: the loop makes and destroys this object. The object outlives the listeners that it gave.
#pragma once

#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "base/io_threads.h"
#include "base/loop/loop_thread.h"

namespace varve {

// The number of threads for a process that may use so many cores.
unsigned io_threads_for(unsigned cores);

class RealIoThreads final : public IoThreads {
 public:
  // If the system refuses a thread, the log says so, and the other threads do its work.
  // With `only_for_http` the loop keeps all connections of the clients' port.
  RealIoThreads(LoopThread& loop, unsigned wanted, bool only_for_http = false);
  ~RealIoThreads() noexcept(false) override;

  unsigned count() const override { return static_cast<unsigned>(threads_.size()); }
  Clock& clock(unsigned thread) override { return loop_of(thread).seams().clock; }
  void post(unsigned thread, std::function<void()> work) override {
    loop_of(thread).post(std::move(work));
  }
  unsigned connections_of_loop() const override;
  void run_and_wait(unsigned thread, const std::function<void()>& work) override;
  kj::Promise<kj::Own<Listener>> listen(std::string address) override;
  std::function<Accepted()> move_to(unsigned thread, Accepted accepted) override;
  kj::Own<Listener> with_handshakes(unsigned thread, kj::Own<Listener> plain,
                                    Handshakes manner) override;

  // For a thread that is none of these. The listener belongs to `thread`, and must end there.
  Result<kj::Own<Listener>> listen_on(unsigned thread, const std::string& address);

  // For the named thread. True: the replica has a certificate that clients accept for this host.
  bool is_certified_for(unsigned thread, std::string_view host) const;

  LoopThread& loop_of(unsigned thread) { return thread == kLoop ? loop_ : *threads_[thread]->own; }

 private:
  struct Thread {
    // Only the thread itself uses these two. The context is null without TLS.
    TlsNetwork::Credentials credentials;
    std::set<TlsNetwork*> ports;
    std::unique_ptr<LoopThread> own;  // null: it is the replica's loop; ends first
  };

  void pass_on_credentials();

  LoopThread& loop_;
  const bool only_for_http_;
  std::vector<std::unique_ptr<Thread>> threads_;
};

}  // namespace varve
