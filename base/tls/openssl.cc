#include "base/tls/openssl.h"

#include <fmt/format.h>
#include <openssl/err.h>

#include <array>
#include <ctime>
#include <utility>

namespace varve {
namespace {

std::tm calendar_of(const ASN1_TIME* time) {
  std::tm calendar{};
  ::ASN1_TIME_to_tm(time, &calendar);
  return calendar;
}

}  // namespace

Error ssl_error(std::string_view doing) {
  const char* reason = ::ERR_reason_error_string(::ERR_peek_last_error());
  ::ERR_clear_error();
  return {ErrorCode::kInvalidArgument,
          fmt::format("{}: {}", doing, reason == nullptr ? "OpenSSL failed" : reason)};
}

Result<PemObjects> parse_pem(std::string text) {
  // OpenSSL finds a block only at the start of a line.
  constexpr std::string_view kBegin = "-----BEGIN ";
  for (std::size_t at = 0; (at = text.find(kBegin, at)) != text.npos; at += kBegin.size())
    text.insert(at, 1, '\n');
  const Ssl<BIO> bio(::BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  STACK_OF(X509_INFO)* const infos =
      bio == nullptr ? nullptr : ::PEM_X509_INFO_read_bio(bio.get(), nullptr, no_password, nullptr);
  if (infos == nullptr) return fail(ssl_error("reading a certificate or a revocation list"));
  PemObjects objects;
  for (int i = 0; i < sk_X509_INFO_num(infos); ++i) {
    X509_INFO& info = *sk_X509_INFO_value(infos, i);
    if (info.x509 != nullptr) objects.certificates.emplace_back(std::exchange(info.x509, nullptr));
    if (info.crl != nullptr) objects.lists.emplace_back(std::exchange(info.crl, nullptr));
  }
  sk_X509_INFO_pop_free(infos, ::X509_INFO_free);
  return objects;
}

Result<std::string> to_pem(const std::function<int(BIO*)>& write) {
  const Ssl<BIO> bio(::BIO_new(::BIO_s_mem()));
  if (bio == nullptr || write(bio.get()) != 1) return fail(ssl_error("writing PEM"));
  char* bytes = nullptr;
  const auto size = BIO_get_mem_data(bio.get(), &bytes);
  return std::string(bytes, static_cast<std::size_t>(size));
}

Result<std::string> to_pem(X509& certificate) {
  return to_pem([&](BIO* bio) { return ::PEM_write_bio_X509(bio, &certificate); });
}

std::string name_text(const X509_NAME* name) {
  std::array<char, 200> text{};
  ::X509_NAME_oneline(name, text.data(), text.size());
  return text.data();
}

std::int64_t seconds_of(const ASN1_TIME* time) {
  std::tm calendar = calendar_of(time);
  return ::timegm(&calendar);
}

std::string date_of(const ASN1_TIME* time) {
  const std::tm t = calendar_of(time);
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02} UTC", t.tm_year + 1900, t.tm_mon + 1,
                     t.tm_mday, t.tm_hour, t.tm_min, t.tm_sec);
}

}  // namespace varve
