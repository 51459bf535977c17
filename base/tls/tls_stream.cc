#include "base/tls/tls_stream.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/host_port.h"
#include "base/kj_error.h"
#include "base/task.h"
#include "base/tls/authorities.h"
#include "base/tls/certificates.h"
#include "base/tls/tls_buffers.h"
#include "base/tls/tls_context.h"

namespace varve {
namespace {

using Piece = kj::ArrayPtr<const kj::byte>;

constexpr std::size_t kRecordBytes = SSL3_RT_MAX_PLAIN_LENGTH;
// Other connections have their turn between two such steps. A commit needs the whole message at a
// majority, so a usual message must leave in one step.
constexpr std::size_t kSendBytes = std::size_t{1} << 20;
// TLS answers some records by itself. A peer that sends those and reads nothing must not fill the
// memory.
constexpr std::size_t kUnsentBytesMax = kSendBytes + 4 * kRecordBytes;

// A Client offers this as its application protocol (ALPN), with the length in front. No server
// selects it, and older ones ignore it.
constexpr std::string_view kClientProtocol = "\014varve-client";
constexpr char kEndedInHandshake[] = "the connection ended in the TLS handshake";

// False also for a stream that is no TCP socket.
bool peer_has_closed(kj::AsyncIoStream& stream) {
  tcp_info info{};
  kj::uint length = sizeof info;
  const auto failed =
      kj::runCatchingExceptions([&] { stream.getsockopt(IPPROTO_TCP, TCP_INFO, &info, &length); });
  return failed == nullptr && (info.tcpi_state == TCP_CLOSE_WAIT || info.tcpi_state == TCP_CLOSE);
}

// The bytes of a write that are in no record yet.
class Plaintext {
 public:
  explicit Plaintext(kj::ArrayPtr<const Piece> pieces) : later_(pieces) { skip(0); }
  explicit Plaintext(Piece piece) : first_(piece) {}

  bool empty() const { return first_.size() == 0; }
  std::size_t size() const {
    std::size_t bytes = first_.size();
    for (const Piece piece : later_) bytes += piece.size();
    return bytes;
  }

  // The bytes for the next record. They are copied to `room` only when they lie in several pieces.
  Piece next_record(std::array<kj::byte, kRecordBytes>& room) const {
    if (first_.size() >= kRecordBytes) return first_.slice(0, kRecordBytes);
    if (later_.size() == 0) return first_;
    kj::byte* end = std::copy(first_.begin(), first_.end(), room.data());
    for (const Piece piece : later_) {
      const auto left = static_cast<std::size_t>(room.data() + room.size() - end);
      end = std::copy_n(piece.begin(), std::min(piece.size(), left), end);
      if (piece.size() >= left) break;
    }
    return {room.data(), end};
  }

  // Also skips empty pieces.
  void skip(std::size_t bytes) {
    while (bytes >= first_.size() && later_.size() > 0) {
      bytes -= first_.size();
      first_ = later_[0];
      later_ = later_.slice(1, later_.size());
    }
    first_ = first_.slice(bytes, first_.size());
  }

 private:
  Piece first_;
  kj::ArrayPtr<const Piece> later_;
};

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // kj::Own knows the whole type
class TlsStream final : public kj::AsyncIoStream {
 public:
  TlsStream(SSL_CTX& context, kj::Own<kj::AsyncIoStream> stream, std::uint64_t records_per_key,
            std::shared_ptr<TlsPeers> peers)
      : peers_(std::move(peers)),
        stream_(kj::mv(stream)),
        buffers_(*stream_),
        ssl_(::SSL_new(&context), ::SSL_free),
        records_per_key_(records_per_key) {
    CHECK(ssl_ != nullptr);
    BIO* bio = buffers_.new_bio();
    ::SSL_set_bio(ssl_.get(), bio, bio);
    if (peers_ == nullptr) return;
    authorities_of_handshake_ = peers_->authorities;
    refuse_revoked(*ssl_, *authorities_of_handshake_);
  }
  ~TlsStream() noexcept(false) {
    if (peers_ != nullptr) peers_->reviews.erase(this);
  }

