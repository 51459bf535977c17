// Makes keys and certificates with OpenSSL. All of them are texts in PEM. It does no I/O.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "varve/error.h"

namespace varve {

struct Authority {
  std::string certificate;
  std::string key;
};

struct CertificateOrder {
  std::string name;     // its one DNS name
  std::string key;      // its private key
  bool serves = false;  // it is for a server too, and not only for a client
  std::chrono::seconds valid_for{0};
};

struct IssuedCertificate {
  std::string text;
  std::int64_t end_s = 0;  // since 1970
};

// A key on the curve P-256, not encrypted.
Result<std::string> make_private_key();

// The authority signs only end certificates. It is valid for 20 years.
Result<Authority> make_authority(std::int64_t now_s);

// The certificate begins an hour before `now_s`, for clocks that are behind, and ends with its
// authority at the latest.
// Errors: kInvalidArgument when a text is damaged, or the authority has ended or has another key.
Result<IssuedCertificate> issue_certificate(const Authority& authority,
                                            const CertificateOrder& order, std::int64_t now_s);

}  // namespace varve
