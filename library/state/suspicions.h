// The signs of a mistake in the user's program that are no proof of it. Varve reports them in the
// log, the status and the doctor, and continues. Options::stop_on_suspicion makes it stop instead
// (protocol R104).
//
// Threads: any.
// Bounds:  only the first report of each kind is kept, until the process ends.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "varve/log_sink.h"

namespace varve {

enum class Suspicion : std::uint8_t {
  kResidue,
  kNotCanonical,
  kMovedName,
  kInvalidTransaction,
  kChangedReplay,
  kChangedView,
  kMapName,    // it never stops a program
  kWrongPage,  // the same
  kMapSlip,    // and one more for each further detail::MapSlip
};

class Suspicions {
 public:
  void set_stops(bool stops) { stops_ = stops; }
  bool stops() const { return stops_; }

  bool has(Suspicion kind) const { return (kinds_ & bit_of(kind)) != 0; }
  void report(Suspicion kind, std::string text);
  // In the order in which they were reported.
  std::vector<std::string> all() const;
  // Logs each report once. Only the event loop may call it, because the sink has no lock.
  void log_new(const LogSink& log);

 private:
  static unsigned bit_of(Suspicion kind) { return 1U << static_cast<unsigned>(kind); }

  std::atomic<bool> stops_{false};
  std::atomic<unsigned> kinds_{0};
  mutable std::mutex mutex_;
  std::vector<std::string> texts_;  // under mutex_; one for each bit of kinds_
  std::size_t logged_ = 0;          // the event loop's
};

// A second base class for the state machine of a language binding that has checks of its own.
struct SuspectingMachine {
  std::shared_ptr<Suspicions> suspicions;  // set before the first load
};

}  // namespace varve
