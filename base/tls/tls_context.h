// OpenSSL's settings for all connections with one certificate: TLS 1.2 or later, both ends show a
// certificate that one of the authorities signed, and no session is resumed or negotiated again.
#pragma once

#include <openssl/types.h>

#include <memory>
#include <string>
#include <string_view>

#include "varve/error.h"
#include "varve/tls_files.h"

namespace varve {

// The application protocol (ALPN) of a peer that only asks which authorities the server has in use,
// with its length in front. A server selects no other protocol.
inline constexpr std::string_view kTrustProtocol = "\013varve-trust";

// The texts are the contents of `files`, in PEM. An error names the file that is wrong.
Result<std::shared_ptr<SSL_CTX>> make_tls_context(const TlsFiles& files,
                                                  const std::string& certificate,
                                                  const std::string& key,
                                                  const std::string& authorities);

// Empties this thread's queue of OpenSSL's errors, and gives them as one line.
std::string take_openssl_errors();

}  // namespace varve
