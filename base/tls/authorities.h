// The contents of a file of authorities: their certificates, and X.509 revocation lists.
//
// A certificate is revoked when any list that its issuer has signed names it. OpenSSL's own check
// reads only the newest list of an issuer, and refuses every peer when that list is missing or has
// expired. Here an issuer needs no list, and the dates of a list do not matter: a job that fails to
// renew the list must not stop a cluster.
//
// Threads: any, since nothing changes after read().
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/tls/openssl.h"
#include "base/tls/trust.h"

namespace varve {

bool is_signed_by(X509& certificate, X509& issuer);
bool is_signed_by(X509_CRL& list, X509& issuer);

class Authorities {
 public:
  // It skips blocks of other kinds. kInvalidArgument: there is no certificate, or a block is
  // corrupt.
  static Result<Authorities> read(const std::string& pem);

  const std::vector<Ssl<X509>>& certificates() const { return certificates_; }
  const std::vector<Ssl<X509_CRL>>& lists() const { return lists_; }
  // Only the certificates and the lists. The file may hold a private key too.
  const std::string& public_pem() const { return public_pem_; }

  // True when one of the certificates has the same public key as `root`.
  bool has_key_of(const X509& root) const;
  // Precondition: `issuer` has signed the certificate.
  bool revokes(X509& certificate, X509& issuer) const;
  // In a verified chain, which ends with its root. Null: none is revoked.
  X509* first_revoked(const STACK_OF(X509) * chain) const;

  std::vector<std::string> list_faults(std::int64_t now_s) const;
  Trust trust(std::int64_t now_s) const;

 private:
  // Null: the list is of an intermediate authority that is not in the file, or it is wrong.
  X509* signer_of(X509_CRL& list) const;
  bool has_wrong_signature(X509_CRL& list) const;
  std::string issuer_of(X509_CRL& list) const;

  std::vector<Ssl<X509>> certificates_;
  std::vector<Ssl<X509_CRL>> lists_;
  std::string public_pem_;
  bool has_binary_ = false;
};

}  // namespace varve
