#include "base/real/certificates.h"

#include <fmt/format.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/host_port.h"
#include "base/real/authorities.h"
#include "base/real/openssl.h"

namespace varve {

namespace {

constexpr unsigned kExactly = X509_CHECK_FLAG_NO_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT;
constexpr std::size_t kShownNamesMax = 4;
constexpr std::size_t kShownBytesMax = 200;

struct Free {
  void operator()(X509_STORE_CTX* check) const { ::X509_STORE_CTX_free(check); }
  void operator()(STACK_OF(X509) * all) const { sk_X509_pop_free(all, ::X509_free); }
  void operator()(GENERAL_NAMES* names) const { ::GENERAL_NAMES_free(names); }
  void operator()(BIO* bio) const { ::BIO_free(bio); }
  void operator()(X509* certificate) const { ::X509_free(certificate); }
  void operator()(EVP_PKEY* key) const { ::EVP_PKEY_free(key); }
};

std::unique_ptr<BIO, Free> reading(const std::string& text) {
  return std::unique_ptr<BIO, Free>(::BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

std::unique_ptr<STACK_OF(X509), Free> certificates_in(const std::string& pem) {
  std::unique_ptr<STACK_OF(X509), Free> all(sk_X509_new_null());
  const auto text = reading(pem);
  while (X509* next = ::PEM_read_bio_X509_AUX(text.get(), nullptr, no_password, nullptr))
    if (sk_X509_push(all.get(), next) <= 0) ::X509_free(next);
  return all;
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

void add_chain(STACK_OF(X509) * own, const Authorities& authorities, std::int64_t now_s,
               CertificateFindings& findings) {
  const auto trusted = certificates_in(authorities.public_pem());
  const std::unique_ptr<X509_STORE_CTX, Free> check(::X509_STORE_CTX_new());
  if (check == nullptr ||
      ::X509_STORE_CTX_init(check.get(), nullptr, sk_X509_value(own, 0), own) != 1)
    return;
  ::X509_STORE_CTX_set0_trusted_stack(check.get(), trusted.get());
  ::X509_STORE_CTX_set_time(check.get(), 0, now_s);
  ::X509_STORE_CTX_set_verify_cb(check.get(), pass_over_dates);
  if (::X509_verify_cert(check.get()) != 1) {
    findings.doubts.push_back(fault_of(check.get()) +
                              "; peers with the same CAs refuse it: they need the root "
                              "CA, and this file needs the intermediate certificates");
    return;
  }
  const STACK_OF(X509)* chain = ::X509_STORE_CTX_get0_chain(check.get());
  for (int i = 1; i < sk_X509_num(chain); ++i) add_dates(sk_X509_value(chain, i), now_s, findings);
  if (const X509* revoked = authorities.first_revoked(chain))
    findings.revoked = fault_of(revoked, X509_V_ERR_CERT_REVOKED);
}

void add_name(X509* certificate, const std::string& host, CertificateFindings& findings) {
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

CertificateFindings examine_certificate(const std::string& chain, const std::string& authorities,
                                        const std::string& host, std::int64_t now_s) {
  CertificateFindings findings;
  const auto own = certificates_in(chain);
  const Authorities trusted = Authorities::read(authorities).value_or(Authorities());
  findings.list_faults = trusted.list_faults(now_s);
  if (X509* first = sk_X509_value(own.get(), 0)) {
    add_dates(first, now_s, findings);
    add_chain(own.get(), trusted, now_s, findings);
    add_name(first, host, findings);
  }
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
