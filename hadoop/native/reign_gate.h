// Submits each transaction only in the reign for which it was made. A replica can lose its role and
// win it again before the ResourceManager notices, and another one may have led in between. The
// ResourceManager must not write then, because its state is old.
//
// Threads: any; submit() never waits for the replica. The order of submissions is kept.
// Errors:  each transaction is answered in the event queue; kFenced: its reign is over.
#pragma once

#include <mutex>
#include <string>
#include <vector>

#include "hadoop/native/java_parts.h"
#include "library/replica/callback_thread.h"
#include "varve/replica.h"

namespace varve::hadoop {

bool leads_in(const Status& status, Epoch reign);

class ReignGate {
 public:
  ReignGate(Replica& replica, EventQueue& events) : replica_(replica), events_(events) {}

  void submit(Epoch reign, std::uint64_t number, Bytes transaction);

 private:
  struct Waiting {
    Epoch reign;
    std::uint64_t number;
    std::string transaction;
  };
  void pass_on_the_loop();

  Replica& replica_;
  EventQueue& events_;
  std::mutex mutex_;
  std::vector<Waiting> waiting_;
  CallbackThread thread_{"varve-gate"};  // destroyed first
};

}  // namespace varve::hadoop
