// One listening port of a replica, on all threads that serve connections. One thread accepts each
// connection, and gives it to the thread with the fewest. That thread does the handshake, and
// serves the connection for its whole life.
//
// Owns:    the listener, and on each thread a Part.
// Threads: the loop's. A Part is made, used and destroyed on its own thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/io_threads.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "library/port/io_link.h"
#include "library/port/port_load.h"

namespace varve {

class IoPort {
 public:
  // Serves the connections of one thread.
  class Part {
   public:
    virtual ~Part() noexcept(false) {}  // NOLINT(modernize-use-equals-default): it may throw
    virtual void serve(Accepted accepted) = 0;
  };

  // The referenced objects outlive the port. Each thread calls the functions.
  struct Options {
    std::function<kj::Own<Part>(const std::shared_ptr<IoLink>&)> make_part;
    PortLoad& load;
    bool measures_load = false;  // only a program with timers needs that
    // Its peers cannot say that they are clients, and a request costs too much for the loop.
    bool is_http = false;
    unsigned accepting_thread = IoThreads::kLoop;  // the listener belongs to that thread
    DescriptorPool* pool = nullptr;                // see Listener::borrow_from()
    std::atomic<std::uint64_t>* failed_handshakes = nullptr;
    std::function<void(const std::string& why)> on_failed_accept{};
  };

  IoPort(IoThreads& threads, kj::Own<Listener> listener, Options options);
  // Blocks until each thread has ended its connections. Call stop() first: a thread may be in the
  // program's validate(), which may wait for the loop.
  ~IoPort() noexcept(false);
  KJ_DISALLOW_COPY(IoPort);

  // Runs `work` on each thread, with the result of make_part. After stop() it does nothing.
  template <typename OwnPart>
  void tell_all(std::function<void(OwnPart&)> work) {
    tell_parts([work = std::move(work)](Part& part) { work(static_cast<OwnPart&>(part)); });
  }
  // Resolves when each thread has run all that the loop has handed over so far.
  Task<void> when_all_have_heard();
  // Lets the last answers leave, and closes the port and its connections.
  Task<void> stop();

 private:
  class Arrivals;
  struct Thread;

  void open(Thread& thread, kj::Own<Listener> plain);
  Task<void> accept_all(Listener& listener, Clock& clock, std::function<void(Accepted)> take,
                        bool deals = false);
  Task<void> begin_dealing();
  void deal(Accepted accepted);
  void tell_parts(const std::function<void(Part&)>& work);

  IoThreads& threads_;
  const Options options_;
  std::vector<std::unique_ptr<Thread>> all_;
  std::uint64_t questions_ = 0;
  Signal heard_;
  Tasks tasks_;  // destroyed first
};

}  // namespace varve
