#include "base/tls/tls_context.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/tls/authorities.h"
#include "base/tls/certificates.h"
#include "base/tls/openssl.h"

namespace varve {
namespace {

using OwnBio = std::unique_ptr<BIO, int (*)(BIO*)>;
using OwnCertificate = std::unique_ptr<X509, void (*)(X509*)>;
using OwnKey = std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)>;

constexpr char kCiphersOfTls12[] =
    "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:"
    "ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-RSA-AES256-GCM-SHA384:"
    "ECDHE-ECDSA-CHACHA20-POLY1305:ECDHE-RSA-CHACHA20-POLY1305";

OwnBio bio_of(std::string_view text) {
  return {::BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), ::BIO_free};
}

auto wrong_file(const std::string& path, const char* expected) {
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("reading {}: expected {}: {}", path, expected, take_openssl_errors()));
}

// Empty: there is no certificate, or a damaged one. OpenSSL's errors then say which.
std::vector<OwnCertificate> read_chain(std::string_view pem) {
  const OwnBio text = bio_of(pem);
  std::vector<OwnCertificate> chain;
  for (X509* next = ::PEM_read_bio_X509_AUX(text.get(), nullptr, no_password, nullptr);
       next != nullptr; next = ::PEM_read_bio_X509(text.get(), nullptr, no_password, nullptr))
    chain.emplace_back(next, ::X509_free);
  if (chain.empty() || ERR_GET_REASON(::ERR_peek_last_error()) != PEM_R_NO_START_LINE) return {};
  ::ERR_clear_error();
  return chain;
}

Result<void> trust(SSL_CTX* context, const std::string& path, const std::string& pem) {
  const Result<Authorities> authorities = Authorities::read(pem);
  if (!authorities) return fail(authorities.error().within("reading " + path));
  for (const Ssl<X509>& one : authorities->certificates())
    if (::X509_STORE_add_cert(::SSL_CTX_get_cert_store(context), one.get()) != 1)
      return wrong_file(path, "certificates in PEM");
  return ok();
}

int select_protocol(SSL*, const unsigned char** selected, unsigned char* selected_size,
                    const unsigned char* offered, unsigned offered_size, void*) {
  if (std::string_view(reinterpret_cast<const char*>(offered), offered_size) != kTrustProtocol)
    return SSL_TLSEXT_ERR_NOACK;
  *selected = offered + 1;
  *selected_size = offered[0];
  return SSL_TLSEXT_ERR_OK;
}

// The suites of TLS 1.3 that the machine's configuration allows, with the fastest one in front.
std::string suites_by_speed(const SSL_CTX* context) {
  const STACK_OF(SSL_CIPHER)* allowed = ::SSL_CTX_get_ciphers(context);
  std::string suites;
  for (int i = 0; i < sk_SSL_CIPHER_num(allowed); ++i) {
    const SSL_CIPHER* suite = sk_SSL_CIPHER_value(allowed, i);
    if (::SSL_CIPHER_get_kx_nid(suite) != NID_kx_any) continue;
    const bool fastest = ::SSL_CIPHER_get_id(suite) == TLS1_3_CK_AES_128_GCM_SHA256;
    suites.insert(fastest ? 0 : suites.size(), fmt::format("{}:", ::SSL_CIPHER_get_name(suite)));
  }
  if (!suites.empty()) suites.pop_back();
  return suites;
}

// The groups that the machine's configuration allows, with X25519 in front. Empty: their order
// stays, because it has no X25519, or begins with a post-quantum group. OpenSSL shows the list only
// to a peer.
std::string groups_by_speed() {
  const std::shared_ptr<SSL_CTX> context(::SSL_CTX_new(::TLS_method()), ::SSL_CTX_free);
  const MemoryConnection greeting(context.get());
  if (!greeting.is_made) return "";
  ::SSL_do_handshake(greeting.client.get());
  ::SSL_do_handshake(greeting.server.get());
  ::ERR_clear_error();
  std::vector<int> allowed(
      static_cast<std::size_t>(SSL_get1_groups(greeting.server.get(), nullptr)));
  SSL_get1_groups(greeting.server.get(), allowed.data());
  if (std::ranges::count(allowed, NID_X25519) == 0) return "";
  std::string groups = "X25519";
  for (const int group : allowed) {
    const char* name = ::SSL_group_to_name(greeting.server.get(), group);
    if (name == nullptr || (group == allowed.front() && (group & TLSEXT_nid_unknown) != 0))
      return "";
    if (group != NID_X25519) groups += std::string(":") + name;
  }
  return groups;
}

