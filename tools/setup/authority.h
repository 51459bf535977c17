// Makes keys and certificates with OpenSSL. All of them are texts in PEM. It does no I/O.
#pragma once

#include <openssl/types.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "varve/error.h"

namespace varve {

struct Authority {
  std::string certificate;  // others may stand beside it
  std::string key;
};

struct CertificateOrder {
  std::string name;                // its DNS name
  std::optional<std::string> key;  // its private key; nullopt: a new one
  bool serves = false;             // it is for a server too, and not only for a client
  std::chrono::seconds valid_for{0};
  std::string balancer{};  // a second DNS name; empty: none
};

struct IssuedCertificate {
  std::string text;
  std::int64_t end_s = 0;  // since 1970
  std::vector<std::string> names;
  std::string new_key{};  // if the order had none
  std::string serial{};   // as serial_bytes() gives it
};

// The authority signs only end certificates. It is valid for 20 years.
Result<Authority> make_authority(std::int64_t now_s);

// The one of its certificates that belongs to its key. kInvalidArgument: none does.
Result<std::string> signing_certificate(const Authority& authority);
bool is_signed_by(const std::string& certificate, const std::string& issuer);

std::string serial_bytes(const ASN1_INTEGER* serial);

// It skips each block that is no certificate.
std::vector<IssuedCertificate> read_certificates(const std::string& text);
// A file of authorities that has this certificate, or has it not. All else in it stays.
std::string with_certificate(std::string authorities, const std::string& certificate);
std::string without_certificate(std::string authorities, const std::string& certificate);

// The certificate begins an hour before `now_s`, for clocks that are behind, and ends with its
// authority at the latest.
// Errors: kInvalidArgument when a text is damaged, or the authority has ended or has another key.
using Issuer =
    std::function<Result<IssuedCertificate>(const CertificateOrder&, std::int64_t now_s)>;
// It reads the authority once, which takes longer than a certificate.
Result<Issuer> issuer_of(const Authority& authority);

// The text of each block as it stands, from its BEGIN to the end of its line END. The commands edit
// a user's file by these texts, so that its comments and other blocks stay. OpenSSL tells no place.
std::vector<std::string> pem_blocks(const std::string& text);

}  // namespace varve
