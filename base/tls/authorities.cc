#include "base/tls/authorities.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <map>
#include <span>
#include <utility>

namespace varve {
namespace {

bool is_root(const X509& authority) {
  return ::X509_NAME_cmp(::X509_get_subject_name(&authority), ::X509_get_issuer_name(&authority)) ==
         0;
}

std::string upper_hex(const unsigned char* bytes, int size) {
  return fmt::format("{:02X}", fmt::join(std::span(bytes, static_cast<std::size_t>(size)), ""));
}

// An old and a new root often have the same name.
std::string root_title(const X509& root) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  ::X509_pubkey_digest(&root, ::EVP_sha256(), digest.data(), nullptr);
  return fmt::format("{} (key {})", name_text(::X509_get_subject_name(&root)),
                     upper_hex(digest.data(), 4));
}

}  // namespace

bool is_signed_by(X509& certificate, X509& issuer) {
  const bool is_signed = ::X509_verify(&certificate, ::X509_get0_pubkey(&issuer)) == 1;
  ::ERR_clear_error();
  return is_signed;
}

bool is_signed_by(X509_CRL& list, X509& issuer) {
  const bool is_signed = ::X509_CRL_verify(&list, ::X509_get0_pubkey(&issuer)) == 1;
  ::ERR_clear_error();
  return is_signed;
}

Result<Authorities> Authorities::read(const std::string& pem) {
  ASSIGN_OR_RETURN(PemObjects objects, parse_pem(pem));
  Authorities all;
  all.certificates_ = std::move(objects.certificates);
  all.lists_ = std::move(objects.lists);
  for (const Ssl<X509>& certificate : all.certificates_) {
    ASSIGN_OR_RETURN(const std::string text, to_pem(*certificate));
    all.public_pem_ += text;
  }
  for (const Ssl<X509_CRL>& list : all.lists_) {
    ASSIGN_OR_RETURN(const std::string text,
                     to_pem([&](BIO* bio) { return ::PEM_write_bio_X509_CRL(bio, list.get()); }));
    all.public_pem_ += text;
    // OpenSSL sorts a list at the first search, which must not meet a search of another thread.
    const Ssl<ASN1_INTEGER> any(::ASN1_INTEGER_new());
    if (any != nullptr) ::X509_CRL_get0_by_serial(list.get(), nullptr, any.get());
  }
  // DER begins each object identifier with this byte, and no text has it. It goes into the public
  // text too, so that the doctor finds the fault.
  constexpr char kObjectIdentifier = 6;
  all.has_binary_ = pem.find(kObjectIdentifier) != std::string::npos;
  if (all.has_binary_) all.public_pem_ += {kObjectIdentifier, '\n'};
  if (all.certificates_.empty())
    return fail(ErrorCode::kInvalidArgument, "expected certificates in PEM, found none");
  return all;
}

bool Authorities::has_key_of(const X509& root) const {
  return std::ranges::any_of(certificates_, [&root](const Ssl<X509>& one) {
    return ::ASN1_STRING_cmp(::X509_get0_pubkey_bitstr(one.get()),
                             ::X509_get0_pubkey_bitstr(&root)) == 0;
  });
}

// The search is cheap and the signature is not, so the signature comes last.
bool Authorities::revokes(X509& certificate, X509& issuer) const {
  return std::ranges::any_of(lists_, [&](const Ssl<X509_CRL>& list) {
    return ::X509_CRL_get0_by_cert(list.get(), nullptr, &certificate) == 1 &&
           is_signed_by(*list, issuer);
  });
}

X509* Authorities::first_revoked(const STACK_OF(X509) * chain) const {
  const int count = sk_X509_num(chain);
  for (int i = 0; i < count; ++i) {
    X509* certificate = sk_X509_value(chain, i);
    if (revokes(*certificate, *sk_X509_value(chain, std::min(i + 1, count - 1))))
      return certificate;
  }
  return nullptr;
}

X509* Authorities::signer_of(X509_CRL& list) const {
  for (const Ssl<X509>& one : certificates_)
    if (is_signed_by(list, *one)) return one.get();
  return nullptr;
}

bool Authorities::has_wrong_signature(X509_CRL& list) const {
  const auto has_its_name = [&list](const Ssl<X509>& one) {
    return ::X509_NAME_cmp(::X509_get_subject_name(one.get()), ::X509_CRL_get_issuer(&list)) == 0;
  };
  return std::ranges::any_of(certificates_, has_its_name) && signer_of(list) == nullptr;
}

std::string Authorities::issuer_of(X509_CRL& list) const {
  const X509* signer = signer_of(list);
  return signer != nullptr && is_root(*signer) ? root_title(*signer)
                                               : name_text(::X509_CRL_get_issuer(&list));
}

std::vector<std::string> Authorities::list_faults(std::int64_t now_s) const {
  std::vector<std::string> faults;
  if (has_binary_)
    faults.emplace_back(
        "a revocation list or a certificate is in DER, so it does not count; convert it to PEM");
  std::map<std::string, const ASN1_TIME*> last_ends;  // by issuer
  for (const Ssl<X509_CRL>& list : lists_) {
    const ASN1_TIME* end = ::X509_CRL_get0_nextUpdate(list.get());
    if (has_wrong_signature(*list)) {
      faults.push_back(fmt::format(
          "a revocation list of {} has a wrong signature, so it does not count", issuer_of(*list)));
    } else if (end != nullptr) {
      const ASN1_TIME*& last = last_ends[issuer_of(*list)];
      if (last == nullptr || seconds_of(end) > seconds_of(last)) last = end;
    }
  }
  for (const auto& [issuer, end] : last_ends)
    if (seconds_of(end) <= now_s)
      faults.push_back(fmt::format("the revocation list of {} expired on {}; it still counts",
                                   issuer, date_of(end)));
  return faults;
}

Trust Authorities::trust(std::int64_t now_s) const {
  Trust trust;
  for (const Ssl<X509>& one : certificates_)
    if (is_root(*one)) trust.authorities.insert(root_title(*one));
  for (const Ssl<X509_CRL>& list : lists_) {
    if (has_wrong_signature(*list)) continue;
    const std::string issuer = issuer_of(*list);
    const STACK_OF(X509_REVOKED)* entries = ::X509_CRL_get_REVOKED(list.get());
    for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
      const ASN1_INTEGER* serial =
          ::X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(entries, i));
      trust.revoked[issuer].insert(
          upper_hex(::ASN1_STRING_get0_data(serial), ::ASN1_STRING_length(serial)));
    }
  }
  trust.list_faults = list_faults(now_s);
  return trust;
}

}  // namespace varve
