// Owners for OpenSSL's objects, and their conversion from and to text.
#pragma once

#include <openssl/bio.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace varve {

struct FreeSsl {
  void operator()(BIO* bio) const { ::BIO_free(bio); }
  void operator()(BIGNUM* number) const { ::BN_free(number); }
  void operator()(ASN1_STRING* value) const { ::ASN1_STRING_free(value); }
  void operator()(EVP_PKEY* key) const { ::EVP_PKEY_free(key); }
  void operator()(X509* certificate) const { ::X509_free(certificate); }
  void operator()(X509_CRL* list) const { ::X509_CRL_free(list); }
  void operator()(X509_REVOKED* entry) const { ::X509_REVOKED_free(entry); }
  void operator()(X509_EXTENSION* extension) const { ::X509_EXTENSION_free(extension); }
};
template <typename T>
using Ssl = std::unique_ptr<T, FreeSsl>;

// kInvalidArgument, with the last of this thread's errors of OpenSSL. It clears them.
Error ssl_error(std::string_view doing);

// For OpenSSL's readers, which would otherwise ask at the terminal.
inline int no_password(char* /*buffer*/, int /*size*/, int /*is_writing*/, void* /*data*/) {
  return 0;
}

// Each kind is in the order of the text.
struct PemObjects {
  std::vector<Ssl<X509>> certificates;
  std::vector<Ssl<X509_CRL>> lists;
};
// Ignores other blocks, and the text between blocks. A block may begin in the middle of a line, as
// after `cat` of files without a last newline.
Result<PemObjects> parse_pem(std::string text);

// The first object of that type in the text. It asks for no password.
template <typename T>
Result<Ssl<T>> from_pem(const std::string& text, T* (*read)(BIO*, T**, pem_password_cb*, void*),
                        std::string_view what) {
  const Ssl<BIO> bio(::BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  Ssl<T> object(bio == nullptr ? nullptr : read(bio.get(), nullptr, no_password, nullptr));
  if (object == nullptr) return fail(ssl_error("reading " + std::string(what)));
  return object;
}
// `write` returns 1 for success.
Result<std::string> to_pem(const std::function<int(BIO*)>& write);
Result<std::string> to_pem(X509& certificate);

// "/CN=j1", cut to 200 bytes.
std::string name_text(const X509_NAME* name);
std::int64_t seconds_of(const ASN1_TIME* time);  // since 1970
std::string date_of(const ASN1_TIME* time);

}  // namespace varve