  Task<void> connect(const std::string& host, const HandshakeManner& manner) {
    ::ERR_clear_error();
    const std::string_view protocol = manner.asks_for_trust ? kTrustProtocol : kClientProtocol;
    if (manner.asks_for_trust || manner.is_client)
      ::SSL_set_alpn_protos(ssl_.get(), reinterpret_cast<const kj::byte*>(protocol.data()),
                            static_cast<unsigned>(protocol.size()));
    ::SSL_set_connect_state(ssl_.get());
    // With an empty name OpenSSL would take any certificate.
    if (host.empty() || SSL_set_tlsext_host_name(ssl_.get(), host.c_str()) != 1 ||
        ::X509_VERIFY_PARAM_set1_host(::SSL_get0_param(ssl_.get()), host.data(), host.size()) != 1)
      failure_ = "expected a host name";
    return shake_hands(manner.threads, nullptr);
  }
  Task<void> accept(HandshakeManner manner) {
    ::SSL_set_accept_state(ssl_.get());
    co_await buffers_.receive();
    std::shared_ptr<void> turn;
    if (manner.turn_of_client && !buffers_.at_end() &&
        (manner.all_are_clients ||
         buffers_.input().find(kClientProtocol) != std::string_view::npos)) {
      awaits_turn_ = true;
      turn = co_await manner.turn_of_client();
      awaits_turn_ = false;
      if (turn == nullptr) failure_ = "too many clients with certificates connect at once";
      SSL_set_mode(ssl_.get(), SSL_MODE_RELEASE_BUFFERS);  // there may be very many of these
    }
    if (peer_has_closed(*stream_)) note_that_peer_has_left();
    // A crowd has many of these, and an exception costs more than all else that they get.
    if (has_left_ && manner.peer_may_leave) co_return;
    co_await shake_hands(manner.threads, std::move(turn));
    if (!is_for_trust() || peers_ == nullptr) co_return;
    const std::string answer = peers_->authorities->public_pem() + kEndOfTrust;
    co_await write(answer.data(), answer.size());
  }
  void read_no_more() { heard_end_ = true; }
  // Both ends have agreed on kTrustProtocol.
  bool is_for_trust() const {
    const unsigned char* selected = nullptr;
    unsigned size = 0;
    ::SSL_get0_alpn_selected(ssl_.get(), &selected, &size);
    return size > 0;
  }
  // For a handshake that has failed: the peer has closed or reset the connection without an alert.
  bool peer_has_left() const { return has_left_ || (!failure_ && !awaits_turn_); }
  void note_that_peer_has_left() {
    failure_ = kEndedInHandshake;
    has_left_ = true;
  }
  X509* peer_certificate() const { return ::SSL_get0_peer_certificate(ssl_.get()); }

  kj::Promise<std::size_t> tryRead(void* out, std::size_t least, std::size_t most) override {
    return read_some(static_cast<kj::byte*>(out), least, most);
  }
  kj::Promise<void> write(const void* bytes, std::size_t size) override {
    return write_at_once(Plaintext(Piece(static_cast<const kj::byte*>(bytes), size)));
  }
  kj::Promise<void> write(kj::ArrayPtr<const Piece> pieces) override {
    return write_at_once(Plaintext(pieces));
  }
  void shutdownWrite() override {
    if (std::exchange(said_end_, true) || failure_) return;
    ::SSL_shutdown(ssl_.get());
    ::ERR_clear_error();
    // Some clients notice only the end of TCP (RFC 9112, 9.6). A peer that has gone needs none.
    ending_ = buffers_.send()
                  .then([this] { stream_->shutdownWrite(); })
                  .eagerlyEvaluate([](kj::Exception&&) {});
  }

  kj::Promise<void> whenWriteDisconnected() override { return stream_->whenWriteDisconnected(); }
  void abortRead() override { stream_->abortRead(); }
  void getsockopt(int level, int option, void* value, kj::uint* length) override {
    stream_->getsockopt(level, option, value, length);
  }
  void setsockopt(int level, int option, const void* value, kj::uint length) override {
    stream_->setsockopt(level, option, value, length);
  }
  void getsockname(sockaddr* address, kj::uint* length) override {
    stream_->getsockname(address, length);
  }
  void getpeername(sockaddr* address, kj::uint* length) override {
    stream_->getpeername(address, length);
  }

 private:
  // True when the handshake is complete. It may run on another thread, because no read and no write
  // is under way meanwhile.
  bool handshake_step() {
    ::ERR_clear_error();
    std::ignore = take_refusal();
    const int result = ::SSL_do_handshake(ssl_.get());
    if (result == 1) return true;
    note_why_stopped(result);
    if (const std::string refusal = take_refusal(); failure_ && !refusal.empty())
      failure_ = "certificate verify failed: " + refusal;
    return false;
  }

