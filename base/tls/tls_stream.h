// TLS on a stream of bytes, by OpenSSL. A write gathers its pieces into full records, and gives
// many records to the stream below at once. A read takes all records that have arrived.
//
// Owns:       the stream below it, and a reference to the context.
// Threads:    the event loop's. One read and one write may be under way at a time.
// Writes:     a write ends when the stream below has taken all of its records.
// Cancelling: as on a socket, a cancelled write has sent some first part of its bytes, and a
//             cancelled read keeps the bytes that it has got. The connection stays usable.
// End:        a read ends early after the peer's close_notify, and also at an end without one.
//             Only shutdownWrite() sends close_notify, and then ends the stream below.
// Errors:     KJ exceptions of type DISCONNECTED. An error of TLS is final for both directions. A
//             failed write to the stream below stops no read, so the peer's alert can be read.
// Bounds:     the buffers do not grow with the size of a write, or when the peer does not read.
#pragma once

#include <kj/async-io.h>
#include <openssl/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/network.h"
#include "base/real/thread_pool.h"

namespace varve {

// RFC 8446, section 5.5, allows about 24 million full records for one key of AES-GCM. Under TLS 1.3
// a stream changes its key before that.
constexpr std::uint64_t kTlsRecordsPerKey = std::uint64_t{1} << 23;

class Authorities;

// The authorities that count now, and the open connections. Each connection shares this object.
struct TlsPeers {
  std::shared_ptr<const Authorities> authorities;
  // One function for each connection. It breaks the connection if `authorities` refuse its peer,
  // and then returns the reason.
  std::map<const void*, std::function<std::string()>> reviews;
};

// A server ends its answer to kTrustProtocol with this line.
inline constexpr char kEndOfTrust[] = "end\n";

// How a handshake shares the processor with other work, and what it is for.
struct HandshakeManner {
  ThreadPool* threads = nullptr;  // for the arithmetic of keys and certificates; null: the loop
  // The connecting side says that it is a Client. That is only a hint, and gives no right.
  bool is_client = false;
  // The accepting side waits for this before it spends anything on a Client, and drops the client
  // if the turn is null. May be empty.
  std::function<kj::Promise<std::shared_ptr<void>>()> turn_of_client{};
  // The accepting side gets a null stream, and no error, when the peer merely leaves.
  bool peer_may_leave = false;
  std::shared_ptr<TlsPeers> peers{};  // null: no revocation list counts
  // The connecting side only wants to read the server's authorities, up to kEndOfTrust.
  bool asks_for_trust = false;
  // The accepting side lets each peer wait for a turn, also without that hint.
  bool all_are_clients = false;
};

// The handshake of the connecting side. The server's certificate must be for `host`. It has no
// timeout. With `asks_for_trust` the stream is empty if the server does not know that question.
kj::Promise<kj::Own<kj::AsyncIoStream>> connect_tls(
    SSL_CTX& context, kj::Own<kj::AsyncIoStream> stream, const std::string& host,
    std::uint64_t records_per_key = kTlsRecordsPerKey, const HandshakeManner& manner = {});
// The handshake of a server. It has no timeout. A peer that has closed the connection gets none.
// A peer that asks for the authorities gets them here, and the result then has no stream.
kj::Promise<Accepted> accept_tls(SSL_CTX& context, kj::Own<kj::AsyncIoStream> stream,
                                 HandshakeManner manner = {});

}  // namespace varve
