// The native half of Session.java: a Service with a state machine in Java, or a Client.
//
// Threads: any. Session.java calls stop() when no other call is under way, and then only events().
// Errors:  those of the library. Transactions and queries are answered in the event queue.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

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

  // `epoch`: of the Leadership that submits; 0: the endpoint does. False: the queue is full.
  Result<bool> submit(Epoch epoch, SubmissionLine::Place place, Bytes transaction);
  // Takes the place of a transaction whose submitter has given up.
  void refuse(Epoch epoch, SubmissionLine::Place place, const Error& why);
  // `caller` is empty, unless a test names it at a replica.
  Result<void> query(std::uint64_t operation, const std::string& caller, Bytes question,
                     Freshness wanted);

  // kBusy: the start has not ended.
  Result<Service*> service() const;
  // Empty: that reign is over.
  std::optional<Reign> reign(Epoch epoch) const;

  // Stops the service. Calls under way end soon.
  Result<void> close();
  // Destroys the service or the client. Then every operation has its event.
  void stop();

  // For the checks of an image in Java. Precondition: the replica has called save().
  void suspect(std::string text) {
    machine_->suspicions->report(Suspicion::kChangedView, std::move(text));
  }

 private:
  // Each reign has a line of its own, so no failure of an earlier one breaks it.
  struct Term {
    Term(Reign own, EventQueue& events) : reign(std::move(own)), line(events) {}
    const Reign reign;
    SubmissionLine line;
  };

  // Null: a later reign has begun.
  std::shared_ptr<Term> term(Epoch epoch) const;
  bool submit_in_reign(Epoch epoch, SubmissionLine::Place place,
                       const std::function<bool(const Reign&, Engine::Completion)>& attempt);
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
  std::shared_ptr<Term> term_;  // under mutex_

  std::unique_ptr<JavaMachine> machine_;
  std::unique_ptr<Service> service_;
  std::atomic<Service*> started_ = nullptr;  // the listener may ask before service_ is set
  std::unique_ptr<Client> client_;
  std::optional<Pulse> pulse_;
};

}  // namespace varve::java
