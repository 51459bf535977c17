#include "base/tls/certificates.h"

#include <fmt/format.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "base/host_port.h"
#include "base/tls/authorities.h"
#include "base/tls/openssl.h"

namespace varve {

namespace {

constexpr unsigned kExactly = X509_CHECK_FLAG_NO_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT;
constexpr std::size_t kShownNamesMax = 4;
constexpr std::size_t kShownBytesMax = 200;

struct Free {
  void operator()(GENERAL_NAMES* names) const { ::GENERAL_NAMES_free(names); }
  void operator()(BIO* bio) const { ::BIO_free(bio); }
  void operator()(X509* certificate) const { ::X509_free(certificate); }
  void operator()(EVP_PKEY* key) const { ::EVP_PKEY_free(key); }
};

std::unique_ptr<BIO, Free> reading(const std::string& text) {
  return std::unique_ptr<BIO, Free>(::BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

// A stranger's certificate may hold any bytes.
std::string shown(std::string text) {
  text.resize(std::min(text.size(), kShownBytesMax));
  std::ranges::replace_if(
      text, [](char c) { return c < ' ' || c > '~' || c == ';'; }, '?');
  return text;
}

std::string shown(const X509_NAME* name) {
  return shown(name_text(name));
}

std::vector<std::string> dns_names(const X509* certificate) {
  const std::unique_ptr<GENERAL_NAMES, Free> all(static_cast<GENERAL_NAMES*>(
      ::X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(all.get(), i);
    if (name->type != GEN_DNS) continue;
    const unsigned char* bytes = ::ASN1_STRING_get0_data(name->d.dNSName);
    names.emplace_back(bytes, bytes + ::ASN1_STRING_length(name->d.dNSName));
  }
  return names;
}

// "the certificate of j1, j1.example.com"
std::string title_of(const X509* certificate) {
  std::vector<std::string> names = dns_names(certificate);
  names.resize(std::min(names.size(), kShownNamesMax));
  std::string text;
  for (const std::string& name : names) text += (text.empty() ? "" : ", ") + shown(name);
  return "the certificate of " +
         (text.empty() ? shown(::X509_get_subject_name(certificate)) : text);
}

// `error` is one of X509_V_ERR_*.
std::string fault_of(const X509* certificate, int error) {
  const std::string title = title_of(certificate);
  if (error == X509_V_ERR_CERT_HAS_EXPIRED)
    return fmt::format("{} expired on {}", title, date_of(::X509_get0_notAfter(certificate)));
  if (error == X509_V_ERR_CERT_NOT_YET_VALID)
    return fmt::format("{} is not valid before {}", title,
                       date_of(::X509_get0_notBefore(certificate)));
  if (error == X509_V_ERR_CERT_REVOKED) return title + " is revoked";
  if (error == X509_V_ERR_HOSTNAME_MISMATCH) return title + " is not for this host name";
  if (error == X509_V_ERR_INVALID_PURPOSE)
    return title +
           " has an unsuitable key usage: a client needs clientAuth, a host needs serverAuth too, "
           "and both need digitalSignature";
  return fmt::format("{}, signed by {}, is not trusted: {}", title,
                     shown(::X509_get_issuer_name(certificate)),
                     ::X509_verify_cert_error_string(error));
}

std::string fault_of(X509_STORE_CTX* check) {
  const int error = ::X509_STORE_CTX_get_error(check);
  const X509* certificate = ::X509_STORE_CTX_get_current_cert(check);
  return certificate == nullptr ? ::X509_verify_cert_error_string(error)
                                : fault_of(certificate, error);
}

// One for each thread, like OpenSSL's own errors.
std::string& last_refusal() {
  thread_local std::string refusal;
  return refusal;
}

bool passes_lists(X509_STORE_CTX* check) {
  const auto* ssl = static_cast<const SSL*>(
      ::X509_STORE_CTX_get_ex_data(check, ::SSL_get_ex_data_X509_STORE_CTX_idx()));
  const auto* authorities = static_cast<const Authorities*>(SSL_get_app_data(ssl));
  if (authorities == nullptr) return true;
  X509* revoked = authorities->first_revoked(::X509_STORE_CTX_get0_chain(check));
  if (revoked == nullptr) return true;
  ::X509_STORE_CTX_set_current_cert(check, revoked);
  ::X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_REVOKED);
  return false;
}

int verify_and_keep_refusal(X509_STORE_CTX* check, void*) {
  if (::X509_verify_cert(check) == 1 && passes_lists(check)) return 1;
  last_refusal() = fault_of(check);
  return 0;
}

// Dates are looked at apart, so that a wrong date hides no other fault.
int pass_over_dates(int good, X509_STORE_CTX* check) {
  const int error = ::X509_STORE_CTX_get_error(check);
  const bool of_date =
      error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID;
  return of_date ? 1 : good;
}

void add_dates(const X509* certificate, std::int64_t now_s, CertificateFindings& findings) {
  const ASN1_TIME* end = ::X509_get0_notAfter(certificate);
  if (findings.ending.empty() || seconds_of(end) < findings.end_s) {
    findings.end_s = seconds_of(end);
    findings.ending = fmt::format("{} expires on {}", title_of(certificate), date_of(end));
  }
  if (!findings.out_of_date.empty()) return;
  if (now_s >= seconds_of(end))
    findings.out_of_date = fault_of(certificate, X509_V_ERR_CERT_HAS_EXPIRED);
  else if (now_s < seconds_of(::X509_get0_notBefore(certificate)))
    findings.out_of_date = fault_of(certificate, X509_V_ERR_CERT_NOT_YET_VALID);
}

// Why the handshake has failed at this end.
std::string cause_of_failure(const SSL& end) {
  const std::string refusal = take_refusal();
  const int cause = ERR_GET_REASON(::ERR_peek_last_error());
  const bool is_weak = cause == SSL_R_CA_MD_TOO_WEAK || cause == SSL_R_CA_KEY_TOO_SMALL ||
                       cause == SSL_R_EE_KEY_TOO_SMALL;
  const std::string reason = ssl_error("a handshake with it fails").text();
  if (refusal.empty() && is_weak)
    return reason + ": a certificate of its chain has a weak signature or a short key";
  if (refusal.empty())
    return reason + ": it needs a key that TLS can use, such as P-256, Ed25519 or RSA";
  switch (::SSL_get_verify_result(&end)) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
      return refusal +
             "; peers with the same CAs refuse it: they need the root CA, and this file needs the "
             "intermediate certificates";
    default:
      return refusal;
  }
}

// Empty: the handshake has succeeded. With an empty `name` the client takes any name.
std::string shake_hands(const MemoryConnection& both, bool serves, const std::string& name,
                        std::int64_t now_s) {
  constexpr int kTurnsMax = 100;  // the buffer between the ends takes a long chain only in parts
  if (!both.is_made) return ssl_error("trying a handshake").text();
  SSL* const client = both.client.get();
  SSL* const server = both.server.get();
  ::SSL_set_verify(client, serves ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, pass_over_dates);
  ::SSL_set_verify(server, ::SSL_get_verify_mode(server), pass_over_dates);
  if (!name.empty())
    ::X509_VERIFY_PARAM_set1_host(::SSL_get0_param(client), name.data(), name.size());
  for (SSL* end : {client, server}) ::X509_VERIFY_PARAM_set_time(::SSL_get0_param(end), now_s);
  for (int turn = 0; turn < kTurnsMax; ++turn) {
    if (::SSL_is_init_finished(client) == 1 && ::SSL_is_init_finished(server) == 1) return {};
    SSL* const end = turn % 2 == 0 ? client : server;
    ::ERR_clear_error();
    std::ignore = take_refusal();
    if (::SSL_get_error(end, ::SSL_do_handshake(end)) == SSL_ERROR_SSL)
      return cause_of_failure(*end);
  }
  return "a handshake with it does not end";
}

void add_chain(const STACK_OF(X509) * chain, const Authorities& authorities, std::int64_t now_s,
               CertificateFindings& findings) {
  for (int i = 1; i < sk_X509_num(chain); ++i) {
    const X509* authority = sk_X509_value(chain, i);
    add_dates(authority, now_s, findings);
    if (now_s < seconds_of(::X509_get0_notBefore(authority))) findings.has_early_authority = true;
  }
  if (const X509* revoked = authorities.first_revoked(chain))
    findings.revoked = fault_of(revoked, X509_V_ERR_CERT_REVOKED);
}

void add_doubts(X509* certificate, const std::string& host, CertificateFindings& findings) {
  const auto is_exact = [](const std::string& name) { return name.find('*') == name.npos; };
  if (std::ranges::none_of(dns_names(certificate), is_exact)) {
    findings.doubts.push_back(title_of(certificate) +
                              " has no DNS name without a wildcard in subjectAltName, so nodes "
                              "give it no permissions");
  } else if (!host.empty() &&
             ::X509_check_host(certificate, host.data(), host.size(), kExactly, nullptr) != 1) {
    findings.doubts.push_back(
        fmt::format("{} is not for {}, where the node listens; peers that use this name refuse it",
                    title_of(certificate), host));
  }
}

}  // namespace

MemoryConnection::MemoryConnection(SSL_CTX* context)
    : client(::SSL_new(context), ::SSL_free), server(::SSL_new(context), ::SSL_free) {
  BIO* client_end = nullptr;
  BIO* server_end = nullptr;
  is_made = client != nullptr && server != nullptr &&
            ::BIO_new_bio_pair(&client_end, 0, &server_end, 0) == 1;
  if (!is_made) return;
  ::SSL_set_bio(client.get(), client_end, client_end);
  ::SSL_set_bio(server.get(), server_end, server_end);
  ::SSL_set_connect_state(client.get());
  ::SSL_set_accept_state(server.get());
}

CertificateFindings examine_certificate(SSL_CTX& context, const Authorities& authorities,
                                        const CertificateUse& use, std::int64_t now_s) {
  CertificateFindings findings;
  findings.list_faults = authorities.list_faults(now_s);
  X509* const own = ::SSL_CTX_get0_certificate(&context);
  add_dates(own, now_s, findings);
  const MemoryConnection nameless(&context);
  findings.fault = shake_hands(nameless, use.serves, "", now_s);
  if (findings.fault.empty())
    add_chain(::SSL_get0_verified_chain(nameless.server.get()), authorities, now_s, findings);
  for (const std::string& name : use.names) {
    if (!findings.fault.empty()) break;
    if (!shake_hands(MemoryConnection(&context), true, name, now_s).empty())
      findings.fault =
          fmt::format("{} is not for {}, under which the peers connect", title_of(own), name);
  }
  add_doubts(own, use.names.empty() ? use.listening_name : "", findings);
  ::ERR_clear_error();
  return findings;
}

void keep_refusals(SSL_CTX& context) {
  ::SSL_CTX_set_cert_verify_callback(&context, verify_and_keep_refusal, nullptr);
}

std::string take_refusal() {
  return std::exchange(last_refusal(), {});
}

void refuse_revoked(SSL& connection, const Authorities& authorities) {
  SSL_set_app_data(&connection, const_cast<Authorities*>(&authorities));
}

// It verifies no signature of the chain again: a server may have thousands of connections.
std::string objection_to_peer(const SSL& connection, const Authorities& authorities) {
  const STACK_OF(X509)* chain = ::SSL_get0_verified_chain(&connection);
  CHECK(sk_X509_num(chain) > 0);
  if (const X509* revoked = authorities.first_revoked(chain))
    return fault_of(revoked, X509_V_ERR_CERT_REVOKED);
  if (authorities.has_key_of(*sk_X509_value(chain, sk_X509_num(chain) - 1))) return {};
  return title_of(sk_X509_value(chain, 0)) + " is signed by a CA that is no longer trusted";
}

std::vector<std::string> certificate_names(const X509& certificate) {
  std::vector<std::string> names = dns_names(&certificate);
  std::erase_if(names, [](const std::string& name) {
    return name.empty() || name.starts_with('.') || name.ends_with('.');
  });
  for (std::string& name : names) name = plain_host_name(name);
  return names;
}

std::string certificate_title(const X509& certificate) {
  return title_of(&certificate);
}

bool is_key_of(const std::string& key, const std::string& certificate) {
  const auto certificate_text = reading(certificate);
  const auto key_text = reading(key);
  const std::unique_ptr<X509, Free> first(
      ::PEM_read_bio_X509(certificate_text.get(), nullptr, no_password, nullptr));
  const std::unique_ptr<EVP_PKEY, Free> secret(
      ::PEM_read_bio_PrivateKey(key_text.get(), nullptr, no_password, nullptr));
  const bool belongs = first != nullptr && secret != nullptr &&
                       ::X509_check_private_key(first.get(), secret.get()) == 1;
  ::ERR_clear_error();
  return belongs;
}

}  // namespace varve