  // `turn` ends after the first step. So handshakes that have begun go before new ones.
  Task<void> shake_hands(ThreadPool* threads, std::shared_ptr<void> turn) {
    while (!failure_) {
      bool is_complete = false;
      const std::function<void()> step = [&] { is_complete = handshake_step(); };
      if (threads == nullptr)
        step();
      else
        co_await threads->run(step);
      turn.reset();
      if (is_complete || failure_) break;
      co_await buffers_.send();
      if (heard_end_ || buffers_.at_end()) note_that_peer_has_left();
      if (!failure_) co_await buffers_.receive();
    }
    if (!failure_ &&
        (peer_certificate() == nullptr || ::SSL_get_verify_result(ssl_.get()) != X509_V_OK))
      failure_ = "the peer has shown no trusted certificate";
    try {  // the last message, or the alert that tells the peer why it is refused
      co_await buffers_.send();
    } catch (const kj::Exception&) {
      // The first read or write tells of it.
    }
    if (peers_ != nullptr) {
      peers_->reviews[this] = [this] { return review(); };
      if (std::exchange(authorities_of_handshake_, nullptr) != peers_->authorities) review();
    }
    throw_if_failed();
  }

  std::string review() {
    if (failure_) return {};
    std::string objection = objection_to_peer(*ssl_, *peers_->authorities);
    if (objection.empty()) return objection;
    failure_ = objection;
    // That wakes a read which waits. It fails when the peer has gone already.
    std::ignore = kj::runCatchingExceptions([this] { stream_->abortRead(); });
    return objection;
  }

  // A failure behind enough good bytes is left for the next read.
  Task<std::size_t> read_some(kj::byte* out, std::size_t least, std::size_t most) {
    std::size_t done = decrypt(out, most);
    buffers_.pass_on_input();
    while (done < least) {
      throw_if_failed();
      if (heard_end_ || buffers_.at_end()) break;
      if (buffers_.may_wait_directly()) {
        KJ_DEFER(buffers_.end_direct_wait());
        co_await buffers_.begin_direct_wait();
        buffers_.receive_now();
      } else {
        co_await buffers_.receive();
      }
      done += decrypt(out + done, most - done);
      buffers_.pass_on_input();
    }
    co_return done;
  }

  // Most writes fit into the socket, and need no task.
  kj::Promise<void> write_at_once(Plaintext rest) {
    if (!said_end_ && !failure_ && !buffers_.sending() && encrypt(rest) && buffers_.send_now() &&
        rest.empty())
      return kj::READY_NOW;
    return write_all(rest);
  }

  Task<void> write_all(Plaintext rest) {
    if (said_end_) kj::throwFatalException(disconnected("a write after the end of the stream"));
    if (buffers_.sending() || buffers_.unsent_bytes() > 0) co_await buffers_.send();
    while (!rest.empty()) {
      const bool needs_input = !encrypt(rest);
      throw_if_failed();
      buffers_.send_now();
      co_await buffers_.send();
      if (!needs_input) continue;
      // The peer has sent a part of a handshake message, and OpenSSL needs the rest first.
      if (heard_end_ || buffers_.at_end()) failure_ = "the connection ended in a TLS message";
      if (!failure_) co_await buffers_.receive();
    }
  }

  // Gives what can be had without waiting.
  std::size_t decrypt(kj::byte* out, std::size_t most) {
    std::size_t done = 0;
    while (done < most && !failure_ && !heard_end_ &&
           (buffers_.has_input() || ::SSL_pending(ssl_.get()) > 0)) {
      if (done == 0) ::ERR_clear_error();
      std::size_t got = 0;
      if (::SSL_read_ex(ssl_.get(), out + done, most - done, &got) != 1) note_why_stopped(0);
      done += got;
    }
    if (buffers_.unsent_bytes() > 0) std::ignore = buffers_.send();
    if (buffers_.unsent_bytes() > kUnsentBytesMax && !failure_)
      failure_ = "the peer does not read the answers to its TLS messages";
    return done;
  }

