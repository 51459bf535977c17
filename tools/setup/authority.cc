#include "tools/setup/authority.h"

#include <fmt/format.h>
#include <openssl/decoder.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/provider.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/tls/authorities.h"
#include "base/tls/certificates.h"
#include "base/tls/openssl.h"

namespace varve {
namespace {

constexpr std::int64_t kAuthorityLifeS = std::int64_t{20} * 365 * 86'400;
constexpr std::int64_t kBackdatedS = 3600;
constexpr std::size_t kCommonNameBytesMax = 64;

struct CertificatePlan {
  std::string common_name;
  EVP_PKEY* key;
  std::int64_t begin_s;
  std::int64_t end_s;
  std::vector<std::pair<int, std::string>> extensions;
};

bool fill_certificate(X509* certificate, const CertificatePlan& plan) {
  const Ssl<BIGNUM> serial(::BN_new());
  const std::string name = plan.common_name.substr(0, kCommonNameBytesMax);
  return serial != nullptr &&
         ::BN_rand(serial.get(), 127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
         ::BN_to_ASN1_INTEGER(serial.get(), ::X509_get_serialNumber(certificate)) != nullptr &&
         ::X509_set_version(certificate, X509_VERSION_3) == 1 &&
         ::ASN1_TIME_set(::X509_getm_notBefore(certificate), plan.begin_s) != nullptr &&
         ::ASN1_TIME_set(::X509_getm_notAfter(certificate), plan.end_s) != nullptr &&
         ::X509_set_pubkey(certificate, plan.key) == 1 &&
         ::X509_NAME_add_entry_by_txt(::X509_get_subject_name(certificate), "CN", MBSTRING_ASC,
                                      reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1,
                                      0) == 1;
}

// Without an issuer the certificate signs itself.
Result<std::string> signed_certificate(CertificatePlan plan, X509* issuer, EVP_PKEY* issuer_key) {
  const Ssl<X509> made(::X509_new());
  if (issuer == nullptr) issuer = made.get();
  bool good = made != nullptr && fill_certificate(made.get(), plan) &&
              ::X509_set_issuer_name(made.get(), ::X509_get_subject_name(issuer)) == 1;
  plan.extensions.emplace_back(NID_subject_key_identifier, "hash");
  plan.extensions.emplace_back(NID_authority_key_identifier, "keyid:always");
  for (const auto& [id, value] : plan.extensions) {
    if (!good) break;
    X509V3_CTX context{};
    ::X509V3_set_ctx(&context, issuer, made.get(), nullptr, nullptr, 0);
    const Ssl<X509_EXTENSION> extension(
        ::X509V3_EXT_nconf_nid(nullptr, &context, id, value.c_str()));
    good = extension != nullptr && ::X509_add_ext(made.get(), extension.get(), -1) == 1;
  }
  if (!good || ::X509_sign(made.get(), issuer_key, ::EVP_sha256()) <= 0)
    return fail(ssl_error("making the certificate of " + plan.common_name));
  return to_pem([&](BIO* bio) { return ::PEM_write_bio_X509(bio, made.get()); });
}

// A key on the curve P-256. Its text is not encrypted.
Result<Ssl<EVP_PKEY>> make_private_key(std::string& text) {
  Ssl<EVP_PKEY> key(::EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  if (key == nullptr) return fail(ssl_error("making a key"));
  const auto write = [&](BIO* bio) {
    return ::PEM_write_bio_PrivateKey(bio, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  };
  ASSIGN_OR_RETURN(text, to_pem(write));
  return key;
}

// For each key that it reads, OpenSSL 3.0 builds a decoder, which takes ten times as long as the
// reading. This class keeps one decoder for the keys that make_private_key() writes.
class PrivateKeyReader {
 public:
  PrivateKeyReader() = default;
  PrivateKeyReader(const PrivateKeyReader&) = delete;
  PrivateKeyReader& operator=(const PrivateKeyReader&) = delete;
  ~PrivateKeyReader() { ::OSSL_DECODER_CTX_free(decoder_); }

  Result<Ssl<EVP_PKEY>> read(const std::string& text, const std::string& what) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(text.data());
    std::size_t size = text.size();
    if (decoder_ != nullptr && text.starts_with("-----BEGIN PRIVATE KEY-----") &&
        ::OSSL_DECODER_from_data(decoder_, &bytes, &size) == 1 && key_ != nullptr)
      return Ssl<EVP_PKEY>(std::exchange(key_, nullptr));
    ::ERR_clear_error();
    return from_pem(text, ::PEM_read_bio_PrivateKey, what);
  }

 private:
  EVP_PKEY* key_ = nullptr;  // the decoder puts each key here
  OSSL_DECODER_CTX* decoder_ = ::OSSL_DECODER_CTX_new_for_pkey(&key_, "PEM", "PrivateKeyInfo", "EC",
                                                               EVP_PKEY_KEYPAIR, nullptr, nullptr);
};

// The same cost arises for the public key in a certificate. In a context without algorithms OpenSSL
// leaves that key undecoded. The result cannot be verified. Null: the block is no certificate.
Ssl<X509> read_without_key(const std::string& block) {
  static OSSL_LIB_CTX* const no_algorithms = [] {
    OSSL_LIB_CTX* context = ::OSSL_LIB_CTX_new();
    if (context != nullptr) ::OSSL_PROVIDER_load(context, "null");
    return context;
  }();
  const Ssl<BIO> bio(::BIO_new_mem_buf(block.data(), static_cast<int>(block.size())));
  X509* target = ::X509_new_ex(no_algorithms, nullptr);
  const auto ask_nobody = [](char*, int, int, void*) { return 0; };
  const bool is_read =
      bio != nullptr && ::PEM_read_bio_X509(bio.get(), &target, ask_nobody, nullptr) != nullptr;
  Ssl<X509> certificate(target);
  ::ERR_clear_error();
  if (!is_read) return nullptr;
  return certificate;
}

}  // namespace

Result<Authority> make_authority(std::int64_t now_s) {
  Authority authority;
  ASSIGN_OR_RETURN(const auto key, make_private_key(authority.key));
  const CertificatePlan plan{fmt::format("Varve authority {}", now_s),
                             key.get(),
                             now_s - kBackdatedS,
                             now_s + kAuthorityLifeS,
                             {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                              {NID_key_usage, "critical,keyCertSign,cRLSign"}}};
  ASSIGN_OR_RETURN(authority.certificate, signed_certificate(plan, nullptr, key.get()));
  return authority;
}

Result<std::string> signing_certificate(const Authority& authority) {
  ASSIGN_OR_RETURN(const auto key,
                   from_pem(authority.key, ::PEM_read_bio_PrivateKey, "the CA's key"));
  ASSIGN_OR_RETURN(PemObjects objects, parse_pem(authority.certificate));
  if (objects.certificates.empty())
    return fail(ErrorCode::kInvalidArgument, "reading the CA's certificate: found none in PEM");
  // One key may have several certificates. The one that ends last is the newest.
  Ssl<X509> best;
  for (Ssl<X509>& found : objects.certificates)
    if (::X509_check_private_key(found.get(), key.get()) == 1 &&
        (best == nullptr || ::ASN1_TIME_compare(::X509_get0_notAfter(found.get()),
                                                ::X509_get0_notAfter(best.get())) > 0))
      best = std::move(found);
  if (best == nullptr) return fail(ssl_error("the CA's key does not belong to its certificate"));
  ::ERR_clear_error();
  return to_pem(*best);
}

bool is_signed_by(const std::string& certificate, const std::string& issuer) {
  const auto subject = from_pem(certificate, ::PEM_read_bio_X509, "a certificate");
  const auto signer = from_pem(issuer, ::PEM_read_bio_X509, "a certificate");
  return subject && signer && is_signed_by(**subject, **signer);
}

std::string serial_bytes(const ASN1_INTEGER* serial) {
  const unsigned char* bytes = ::ASN1_STRING_get0_data(serial);
  return {bytes, bytes + ::ASN1_STRING_length(serial)};
}

std::vector<std::string> pem_blocks(const std::string& text) {
  constexpr char kBegin[] = "-----BEGIN ";
  std::vector<std::string> blocks;
  for (std::size_t at = text.find(kBegin); at != text.npos;) {
    const std::size_t next = text.find(kBegin, at + 1);
    const std::size_t line_end =
        std::min(text.find('\n', text.find("-----END ", at)), text.size() - 1) + 1;
    blocks.push_back(text.substr(at, std::min(line_end, next) - at));
    at = next;
  }
  return blocks;
}

std::vector<IssuedCertificate> read_certificates(const std::string& text) {
  std::vector<IssuedCertificate> all;
  for (const std::string& block : pem_blocks(text))
    if (const Ssl<X509> one = read_without_key(block))
      all.push_back({.text = block,
                     .end_s = seconds_of(::X509_get0_notAfter(one.get())),
                     .names = certificate_names(*one),
                     .serial = serial_bytes(::X509_get0_serialNumber(one.get()))});
  return all;
}

std::string with_certificate(std::string authorities, const std::string& certificate) {
  if (without_certificate(authorities, certificate) != authorities) return authorities;
  if (!authorities.empty() && !authorities.ends_with('\n')) authorities += '\n';
  return authorities + certificate;
}

std::string without_certificate(std::string authorities, const std::string& certificate) {
  const auto unwanted = from_pem(certificate, ::PEM_read_bio_X509, "a certificate");
  for (const std::string& block : pem_blocks(authorities)) {
    const auto found = from_pem(block, ::PEM_read_bio_X509, "a certificate");
    if (unwanted && found && ::X509_cmp(unwanted->get(), found->get()) == 0)
      authorities.erase(authorities.find(block), block.size());
  }
  return authorities;
}

namespace {

Result<IssuedCertificate> issue_certificate(const std::shared_ptr<X509>& issuer,
                                            const std::shared_ptr<EVP_PKEY>& issuer_key,
                                            const std::shared_ptr<PrivateKeyReader>& keys,
                                            const CertificateOrder& order, std::int64_t now_s) {
  IssuedCertificate issued;
  ASSIGN_OR_RETURN(const auto key, !order.key ? make_private_key(issued.new_key)
                                              : keys->read(*order.key, "the key of " + order.name));
  issued.names = {order.name};
  issued.end_s = std::min<std::int64_t>(now_s + order.valid_for.count(),
                                        seconds_of(::X509_get0_notAfter(issuer.get())));
  if (issued.end_s <= now_s)
    return fail(ErrorCode::kInvalidArgument,
                "the CA has expired; `varve cluster change-ca` makes a new one");
  if (const ASN1_TIME* start = ::X509_get0_notBefore(issuer.get()); now_s < seconds_of(start))
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("the CA is not valid before {}; if this clock is right, `varve cluster "
                            "change-ca` makes a new one",
                            date_of(start)));
  const CertificatePlan plan{
      order.name,
      key.get(),
      now_s - kBackdatedS,
      issued.end_s,
      {{NID_basic_constraints, "critical,CA:FALSE"},
       {NID_key_usage, "critical,digitalSignature"},
       {NID_ext_key_usage, order.serves ? "serverAuth,clientAuth" : "clientAuth"},
       {NID_subject_alt_name,
        "DNS:" + order.name + (order.balancer.empty() ? "" : ",DNS:" + order.balancer)}}};
  ASSIGN_OR_RETURN(issued.text, signed_certificate(plan, issuer.get(), issuer_key.get()));
  return issued;
}

}  // namespace

Result<Issuer> issuer_of(const Authority& authority) {
  ASSIGN_OR_RETURN(const std::string signing, signing_certificate(authority));
  ASSIGN_OR_RETURN(const std::shared_ptr<X509> issuer,
                   from_pem(signing, ::PEM_read_bio_X509, "the CA's certificate"));
  ASSIGN_OR_RETURN(const std::shared_ptr<EVP_PKEY> key,
                   from_pem(authority.key, ::PEM_read_bio_PrivateKey, "the CA's key"));
  return Issuer(
      std::bind_front(issue_certificate, issuer, key, std::make_shared<PrivateKeyReader>()));
}

}  // namespace varve
