#include "tools/setup/revocation_list.h"

#include <openssl/evp.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <utility>

#include "base/result.h"
#include "base/tls/authorities.h"
#include "base/tls/openssl.h"

namespace varve {
namespace {

struct FoundList {
  std::string text;
  Ssl<X509_CRL> list;
};

std::vector<FoundList> lists_signed_by(X509& signer, const std::string& text) {
  std::vector<FoundList> found;
  for (const std::string& block : pem_blocks(text))
    if (auto list = from_pem(block, ::PEM_read_bio_X509_CRL, "a revocation list");
        list && is_signed_by(**list, signer))
      found.push_back({block, std::move(*list)});
  return found;
}

int entries_in(X509_CRL& list) {
  const STACK_OF(X509_REVOKED)* entries = ::X509_CRL_get_REVOKED(&list);
  return entries == nullptr ? 0 : sk_X509_REVOKED_num(entries);
}

const X509_REVOKED* entry_at(X509_CRL& list, int index) {
  return sk_X509_REVOKED_value(::X509_CRL_get_REVOKED(&list), index);
}

// `listed` has the list's serial numbers, because OpenSSL's search would sort the list again after
// each new entry. False: OpenSSL has failed.
bool add_entry(X509_CRL& list, std::set<std::string>& listed, const ASN1_INTEGER* serial,
               std::int64_t revoked_s) {
  if (!listed.insert(serial_bytes(serial)).second) return true;
  Ssl<X509_REVOKED> entry(::X509_REVOKED_new());
  const Ssl<ASN1_INTEGER> number(::ASN1_INTEGER_dup(serial));
  const Ssl<ASN1_TIME> date(::ASN1_TIME_set(nullptr, revoked_s));
  return entry != nullptr && number != nullptr && date != nullptr &&
         ::X509_REVOKED_set_serialNumber(entry.get(), number.get()) == 1 &&
         ::X509_REVOKED_set_revocationDate(entry.get(), date.get()) == 1 &&
         ::X509_CRL_add0_revoked(&list, entry.release()) == 1;
}

// Entries are never removed, so their count serves as the rising number of the list.
bool sign_list(X509_CRL& list, X509& issuer, EVP_PKEY& key, std::int64_t now_s) {
  const Ssl<ASN1_TIME> now(::ASN1_TIME_set(nullptr, now_s));
  const Ssl<ASN1_INTEGER> number(::ASN1_INTEGER_new());
  X509V3_CTX context{};
  ::X509V3_set_ctx(&context, &issuer, nullptr, nullptr, &list, 0);
  const Ssl<X509_EXTENSION> key_id(
      ::X509V3_EXT_nconf_nid(nullptr, &context, NID_authority_key_identifier, "keyid,issuer"));
  return now != nullptr && number != nullptr && key_id != nullptr &&
         ::ASN1_INTEGER_set(number.get(), entries_in(list)) == 1 &&
         ::X509_CRL_set_version(&list, X509_CRL_VERSION_2) == 1 &&
         ::X509_CRL_set_issuer_name(&list, ::X509_get_subject_name(&issuer)) == 1 &&
         ::X509_CRL_set1_lastUpdate(&list, now.get()) == 1 &&
         ::X509_CRL_set1_nextUpdate(&list, ::X509_get0_notAfter(&issuer)) == 1 &&
         ::X509_CRL_add_ext(&list, key_id.get(), -1) == 1 &&
         ::X509_CRL_add1_ext_i2d(&list, NID_crl_number, number.get(), 0, 0) == 1 &&
         ::X509_CRL_sort(&list) == 1 && ::X509_CRL_sign(&list, &key, ::EVP_sha256()) > 0;
}

}  // namespace

Verifier::Verifier(const std::string& authorities) {
  const Result<Authorities> trusted = Authorities::read(authorities);
  if (!trusted) return;
  for (const Ssl<X509>& issuer : trusted->certificates()) {
    ::X509_up_ref(issuer.get());
    Signer signer{Ssl<X509>(issuer.get()), {}};
    for (const Ssl<X509_CRL>& list : trusted->lists()) {
      if (!is_signed_by(*list, *issuer)) continue;
      for (int i = 0; i < entries_in(*list); ++i)
        signer.revoked.insert(serial_bytes(::X509_REVOKED_get0_serialNumber(entry_at(*list, i))));
    }
    signers_.push_back(std::move(signer));
  }
}

Acceptance Verifier::acceptance_of(const IssuedCertificate& certificate) const {
  const auto subject = from_pem(certificate.text, ::PEM_read_bio_X509, "a certificate");
  if (!subject) return Acceptance::kOfUnknownAuthority;
  const std::string serial = serial_bytes(::X509_get0_serialNumber(subject->get()));
  for (const Signer& signer : signers_)
    if (is_signed_by(**subject, *signer.certificate))
      return signer.revoked.contains(serial) ? Acceptance::kRevoked : Acceptance::kAccepted;
  return Acceptance::kOfUnknownAuthority;
}

bool Verifier::is_revoked(const IssuedCertificate& certificate) const {
  return lists_serial_of(certificate) && acceptance_of(certificate) == Acceptance::kRevoked;
}

bool Verifier::lists_serial_of(const IssuedCertificate& certificate) const {
  return std::ranges::any_of(
      signers_, [&](const Signer& signer) { return signer.revoked.contains(certificate.serial); });
}

bool Verifier::revokes_nothing() const {
  return std::ranges::all_of(signers_, [](const Signer& signer) { return signer.revoked.empty(); });
}

Result<std::string> make_revocation_list(const Authority& authority, const std::string& older,
                                         const std::vector<std::string>& certificates,
                                         std::int64_t now_s) {
  ASSIGN_OR_RETURN(const std::string signing, signing_certificate(authority));
  ASSIGN_OR_RETURN(const auto issuer,
                   from_pem(signing, ::PEM_read_bio_X509, "the CA's certificate"));
  ASSIGN_OR_RETURN(const auto key,
                   from_pem(authority.key, ::PEM_read_bio_PrivateKey, "the CA's key"));
  const Ssl<X509_CRL> made(::X509_CRL_new());
  bool good = made != nullptr;
  std::set<std::string> listed;
  const std::vector<FoundList> found = lists_signed_by(*issuer, older);
  for (const FoundList& one : found) {
    for (int i = 0; good && i < entries_in(*one.list); ++i) {
      const X509_REVOKED* entry = entry_at(*one.list, i);
      good = add_entry(*made, listed, ::X509_REVOKED_get0_serialNumber(entry),
                       seconds_of(::X509_REVOKED_get0_revocationDate(entry)));
    }
  }
  for (const std::string& text : certificates) {
    ASSIGN_OR_RETURN(const auto one, from_pem(text, ::PEM_read_bio_X509, "a certificate"));
    if (good && is_signed_by(*one, *issuer))
      good = add_entry(*made, listed, ::X509_get0_serialNumber(one.get()), now_s);
  }
  if (!good) return fail(ssl_error("making a revocation list"));
  if (entries_in(*made) == 0) return std::string();
  for (const FoundList& one : found)
    if (entries_in(*one.list) == entries_in(*made)) return one.text;
  if (!sign_list(*made, *issuer, *key, now_s)) return fail(ssl_error("signing a revocation list"));
  return to_pem([&](BIO* bio) { return ::PEM_write_bio_X509_CRL(bio, made.get()); });
}

std::string with_revocation_list(std::string authorities, const std::string& signer,
                                 const std::string& list) {
  if (const auto issuer = from_pem(signer, ::PEM_read_bio_X509, "a certificate"))
    for (const FoundList& one : lists_signed_by(**issuer, authorities))
      authorities.erase(authorities.find(one.text), one.text.size());
  if (!list.empty() && !authorities.ends_with('\n')) authorities += '\n';
  return authorities + list;
}

}  // namespace varve
