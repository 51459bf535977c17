// Makes X.509 revocation lists, and edits them in a file of authorities. All arguments and results
// are texts in PEM. It does no I/O.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/tls/openssl.h"
#include "tools/setup/authority.h"
#include "varve/error.h"

namespace varve {

enum class Acceptance : std::uint8_t { kAccepted, kRevoked, kOfUnknownAuthority };

// What a process with one file of authorities makes of certificates, apart from their dates. It
// reads the file once, so a question costs the same for a revocation list of any length.
class Verifier {
 public:
  explicit Verifier(const std::string& authorities = "");

  Acceptance acceptance_of(const IssuedCertificate& certificate) const;
  // It checks a signature only for a serial number that a list has.
  bool is_revoked(const IssuedCertificate& certificate) const;
  bool lists_serial_of(const IssuedCertificate& certificate) const;
  bool revokes_nothing() const;

 private:
  struct Signer {
    Ssl<X509> certificate;
    std::set<std::string> revoked;  // serial numbers
  };

  std::vector<Signer> signers_;
};

// A list with all entries of this authority's lists in `older`, and with those `certificates` that
// it has signed. The list is valid as long as the authority, so nobody has to renew it. It is an
// older list if that one is complete, and empty if it would have no entry.
Result<std::string> make_revocation_list(const Authority& authority, const std::string& older,
                                         const std::vector<std::string>& certificates,
                                         std::int64_t now_s);

// The file with `list` as the only list of the authority `signer`. An empty `list` leaves none.
std::string with_revocation_list(std::string authorities, const std::string& signer,
                                 const std::string& list);

}  // namespace varve
