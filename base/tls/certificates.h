// Questions about certificates.
#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace varve {

class Authorities;

// The DNS names in the certificate, as plain_host_name() writes them. The common name is not among
// them, and a wildcard stands only for itself.
std::vector<std::string> certificate_names(const X509& certificate);

// "the certificate of j1, j1.example.com", fit for a line of the log.
std::string certificate_title(const X509& certificate);

// True when the private key belongs to the first certificate; both are texts in PEM.
bool is_key_of(const std::string& key, const std::string& certificate);

// A client and a server with the same settings, which talk to each other in memory.
struct MemoryConnection {
  explicit MemoryConnection(SSL_CTX* context);

  const std::unique_ptr<SSL, void (*)(SSL*)> client;
  const std::unique_ptr<SSL, void (*)(SSL*)> server;
  bool is_made = false;
};

// Each certificate must work for a client, because a server connects to its peers too.
struct CertificateUse {
  bool serves = false;
  std::vector<std::string> names{};  // under which the peers connect
  std::string listening_name{};      // counts without `names`, and only as a doubt

  bool operator==(const CertificateUse&) const = default;
};

// What a process can find out about its own certificate.
struct CertificateFindings {
  // The first end of a certificate in the chain, in seconds since 1970, and that certificate.
  std::int64_t end_s = 0;
  std::string ending;
  // Why no peer takes it at this time; empty: its dates are good.
  std::string out_of_date;
  bool has_early_authority = false;  // the time of a CA in the chain has not begun
  // Why a handshake with it fails at any time, for a peer with the same CAs; empty: it succeeds.
  std::string fault;
  // Why some peers may refuse it, or give it no permissions.
  std::vector<std::string> doubts;
  // Which certificate of the chain its own file of authorities revokes; empty: none.
  std::string revoked;
  std::vector<std::string> list_faults;  // as in Trust

  // The first of the three reasons why it does not work; empty: it works.
  const std::string& problem() const {
    return !out_of_date.empty() ? out_of_date : (revoked.empty() ? fault : revoked);
  }
};

// The one test of a certificate: whole handshakes of the context with itself.
// Precondition: the context keeps refusals.
CertificateFindings examine_certificate(SSL_CTX& context, const Authorities& authorities,
                                        const CertificateUse& use, std::int64_t now_s);

// Of a peer's certificate that is refused, OpenSSL says only "certificate verify failed". After
// this call the context's handshakes keep the reason for take_refusal().
void keep_refusals(SSL_CTX& context);
// Which certificate this thread refused last, and why; empty when that was taken already.
std::string take_refusal();

// The handshake of this connection refuses a peer that the lists revoke. Preconditions: its context
// keeps refusals, and `authorities` outlives the handshake.
void refuse_revoked(SSL& connection, const Authorities& authorities);
// Why these authorities refuse the peer of a finished handshake; empty: they do not. The dates of
// the peer's certificate do not matter.
std::string objection_to_peer(const SSL& connection, const Authorities& authorities);

}  // namespace varve
