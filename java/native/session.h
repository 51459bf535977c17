// The native half of Session.java: a Service with a state machine in Java, or a Client.
//
// Threads: any. Session.java calls stop() when no other call is under way, and then only events().
// Errors:  those of the library. Transactions and queries are answered in the event queue.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "java/native/event_queue.h"
#include "java/native/java_call.h"
#include "java/native/java_machine.h"
#include "java/native/pulse.h"
#include "java/native/submission_line.h"
#include "varve/client.h"
#include "varve/service.h"

namespace varve::java {

class Session {
 public:
  // One of the two, once. `options`: see named_options.h.
  Result<void> start_replica(std::string_view options, SharedObject callbacks,
                             std::unique_ptr<JavaMachine> machine);
  Result<void> open_client(std::string_view options, SharedObject peer);

  EventQueue& events() { return events_; }

  // False: the queue is full.
  Result<bool> submit(SubmissionLine::Place place, Bytes transaction);
  // Takes the place of a transaction whose submitter has given up.
  void refuse(SubmissionLine::Place place, const Error& why);
  Result<void> query(std::uint64_t operation, Bytes question, Freshness wanted);

  // kBusy: the start has not ended.
  Result<Service*> service() const;
  // Empty: that reign is over.
  std::optional<Reign> reign(Epoch epoch) const;

  // Stops the service. Calls under way end soon.
  Result<void> close();
  // Destroys the service or the client. Then every operation has its event.
  void stop();

 private:
  LogSink log();
  StoreOpener stores() const;
  void on_active(Reign reign);
  void on_standby(const Error& why);

  EventQueue events_;
  SubmissionLine line_{events_};
  SharedObject peer_;
  const JavaMethod active_{"active", "(J)V"};
  const JavaMethod standby_{"standby", "([B)V"};

  mutable std::mutex mutex_;
  std::condition_variable start_ended_;
  bool starting_ = true;        // under mutex_
  std::optional<Reign> reign_;  // under mutex_

  std::unique_ptr<JavaMachine> machine_;
  std::unique_ptr<Service> service_;
  std::atomic<Service*> started_ = nullptr;  // the listener may ask before service_ is set
  std::unique_ptr<Client> client_;
  std::optional<Pulse> pulse_;
};

}  // namespace varve::java
