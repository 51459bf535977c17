// PEM files for connections by TLS in which both ends show a certificate.
#pragma once

#include <string>

namespace varve {

// All three, or none for plain TCP.
struct TlsFiles {
  std::string certificate;  // of this program, then those between it and its authority
  std::string key;          // of the certificate, not encrypted
  std::string authorities;  // a peer's certificate must be signed by one; may hold revocation lists

  bool any() const { return !certificate.empty() || !key.empty() || !authorities.empty(); }
  bool complete() const { return !certificate.empty() && !key.empty() && !authorities.empty(); }
};

}  // namespace varve
