// Questions about certificates.
#pragma once

#include <openssl/types.h>

#include <cstdint>
#include <string>
#include <vector>

namespace varve {

// True when `name` is one of the DNS names in the certificate, apart from case. Wildcards, a dot in
// front of `name` and the certificate's common name are not looked at.
bool certificate_has_name(X509& certificate, const std::string& name);

// "the certificate of j1, j1.example.com", fit for a line of the log.
std::string certificate_title(const X509& certificate);

// True when the private key belongs to the first certificate; both are texts in PEM.
bool is_key_of(const std::string& key, const std::string& certificate);

// What a process can find out about its own certificate.
struct CertificateFindings {
  // The first end of a certificate in the chain, in seconds since 1970, and that certificate.
  std::int64_t end_s = 0;
  std::string ending;
  // Why no peer takes it at this time; empty: its dates are good.
  std::string out_of_date;
  // Why some peers may refuse it. They may have other authorities, or use another name.
  std::vector<std::string> doubts;
};

// `chain` and `authorities` are texts in PEM. `host` is the name that the certificate should have;
// empty: any name.
CertificateFindings examine_certificate(const std::string& chain, const std::string& authorities,
                                        const std::string& host, std::int64_t now_s);

// Of a peer's certificate that is refused, OpenSSL says only "certificate verify failed". After
// this call the context's handshakes keep the reason for take_refusal().
void keep_refusals(SSL_CTX& context);
// Which certificate this thread refused last, and why; empty when that was taken already.
std::string take_refusal();

}  // namespace varve
