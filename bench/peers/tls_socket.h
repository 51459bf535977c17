// Blocking connections on loopback, with a certificate at both ends. Each error ends the process.
#pragma once

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "bench/peers/cluster_load.h"

namespace varve::peers {

inline void need(bool has_worked, const char* what) {
  if (has_worked) return;
  ERR_print_errors_fp(stderr);
  give_up(std::string(what) + " has failed");
}

// `directory` has OWNER.pem, OWNER.key and authority.pem.
inline SSL_CTX* tls_context(const std::string& directory, const std::string& owner) {
  SSL_CTX* context = SSL_CTX_new(TLS_method());
  const std::string stem = directory + "/" + owner;
  need(SSL_CTX_use_certificate_chain_file(context, (stem + ".pem").c_str()) == 1 &&
           SSL_CTX_use_PrivateKey_file(context, (stem + ".key").c_str(), SSL_FILETYPE_PEM) == 1 &&
           SSL_CTX_load_verify_locations(context, (directory + "/authority.pem").c_str(),
                                         nullptr) == 1,
       "reading the certificates");
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256");
  SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);  // a read returns after a session ticket
  return context;
}

inline sockaddr_in loopback(int port) {
  return {AF_INET, htons(static_cast<std::uint16_t>(port)), {htonl(INADDR_LOOPBACK)}, {}};
}

// It stays open until the process ends.
class TlsSocket {
 public:
  static TlsSocket connect_to(SSL_CTX* context, int port) {
    const int made = socket(AF_INET, SOCK_STREAM, 0);
    const sockaddr_in at = loopback(port);
    need(connect(made, reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0, "connecting");
    return {context, made, SSL_connect};
  }
  static TlsSocket accept_at(SSL_CTX* context, int listener) {
    return {context, accept(listener, nullptr, nullptr), SSL_accept};
  }

  int descriptor() const { return SSL_get_fd(tls_); }
  void send(std::string_view bytes) const {
    need(SSL_write(tls_, bytes.data(), static_cast<int>(bytes.size())) > 0, "sending");
  }
  // Appends the bytes that have arrived. Precondition: the socket is readable.
  void receive(std::string& to) const {
    std::array<char, 16384> bytes;
    do {
      const int got = SSL_read(tls_, bytes.data(), bytes.size());
      need(got > 0 || SSL_get_error(tls_, got) == SSL_ERROR_WANT_READ, "receiving");
      if (got > 0) to.append(bytes.data(), static_cast<std::size_t>(got));
    } while (SSL_has_pending(tls_) == 1);
  }

 private:
  TlsSocket(SSL_CTX* context, int connected, int (*shake_hands)(SSL*)) : tls_(SSL_new(context)) {
    const int on = 1;
    setsockopt(connected, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    SSL_set_fd(tls_, connected);
    need(shake_hands(tls_) == 1, "a handshake");
    // A record now takes one system call. In the handshake this would hide a request from epoll.
    SSL_set_read_ahead(tls_, 1);
  }

  SSL* tls_;
};

// A Connection has a member `socket`, and must not move.
template <typename Connection>
class Poller {
 public:
  void add(Connection& connection) const {
    epoll_event interest{EPOLLIN, {&connection}};
    epoll_ctl(poll_, EPOLL_CTL_ADD, connection.socket.descriptor(), &interest);
  }
  // Waits for at most 100 ms.
  void for_each_readable(const auto& use) const {
    std::array<epoll_event, 256> events;
    const int ready = epoll_wait(poll_, events.data(), events.size(), 100);
    for (int i = 0; i < ready; ++i) use(*static_cast<Connection*>(events[i].data.ptr));
  }

 private:
  const int poll_ = epoll_create1(0);
};

}  // namespace varve::peers