// OpenSSL would complete a lone certificate from the authorities at each handshake, and send the
// root too. The peer must have that one anyway.
void complete_chain_once(SSL_CTX* context) {
  if (SSL_CTX_build_cert_chain(context, SSL_BUILD_CHAIN_FLAG_NO_ROOT) == 1)
    SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
  ::ERR_clear_error();
}

bool set_rules(SSL_CTX* context) {
  ::SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  static const std::string& groups = *new std::string(groups_by_speed());  // outlives main()
  if (!groups.empty() && SSL_CTX_set1_groups_list(context, groups.c_str()) != 1)
    ::ERR_clear_error();
  keep_refusals(*context);
  ::SSL_CTX_set_alpn_select_cb(context, select_protocol, nullptr);
  ::SSL_CTX_set_options(
      context, SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  // The machine's configuration may ask for more.
  const bool has_lowest_version = SSL_CTX_get_min_proto_version(context) >= TLS1_2_VERSION ||
                                  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1;
  return has_lowest_version && ::SSL_CTX_set_num_tickets(context, 0) == 1 &&
         ::SSL_CTX_set_cipher_list(context, kCiphersOfTls12) == 1 &&
         ::SSL_CTX_set_ciphersuites(context, suites_by_speed(context).c_str()) == 1;
}

bool show(SSL_CTX* context, const std::vector<OwnCertificate>& chain, EVP_PKEY* key) {
  if (::SSL_CTX_use_certificate(context, chain.front().get()) != 1) return false;
  for (std::size_t i = 1; i < chain.size(); ++i)
    if (SSL_CTX_add1_chain_cert(context, chain[i].get()) != 1) return false;
  return ::SSL_CTX_use_PrivateKey(context, key) == 1;
}

}  // namespace

Result<std::shared_ptr<SSL_CTX>> make_tls_context(const TlsFiles& files,
                                                  const std::string& certificate,
                                                  const std::string& key,
                                                  const std::string& authorities) {
  ::ERR_clear_error();
  const std::vector<OwnCertificate> chain = read_chain(certificate);
  if (chain.empty()) return wrong_file(files.certificate, "a certificate in PEM");
  const OwnKey secret(::PEM_read_bio_PrivateKey(bio_of(key).get(), nullptr, no_password, nullptr),
                      ::EVP_PKEY_free);
  if (secret == nullptr) return wrong_file(files.key, "a private key in PEM, not encrypted");
  if (!is_key_of(key, certificate)) {
    const auto has_key = [&](const OwnCertificate& one) {
      return ::X509_check_private_key(one.get(), secret.get()) == 1;
    };
    const bool is_in_chain = std::ranges::any_of(chain, has_key);
    ::ERR_clear_error();
    if (is_in_chain)
      return fail(ErrorCode::kInvalidArgument,
                  fmt::format("reading {}: the certificates are in the wrong order: put the own "
                              "certificate first, and the intermediate certificates after it",
                              files.certificate));
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("reading {}: expected the key of {}, found another's", files.key,
                            files.certificate));
  }
  std::shared_ptr<SSL_CTX> context(::SSL_CTX_new(::TLS_method()), ::SSL_CTX_free);
  if (context == nullptr || !set_rules(context.get()) || !show(context.get(), chain, secret.get()))
    return wrong_file(files.certificate, "a certificate that can be used");
  TRY(trust(context.get(), files.authorities, authorities));
  if (chain.size() == 1) complete_chain_once(context.get());
  return context;
}

std::string take_openssl_errors() {
  std::string text = "OpenSSL error:";
  while (const unsigned long error = ::ERR_get_error()) {
    std::array<char, 256> line{};
    ::ERR_error_string_n(error, line.data(), line.size());
    text.append(" ").append(line.data());
  }
  return text;
}

}  // namespace varve
