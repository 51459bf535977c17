// A network whose every connection is TLS, both ends with certificates that one of the given
// authorities signed.
//
// Owns:    the certificates; each connection keeps those that it began with.
// Threads: the event loop's. Must outlive its listeners and the connections being made.
// Files:   looks at them every 2 s, and takes changed ones unless they are worse than those in use.
//          Logs what is wrong with its own certificate, and warns daily in its last 30 days.
// Peers:   the file of authorities may hold revocation lists. When it changes, each open connection
//          ends whose peer is revoked, or has an authority that is gone from the file.
// Names:   connect() takes host names only, not IP addresses: the server's certificate must be for
//          the name.
// Traps:   under TLS 1.3 connect() succeeds before the server has looked at our certificate. If the
//          server refuses it, the first read fails. An attacker may end the stream at any point, so
//          messages must say by themselves where they end.
#pragma once

#include <openssl/types.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/io_threads.h"
#include "base/network.h"
#include "base/real/thread_pool.h"
#include "base/tls/certificates.h"
#include "base/tls/handshake_line.h"
#include "base/tls/trust.h"
#include "varve/error.h"
#include "varve/log_sink.h"
#include "varve/tls_files.h"

namespace varve {

constexpr std::chrono::milliseconds kTlsHandshakeMax{5000};  // the default

struct TlsPeers;

class TlsNetwork final : public Network {
 public:
  // A command does not warn at its start that its certificate will end. It is over long before
  // that, and the certificates of people often last only for hours. A Client tells
  // the server that members and replicas may go first.
  enum class User : std::uint8_t { kService, kCommand, kClient };

  // Fails with the file's name when one of them cannot be read, is damaged, or the key is not the
  // certificate's. A certificate that does not work is only logged: the clock may be wrong, and a
  // new one is taken when it comes.
  static Result<kj::Own<TlsNetwork>> open(Network& network, Clock& clock, TlsFiles files,
                                          std::chrono::milliseconds handshake_max,
                                          const LogSink& log, User user = User::kService);
  // Examines the files and opens nothing. Errors: as open().
  static Result<CertificateFindings> examine_files(const TlsFiles& files, const CertificateUse& use,
                                                   std::uint64_t wall_us);
  // The same, but a certificate that does not work is an error. Returns the warnings.
  static Result<std::vector<std::string>> check(const TlsFiles& files, const CertificateUse& use,
                                                std::uint64_t wall_us);
  // Of a process that listens at one address, and that its peers reach at the other addresses.
  static CertificateUse use_of_server(const std::string& listen,
                                      const std::vector<std::string>& addresses);
  // Use open(), or call follow() next.
  TlsNetwork(Network& network, Clock& clock, TlsFiles files,
             std::chrono::milliseconds handshake_max, const LogSink& log)
      : network_(network),
        clock_(clock),
        files_(std::move(files)),
        handshake_max_(handshake_max),
        log_(log) {}

  // From now on a thread of its own computes the handshakes, so that they delay no commit and no
  // heartbeat. Clients take turns there, and members and replicas wait for four of them at most.
  // Precondition: every promise of connect() ends before this object.
  Result<void> start_handshake_thread(LoopMailbox& mailbox);

  // A port on another thread has a network of its own, which reads no files. That network gets the
  // credentials from the one that reads them, at first and after each change.
  struct Credentials {
    std::shared_ptr<SSL_CTX> context;
    std::shared_ptr<const Authorities> authorities;
  };
  Credentials credentials() const;
  std::function<void()> on_change;  // may be empty
  void follow(Credentials credentials);
  // Once, after follow(). `shares`: so many threads share the port's bound on handshakes.
  kj::Own<Listener> serve_port(kj::Own<Listener> plain, LoopMailbox& mailbox,
                               IoThreads::Handshakes manner, unsigned shares);
  // The process listens at this address, so its certificate must work for a server from now on.
  void examine_for(const std::string& address);
  // The addresses at which the peers reach this process, as far as it knows them. It may be empty.
  std::function<std::vector<std::string>()> own_addresses;

  // Reads the files again. On failure all stays as it is. A certificate that does not work is a
  // failure.
  Result<void> reload();

  kj::Promise<kj::Own<kj::AsyncIoStream>> connect(std::string address) override;
  // A listener's accept() never fails. Failed handshakes are logged and counted, and no handshake
  // holds up another.
  kj::Promise<kj::Own<Listener>> listen(std::string address) override;

  // Of the authorities in use here, and of those at a server. Only the handshake has a timeout.
  Trust trust() const;
  kj::Promise<Result<Trust>> trust_of(const std::string& address);

  // Incoming connections that failed in the handshake. Any thread.
  std::uint64_t refused() const { return *refused_; }
  // Of the certificate in use.
  const CertificateFindings& findings() const { return findings_; }
  std::uint64_t certificate_end_s() const override {
    return static_cast<std::uint64_t>(findings_.end_s);
  }
  std::string certificate_problem() const override { return findings_.problem(); }
  std::uint64_t certificate_changes() const override { return changes_; }
  // All clients of the process share them. Members and replicas need none.
  DialLimiter* dial_limiter() override;

  // The contents of the files.
  struct Texts {
    std::string certificate;
    std::string key;
    std::string authorities;
    bool operator==(const Texts&) const = default;
  };

 private:
  friend class TlsListener;

  enum class Occasion : std::uint8_t { kStart, kStartOfCommand, kAsked, kNoticed };

  Result<void> take(Texts texts, Occasion occasion);
  CertificateFindings examine(SSL_CTX& context, const Authorities& authorities) const;
  void use_for(CertificateUse use);
  void report(bool of_the_end);
  kj::Promise<void> watch();
  void review_peers();
  bool look_at_all_files();
  void look_at_authorities();
  void keep_old(const std::string& reason);
  void look_at_dates();

  kj::Promise<kj::Own<kj::AsyncIoStream>> dial(const std::string& address, bool asks_for_trust);
  kj::Promise<Accepted> greet(kj::Own<kj::AsyncIoStream> stream);
  kj::Promise<void> too_late() const;
  void refuse(const kj::Exception& reason, const std::string& address);

  Network& network_;
  Clock& clock_;
  TlsFiles files_;
  std::chrono::milliseconds handshake_max_;
  const LogSink& log_;
  bool is_client_ = false;
  bool all_are_clients_ = false;
  std::unique_ptr<ThreadPool> threads_;  // null: handshakes run on the loop
  HandshakeLine clients_{clock_};
  std::shared_ptr<SSL_CTX> context_;
  std::shared_ptr<TlsPeers> peers_;
  std::uint64_t changes_ = 0;
  std::atomic<std::uint64_t> own_refused_{0};
  std::atomic<std::uint64_t>* refused_ = &own_refused_;
  std::uint64_t unlogged_ = 0;
  std::chrono::nanoseconds logged_at_ = std::chrono::nanoseconds::min();
  Texts texts_;       // those of context_
  std::string listen_;  // where it listens first; empty: nowhere
  CertificateUse use_;
  CertificateFindings findings_;
  std::int64_t examined_s_ = 0;  // by the wall clock
  // Changed files that were not taken: their contents, when they were tried, and the reason.
  Texts untaken_;
  std::chrono::nanoseconds tried_at_{0};
  std::string untaken_reason_;
  std::string untaken_authorities_;       // that were tried with the certificate in use
  kj::Promise<void> watching_ = nullptr;  // last: it ends before the members that it uses
};

}  // namespace varve
