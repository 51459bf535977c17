// A connected socket of the baseline, plain or with TLS 1.3 and the cipher that Varve prefers.
// With TLS one system call still carries many records, and OpenSSL reads straight from the socket.
#pragma once

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <vector>

// `pem` has a self-signed certificate and its key. Both ends show it, and both verify it.
inline SSL_CTX* tls_context(const char* pem) {
  SSL_CTX* context = SSL_CTX_new(TLS_method());
  if (SSL_CTX_use_certificate_chain_file(context, pem) != 1 ||
      SSL_CTX_use_PrivateKey_file(context, pem, SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_load_verify_file(context, pem) != 1 ||
      SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) != 1 ||
      SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256") != 1) {
    ERR_print_errors_fp(stderr);
    exit(1);
  }
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_read_ahead(context, 1);
  SSL_CTX_set_default_read_buffer_len(context, size_t{512} << 10);
  return context;
}

class Link {
 public:
  explicit Link(int socket) : socket_(socket) {}
  Link(const Link&) = delete;

  // `handshake` is SSL_accept or SSL_connect. The socket must still be a blocking one.
  bool secure(SSL_CTX* context, int (*handshake)(SSL*)) {
    static const BIO_METHOD* const method = new_method();
    BIO* bio = BIO_new(method);
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    ssl_.reset(SSL_new(context));
    SSL_set_bio(ssl_.get(), bio, bio);
    ERR_clear_error();
    return handshake(ssl_.get()) == 1;
  }

  // Like recv(). With TLS it gives all whole records that one recv() has brought.
  ssize_t receive(char* out, size_t most, int flags) {
    if (!ssl_) return recv(socket_, out, most, flags);
    flags_ = flags;
    may_receive_ = true;
    size_t done = 0;
    size_t got = 0;
    while (done < most && SSL_read_ex(ssl_.get(), out + done, most - done, &got) == 1) {
      done += got;
      may_receive_ = false;
      if (SSL_has_pending(ssl_.get()) == 0) break;
    }
    if (done > 0) return static_cast<ssize_t>(done);
    return SSL_want_read(ssl_.get()) ? -1 : 0;
  }

  // Like send(). With TLS the last records may stay here until the next call.
  ssize_t send(const void* bytes, size_t size) {
    if (!ssl_) return ::send(socket_, bytes, size, MSG_NOSIGNAL);
    if (!flush()) return -1;
    size_t done = 0;
    while (done < size) {
      size_t taken = 0;
      if (SSL_write_ex(ssl_.get(), static_cast<const char*>(bytes) + done,
                       std::min(size - done, kSendBytes), &taken) != 1) {
        errno = EPROTO;
        return -1;
      }
      done += taken;
      if (!flush()) return errno == EAGAIN ? static_cast<ssize_t>(done) : -1;
    }
    return static_cast<ssize_t>(done);
  }
  bool has_unsent() const { return !unsent_.empty(); }

 private:
  static constexpr size_t kSendBytes = size_t{512} << 10;

  static Link& of(BIO* bio) { return *static_cast<Link*>(BIO_get_data(bio)); }

  static BIO_METHOD* new_method() {
    BIO_METHOD* method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "link");
    BIO_meth_set_read(method, [](BIO* bio, char* out, int most) {
      const Link& link = of(bio);
      errno = EAGAIN;
      const ssize_t got = link.may_receive_ ? recv(link.socket_, out, most, link.flags_) : -1;
      BIO_clear_retry_flags(bio);
      if (got < 0 && errno == EAGAIN) BIO_set_retry_read(bio);
      return static_cast<int>(got);
    });
    BIO_meth_set_write(method, [](BIO* bio, const char* bytes, int size) {
      of(bio).unsent_.insert(of(bio).unsent_.end(), bytes, bytes + size);
      return size;
    });
    BIO_meth_set_ctrl(method, [](BIO* bio, int order, long, void*) -> long {
      return order == BIO_CTRL_FLUSH && of(bio).flush();
    });
    return method;
  }

  bool flush() {
    while (sent_ < unsent_.size()) {
      const ssize_t sent =
          ::send(socket_, unsent_.data() + sent_, unsent_.size() - sent_, MSG_NOSIGNAL);
      if (sent < 0) return false;
      sent_ += static_cast<size_t>(sent);
    }
    unsent_.clear();
    sent_ = 0;
    return true;
  }

  const int socket_;
  std::unique_ptr<SSL, void (*)(SSL*)> ssl_{nullptr, SSL_free};
  int flags_ = 0;
  bool may_receive_ = true;
  std::vector<char> unsent_;
  size_t sent_ = 0;  // of unsent_
};
