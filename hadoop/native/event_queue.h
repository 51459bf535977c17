// Carries news from Varve's threads to Java (Journal.java). A Java thread fetches them. So Varve's
// threads never enter the JVM, and a garbage collection does not stop them.
//
// Threads: any.
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>

#include "hadoop/native/fields.h"
#include "varve/error.h"
#include "varve/log_sink.h"

namespace varve::hadoop {

class EventQueue {
 public:
  void saved(std::uint64_t operation, std::uint64_t reply);
  void failed(std::uint64_t operation, const Error& why);
  void began(Epoch reign);
  void ended(Epoch reign, const Error& why);
  // Drops the line when too many events wait.
  void log(LogLevel level, std::string_view line);

  // Returns all events. Waits a tenth of a second at most for the first one.
  std::string take();
  // The time since Java last took events.
  std::chrono::nanoseconds unattended_for() const;

 private:
  enum class Kind : std::uint8_t { kSaved, kFailed, kBegan, kEnded, kLog };
  void add(Kind kind, std::uint64_t subject, FieldWriter details);

  mutable std::mutex mutex_;
  std::condition_variable arrived_;
  std::string events_;
  std::chrono::steady_clock::time_point taken_at_ = std::chrono::steady_clock::now();
};

// The error as VarveException.java reads it.
FieldWriter fields_of(const Error& error);

}  // namespace varve::hadoop