  // Makes the records for one write to the stream below. False: OpenSSL has stopped before that.
  bool encrypt(Plaintext& rest) {
    std::array<kj::byte, kRecordBytes> room;
    ::ERR_clear_error();
    const std::size_t size = rest.size();
    buffers_.prepare_output(size);
    // What the socket does not take stays in memory, for each peer that reads slowly.
    const std::size_t step = size <= kRecordBytes
                                 ? kSendBytes
                                 : std::clamp(buffers_.room_to_send(), kRecordBytes, kSendBytes);
    while (!failure_ && !rest.empty() && buffers_.unsent_bytes() < step) {
      if (records_ >= records_per_key_) change_key();
      const Piece record = rest.next_record(room);
      std::size_t taken = 0;
      if (::SSL_write_ex(ssl_.get(), record.begin(), record.size(), &taken) != 1) {
        note_why_stopped(0);
        return false;
      }
      rest.skip(taken);
      ++records_;
    }
    return true;
  }

  void change_key() {
    if (::SSL_version(ssl_.get()) < TLS1_3_VERSION) return;
    // OpenSSL refuses in the middle of a handshake message. The next record tries again.
    if (::SSL_key_update(ssl_.get(), SSL_KEY_UPDATE_NOT_REQUESTED) == 1) records_ = 0;
    ::ERR_clear_error();
  }

  // After a call of OpenSSL that did not succeed. Notes nothing when it only needs more input.
  void note_why_stopped(int result) {
    const int reason = ::SSL_get_error(ssl_.get(), result);
    if (reason == SSL_ERROR_ZERO_RETURN)
      heard_end_ = true;
    else if (reason != SSL_ERROR_WANT_READ)
      failure_ = take_openssl_errors();
  }

  void throw_if_failed() const {
    if (failure_) kj::throwFatalException(disconnected(*failure_));
  }

  const std::shared_ptr<TlsPeers> peers_;
  std::shared_ptr<const Authorities> authorities_of_handshake_;  // another thread may read them
  kj::Own<kj::AsyncIoStream> stream_;
  TlsBuffers buffers_;
  const std::unique_ptr<SSL, void (*)(SSL*)> ssl_;
  const std::uint64_t records_per_key_;
  std::uint64_t records_ = 0;  // written with the present key
  bool said_end_ = false;      // by close_notify
  bool heard_end_ = false;
  std::optional<std::string> failure_;
  bool awaits_turn_ = false;
  bool has_left_ = false;  // the peer, during the handshake
  kj::Promise<void> ending_ = nullptr;
};
#pragma GCC diagnostic pop

class CertificateIdentity final : public PeerIdentity {
 public:
  explicit CertificateIdentity(const X509& certificate)
      : names_(certificate_names(certificate)), title_(certificate_title(certificate)) {}

  bool has_name(const std::string& name) const override {
    return std::ranges::count(names_, plain_host_name(name)) > 0;
  }
  std::vector<std::string> names() const override { return names_; }
  std::string title() const override { return title_; }

 private:
  const std::vector<std::string> names_;
  const std::string title_;
};

}  // namespace

kj::Promise<kj::Own<kj::AsyncIoStream>> connect_tls(SSL_CTX& context,
                                                    kj::Own<kj::AsyncIoStream> stream,
                                                    const std::string& host,
                                                    std::uint64_t records_per_key,
                                                    const HandshakeManner& manner) {
  auto tls = kj::heap<TlsStream>(context, kj::mv(stream), records_per_key, manner.peers);
  kj::Promise<void> handshake = tls->connect(host, manner);
  return handshake.then(
      [tls = kj::mv(tls), asks = manner.asks_for_trust]() mutable -> kj::Own<kj::AsyncIoStream> {
        if (asks && !tls->is_for_trust()) tls->read_no_more();  // the server would wait for us
        return kj::mv(tls);
      });
}

kj::Promise<Accepted> accept_tls(SSL_CTX& context, kj::Own<kj::AsyncIoStream> stream,
                                 HandshakeManner manner) {
  auto tls = kj::heap<TlsStream>(context, kj::mv(stream), kTlsRecordsPerKey, manner.peers);
  auto on_failure = [&own = *tls, may_leave = manner.peer_may_leave](kj::Exception&& cause) {
    const bool has_left =
        cause.getType() == kj::Exception::Type::DISCONNECTED && own.peer_has_left();
    if (!may_leave || !has_left) kj::throwFatalException(kj::mv(cause));
    return Accepted();
  };
  kj::Promise<void> handshake = tls->accept(std::move(manner));
  return handshake.then(
      [tls = kj::mv(tls)]() mutable {
        if (tls->is_for_trust() || tls->peer_certificate() == nullptr) return Accepted();
        auto identity = kj::heap<CertificateIdentity>(*tls->peer_certificate());
        return Accepted{kj::mv(tls), kj::mv(identity)};
      },
      kj::mv(on_failure));
}

}  // namespace varve
