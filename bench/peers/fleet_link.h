// One client's connection to the HTTP ports of three hosts on loopback. It never blocks.
#pragma once

#include <unistd.h>

#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "bench/peers/tls_socket.h"

namespace varve::peers {

struct FleetKey {
  X509* certificate = nullptr;
  EVP_PKEY* key = nullptr;

  static FleetKey read(const std::string& stem) {
    BIO* const chain = BIO_new_file((stem + ".pem").c_str(), "r");
    BIO* const secret = BIO_new_file((stem + ".key").c_str(), "r");
    need(chain != nullptr && secret != nullptr, "opening a certificate");
    const FleetKey found{PEM_read_bio_X509(chain, nullptr, nullptr, nullptr),
                         PEM_read_bio_PrivateKey(secret, nullptr, nullptr, nullptr)};
    BIO_free(chain);
    BIO_free(secret);
    return found;
  }

  SSL* begin_tls(SSL_CTX* context, int socket) const {
    const int on = 1;
    setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    SSL* const tls = SSL_new(context);
    need(SSL_use_cert_and_key(tls, certificate, key, nullptr, 1) == 1, "using a certificate");
    SSL_set_fd(tls, socket);
    return tls;
  }
};

// It checks no chain, so that more of the shared cores is left for the servers.
inline SSL_CTX* cheap_context() {
  SSL_CTX* const context = SSL_CTX_new(TLS_method());
  SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256");
  SSL_CTX_set1_groups_list(context, "X25519");
  SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN | SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_read_ahead(context, 1);
  SSL_CTX_set_num_tickets(context, 0);
  return context;
}

inline int dial(int port) {
  const int made = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  need(made >= 0, "making a socket");
  const sockaddr_in at = loopback(port);
  std::ignore =
      connect(made, reinterpret_cast<const sockaddr*>(&at), sizeof at);  // epoll tells the result
  return made;
}

class FleetLink {
 public:
  FleetLink(SSL_CTX* context, FleetKey key, unsigned host)
      : context_(context), key_(key), host_(host) {}

  bool is_open() const { return socket_ >= 0; }
  void open(int poll, void* owner) {
    socket_ = dial(static_cast<int>(8487 + (10 * (host_ % 3))));
    epoll_event interest{EPOLLIN | EPOLLOUT | EPOLLET, {owner}};
    epoll_ctl(poll, EPOLL_CTL_ADD, socket_, &interest);
  }
  // The next open() goes to the next host.
  void close() {
    SSL_free(std::exchange(tls_, nullptr));
    if (is_open()) ::close(std::exchange(socket_, -1));
    ++host_;
  }

  void begin(const std::string& request) {
    unsent_ = request;
    response_.clear();
  }
  // The whole response; empty: the connection has failed. nullopt: wait for the socket.
  std::optional<std::string> advance() {
    if (tls_ == nullptr) SSL_set_connect_state(tls_ = key_.begin_tls(context_, socket_));
    ERR_clear_error();
    int result = 0;
    if (!unsent_.empty()) {
      result = SSL_write(tls_, unsent_.data(), static_cast<int>(unsent_.size()));
      if (result > 0) unsent_.clear();
      if (result > 0) return std::nullopt;
    } else {
      std::array<char, 4096> bytes;
      while ((result = SSL_read(tls_, bytes.data(), bytes.size())) > 0)
        if (response_.append(bytes.data(), static_cast<std::size_t>(result)).ends_with("}\n"))
          return std::move(response_);
    }
    const int why = SSL_get_error(tls_, result);
    if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE) return std::nullopt;
    return "";
  }

 private:
  SSL_CTX* context_;
  FleetKey key_;
  unsigned host_;
  int socket_ = -1;
  SSL* tls_ = nullptr;
  std::string unsent_;
  std::string response_;
};

}  // namespace varve::peers
