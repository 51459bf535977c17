// The native half of Session.java: a Service with a machine in Java, a Client, or a reader.
//
// Threads: any. Session.java calls stop() when no other call is under way, and then only events().
// Errors:  those of the library. Transactions and queries are answered in the event queue.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "java/native/event_queue.h"
#include "java/native/java_call.h"
#include "java/native/java_machine.h"
#include "library/api/change_stream.h"
#include "varve/client.h"
#include "varve/engine.h"
#include "varve/log_reader.h"
#include "varve/replica.h"
#include "varve/service.h"

namespace varve::java {

// From a completion. The reader wakes when the loop has called all completions that are due.
void tell_answer(EventQueue& events, std::uint64_t operation, TxId txid, const Reply& reply);

// Keeps Engine::submit()'s promise of no holes on the way to Java. The engine accepts again when
// the completion of a refused transaction has returned. Java hears of it only later, through the
// event queue. So the line refuses each transaction whose submitter could not know.
//
// Threads:   any. Session.java submits one transaction at a time, with rising numbers.
// Invariant: each transaction that submit() takes gets one event.
class SubmissionLine {
 public:
  struct Place {
    std::uint64_t number;  // of this transaction
    std::uint64_t heard;   // the submitter knows of each failure up to this number
  };
  // Like Engine::try_submit(). It must not wait for a completion.
  using Attempt = std::function<bool(Engine::Completion)>;

  explicit SubmissionLine(EventQueue& events) : events_(events) {}

  // False: the queue is full, and nothing has happened.
  bool submit(Place place, const Attempt& attempt);

 private:
  struct Break {
    std::uint64_t number;
    Error why;
    std::optional<std::uint64_t> first_passed;  // by a submitter that knew of this break
  };
  void complete(std::uint64_t number, const Result<Committed>& done);

  EventQueue& events_;
  // A failing completion waits here for an attempt under way, which the engine then still refuses.
  // An attempt may call its own completion.
  std::recursive_mutex mutex_;
  std::optional<Break> break_;  // the newest one
};

// Lets a replica's loop enter the JVM ten times a second. So an idle replica stands still when its
// JVM does, like a busy one, and another replica takes over after a lease. A long stop is logged.
class Pulse {
 public:
  // All three must outlive it.
  Pulse(Replica& replica, const JavaObject& peer, EventQueue& events);
  ~Pulse();
  Pulse(const Pulse&) = delete;

 private:
  void run(Replica& replica, const JavaObject& peer, EventQueue& events);
  bool rest();

  std::mutex mutex_;
  std::condition_variable ended_;
  bool ending_ = false;
  std::thread thread_;  // last: it uses the others
};

class Session {
 public:
  // One of the four, once. `options`: see named_options.h.
  Result<void> start_replica(std::string_view options, SharedObject callbacks,
                             std::unique_ptr<JavaMachine> machine);
  Result<void> open_client(std::string_view options, SharedObject peer);
  // `place` lacks the journal and the certificates, which are in the options of a client.
  Result<void> open_reader(std::string_view options, SharedObject peer, LogReaderOptions place);

  LogReader& reader() { return *reader_; }
  // `question` is a state_wire::Question for changes, and `options` are those of a client.
  Result<void> open_changes(std::string_view options, SharedObject peer, std::string_view question);
  ChangeStream& changes() { return *changes_; }
  EventQueue& events() { return events_; }

  // `epoch`: of the Leadership that submits; 0: the endpoint does. False: the queue is full.
  Result<bool> submit(Epoch epoch, SubmissionLine::Place place, Bytes transaction);
  // Takes the place of a transaction whose submitter has given up.
  void refuse(Epoch epoch, SubmissionLine::Place place, const Error& why);
  // `caller` is empty, unless a test names it at a replica.
  Result<void> query(std::uint64_t operation, const std::string& caller, Bytes question,
                     Freshness wanted);
  Result<void> call(std::uint64_t operation, const std::string& caller, Bytes message);
  // `question` is a state_wire::Question. Precondition: this is a client.
  void read_state(std::uint64_t operation, Bytes question) {
    read_state_at(*client_, question, Latest(), completion_of(operation));
  }
  // The operation gets an event for each answer, until unwatch().
  Result<void> watch(std::uint64_t operation, Bytes question);
  void unwatch(std::uint64_t operation);

  // kBusy: the start has not ended.
  Result<Service*> service() const;
  // Empty: that reign is over.
  std::optional<Reign> reign(Epoch epoch) const;

  // Stops the service. Calls under way end soon.
  Result<void> close();
  // For a JVM that ends while close() waits: see cut_stop_short(). stop() must not follow.
  Result<void> cut_close_short();
  // Destroys the service or the client. Then every operation has its event.
  void stop();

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
  QueryCompletion completion_of(std::uint64_t operation);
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
  std::unique_ptr<LogReader> reader_;
  std::unique_ptr<ChangeStream> changes_;
  std::map<std::uint64_t, QueryWatch> watches_;  // under mutex_
  std::optional<Pulse> pulse_;
};

}  // namespace varve::java
