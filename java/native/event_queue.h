// Carries news from Varve's threads to Java (Events.java). A Java thread fetches them in batches.
// So no callback of a future, and no logger, runs on one of Varve's threads.
//
// Threads: any.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <string>

#include "base/fields.h"
#include "varve/error.h"
#include "varve/log_sink.h"
#include "varve/state_machine.h"

namespace varve::java {

class EventQueue {
 public:
  void saved(std::uint64_t operation, std::uint64_t reply);
  void failed(std::uint64_t operation, const Error& why);
  void began(Epoch reign);
  void ended(Epoch reign, const Error& why);
  // Drops the line when too many events wait.
  void log(LogLevel level, std::string_view line);
  // It wakes nobody, so that a whole frame crosses at once. True: the caller must call wake() soon.
  [[nodiscard]] bool answered(std::uint64_t operation, TxId txid, const Reply& reply);
  void wake() { arrived_.notify_one(); }
  // The reader may destroy the queue as soon as it has this event.
  void unused();

  // Returns the oldest events, about a MiB at most. Waits a tenth of a second at most for one.
  std::string take();
  // Undoes the last take(), whose result has not reached Java.
  void put_back(std::string piece);
  // The time since Java last took events.
  std::chrono::nanoseconds unattended_for() const;

 private:
  enum class Kind : std::uint8_t { kSaved, kFailed, kBegan, kEnded, kLog, kAnswered, kUnused };
  void add(Kind kind, std::uint64_t subject, const FieldWriter& details);
  // Both under mutex_.
  bool is_empty() const { return pieces_.empty() && events_.size() == 0; }
  FieldWriter& begin_event(Kind kind, std::uint64_t subject);

  mutable std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<std::string> pieces_;  // older than events_
  FieldWriter events_;
  std::chrono::steady_clock::time_point taken_at_ = std::chrono::steady_clock::now();
};

// The error as VarveException.java reads it.
FieldWriter fields_of(const Error& error);

}  // namespace varve::java
