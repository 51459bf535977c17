// The last good addresses of host names, so that a name server that is slow or dead holds up no
// connection to a host that is known. A name is looked up again in the background when it is used.
//
// Owns:    the look-ups under way. One goes on when nobody waits for it any more.
// Threads: the event loop's.
// Bounds:  one look-up of a name at a time; of a known name, one in a second.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/network.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tasks.h"
#include "varve/error.h"
#include "varve/log_sink.h"

namespace varve {

class KnownAddresses {
 public:
  using Addresses = std::vector<std::string>;  // IP addresses as text, without ports
  // Asks the name server. It gives an error or at least one address, and does not throw.
  using LookUp = std::function<kj::Promise<Result<Addresses>>(const std::string& name)>;

  // The clock and the log outlive it.
  KnownAddresses(Clock& clock, LookUp look_up, const LogSink& log);
  ~KnownAddresses() noexcept;
  KJ_DISALLOW_COPY(KnownAddresses);

  // The addresses that this network connects to: its own, or else those that serve this thread's
  // loop. Null: it looks up no names.
  static KnownAddresses* of(Network& network);
  // From now on all networks of this thread use them. Precondition: no others serve the loop.
  void serve_this_loop();

  // Waits for the name server only when no address is known. It gives addresses that nothing has
  // confirmed for half a minute after 100 ms at most: a quick name server corrects them first.
  Task<Result<Addresses>> find(std::string name);
  // Begins a look-up if the name has no address, so that a later find() need not wait.
  void prepare(const std::string& name);
  // Waits for a look-up of a known name, however long it takes.
  Task<void> confirm(std::string name);
  // True while the name has no address and its look-up is under way.
  bool is_waiting_for(const std::string& name) const;

  // Takes the addresses of an earlier run, unless the name has some.
  void recall(const std::string& name, Addresses addresses);
  std::map<std::string, Addresses> all() const;
  // Resolves at the next look-up that changes all().
  kj::Promise<void> changed() { return changed_.wait(); }

 private:
  struct Name {
    Addresses addresses;
    std::optional<std::chrono::nanoseconds> asked_at;
    std::optional<std::chrono::nanoseconds> confirmed_at;
    bool asking = false;
    bool troubled = false;  // the last look-up failed or was slow
    std::string problem;    // of the last look-up
    Signal answered;
  };

  Task<void> ask(std::string name);

  Clock& clock_;
  LookUp look_up_;
  const LogSink& log_;
  std::map<std::string, Name> names_;
  Signal changed_;
  Tasks tasks_;  // destroyed first
};

// What a Network can tell besides, if it shares its loop with the networks of other processes.
class NetworkWithAddresses {
 public:
  // Null: it looks up no names.
  virtual KnownAddresses* known_addresses() = 0;

 protected:
  ~NetworkWithAddresses() = default;
};

}  // namespace varve
