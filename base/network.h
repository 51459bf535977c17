// Seam to the network: ordered byte streams between named addresses.
#pragma once

#include <kj/async-io.h>
#include <kj/memory.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/call_load.h"
#include "base/descriptor_pool.h"

namespace varve {

class DialLimiter;

// Who is at the other end, by the certificate that it showed.
class PeerIdentity {
 public:
  virtual ~PeerIdentity() noexcept(false) {}
  // True when the verified certificate is for this name (a DNS name; case does not matter).
  virtual bool has_name(const std::string& name) const = 0;
  // All such names, in lower case.
  virtual std::vector<std::string> names() const = 0;
  // For a line of the log: "the certificate of j1, j1.example.com".
  virtual std::string title() const { return "a certificate"; }
};

struct Accepted {
  kj::Own<kj::AsyncIoStream> stream;
  kj::Own<PeerIdentity> identity;  // null: a connection without certificates
};

class Listener {
 public:
  virtual ~Listener() noexcept(false) {}
  virtual kj::Promise<Accepted> accept() = 0;
  virtual unsigned port() const = 0;
  // Of the connections that accept() has not returned yet.
  virtual CallLoad load() const { return {}; }
  // Resolves when the loop has looked at each socket that is ready now. One call at a time.
  virtual kj::Promise<void> when_caught_up() { return kj::READY_NOW; }
  // Connections that wait for their handshake may use free places of the pool, which outlives this.
  virtual void borrow_from(DescriptorPool& /*pool*/) {}
};

// Addresses are "host:port". Failures are KJ exceptions of type DISCONNECTED.
class Network {
 public:
  virtual ~Network() noexcept(false) {}
  virtual kj::Promise<kj::Own<kj::AsyncIoStream>> connect(std::string address) = 0;
  virtual kj::Promise<kj::Own<Listener>> listen(std::string address) = 0;
  // When the certificate ends that new connections show, in seconds since 1970; 0: they show none.
  virtual std::uint64_t certificate_end_s() const { return 0; }
  // Why peers refuse that certificate; empty: they take it.
  virtual std::string certificate_problem() const { return {}; }
  // How often the certificate or the trusted authorities have been replaced.
  virtual std::uint64_t certificate_changes() const { return 0; }
  // Null: a caller may connect at once. Otherwise it takes a turn first, and starts its timers
  // then.
  virtual DialLimiter* dial_limiter() { return nullptr; }
};

}  // namespace varve
