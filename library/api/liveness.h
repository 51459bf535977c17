// Decides whether a process needs a restart, for /healthz and for the watchdog of systemd (protocol
// R175 and R176). Once a second the thread "varve-liveness" asks whether something hangs.
//
// Owns:    that thread. During a long hang of a replica also a loop that surveys the journal.
// Threads: any.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "journal/journal_url.h"
#include "library/api/service_notifier.h"
#include "varve/engine.h"

namespace varve {

// What one look at the process has found.
struct LivenessFindings {
  std::string node_hang{};                    // empty: the node runs, or there is none
  std::string replica_hang{};                 // the same. A client may have caused it on all hosts
  std::vector<std::string> node_addresses{};  // of the node, as a member
};

class Liveness {
 public:
  struct Settings {
    std::chrono::milliseconds hang_time{0};  // see ServiceOptions
    LogSink log;
    // The journal at which other replicas may hang too. nullopt: there are no other replicas.
    std::optional<JournalUrl> journal{};
    std::string replica_name{};
    TlsFiles tls{};
    StoreOpener stores{};
  };

  Liveness();
  ~Liveness();
  Liveness(const Liveness&) = delete;
  Liveness& operator=(const Liveness&) = delete;

  // `look` must not wait for anything that can hang. Errors: those of start_thread().
  Result<void> start(Settings settings, std::function<LivenessFindings()> look);
  // Waits for the thread's end. `look` is not called afterwards.
  void stop();

  // What has hung for half of `hang_time`; empty: nothing has.
  std::string hang() const;
  // Why the process should be restarted now; empty: it should not.
  std::string why_restart() const;

 private:
  class Survey;

  void run(const std::stop_token& stop);
  void judge(const LivenessFindings& signs);
  bool has_turn(const LivenessFindings& signs);
  void publish(const std::string& hang, bool needs_restart);

  Settings settings_;
  std::function<LivenessFindings()> look_;

  // Only the thread uses these. They count looks, so a process that was frozen has not hung.
  std::chrono::seconds node_hangs_for_{0};
  std::chrono::seconds replica_hangs_for_{0};
  std::unique_ptr<Survey> survey_;
  ServiceNotifier notifier_{""};

  mutable std::mutex mutex_;
  std::string hang_;            // under mutex_
  bool needs_restart_ = false;  // under mutex_

  std::jthread thread_;  // last: it uses all of the above
};

}  // namespace varve
