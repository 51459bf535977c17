// TLS on a stream of bytes, by OpenSSL. A write gathers its pieces into full records, and gives
// many records to the stream below at once. A read takes all records that have arrived.
//
// Owns:       the stream below it, and a reference to the context.
// Threads:    the event loop's. One read and one write may be under way at a time.
// Writes:     a write ends when the stream below has taken all of its records.
// Cancelling: as on a socket, a cancelled write has sent some first part of its bytes, and a
//             cancelled read keeps the bytes that it has got. The connection stays usable.
// End:        a read ends early after the peer's close_notify, and also at an end without one.
//             Only shutdownWrite() sends close_notify.
// Errors:     KJ exceptions of type DISCONNECTED. An error of TLS is final for both directions. A
//             failed write to the stream below stops no read, so the peer's alert can be read.
// Bounds:     the buffers do not grow with the size of a write, or when the peer does not read.
#pragma once

#include <kj/async-io.h>
#include <openssl/types.h>

#include <cstdint>
#include <string>

#include "base/network.h"

namespace varve {

// RFC 8446, section 5.5, allows about 24 million full records for one key of AES-GCM. Under TLS 1.3
// a stream changes its key before that.
constexpr std::uint64_t kTlsRecordsPerKey = std::uint64_t{1} << 23;

// The handshake of a client. The server's certificate must be for `host`. It has no timeout.
kj::Promise<kj::Own<kj::AsyncIoStream>> connect_tls(
    SSL_CTX& context, kj::Own<kj::AsyncIoStream> stream, const std::string& host,
    std::uint64_t records_per_key = kTlsRecordsPerKey);
// The handshake of a server. It has no timeout.
kj::Promise<Accepted> accept_tls(SSL_CTX& context, kj::Own<kj::AsyncIoStream> stream);

}  // namespace varve
