// A server on loopback that opens sessions as ZooKeeper does, and answers each request with one
// error code. A message is its length and then big-endian fields.
#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <kj/io.h>
#include <sys/socket.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <list>
#include <mutex>
#include <string>
#include <thread>

namespace varve {

class FakeZooKeeper {
 public:
  static constexpr std::int32_t kNoNode = -101;

  explicit FakeZooKeeper(std::int32_t first_code = kNoNode) : code(first_code) {
    sockaddr_in bound{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof bound;
    EXPECT_EQ(::bind(socket_, reinterpret_cast<sockaddr*>(&bound), size), 0);
    EXPECT_EQ(::getsockname(socket_, reinterpret_cast<sockaddr*>(&bound), &size), 0);
    EXPECT_EQ(::listen(socket_, 8), 0);
    port_ = std::to_string(ntohs(bound.sin_port));
    listener_ = std::thread([this] {
      for (int client = 0; (client = ::accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
        const std::lock_guard lock(mutex_);
        clients_.emplace_back(client);
        threads_.emplace_back([this, client] { serve(client); });
      }
    });
  }
  ~FakeZooKeeper() noexcept {
    ::shutdown(socket_, SHUT_RDWR);
    listener_.join();
    is_silent = lacks_majority = false;
    end_connections();
  }

  const std::string& port() const { return port_; }
  std::string host() const { return "127.0.0.1:" + port_; }
  void end_connections() {
    const std::lock_guard lock(mutex_);
    for (const kj::AutoCloseFd& client : clients_) ::shutdown(client, SHUT_RDWR);
  }

  std::atomic<std::int32_t> code;
  std::atomic<bool> is_silent{false};
  std::atomic<bool> lacks_majority{false};  // a multi waits
  std::atomic<int> sessions{0};
  std::atomic<int> removes{0};  // that have arrived
  std::atomic<int> watches{0};

 private:
  enum Request : std::uint8_t { kDelete = 2, kExists = 3, kPing = 11, kMulti = 14, kAuth = 100 };

  // Empty: the connection has ended.
  static std::string receive(int client) {
    std::uint32_t length = 0;
    if (::recv(client, &length, sizeof length, MSG_WAITALL) != sizeof length) return "";
    std::string message(ntohl(length), '\0');
    return ::recv(client, message.data(), message.size(), MSG_WAITALL) > 0 ? message : "";
  }
  static std::string field(std::int32_t value) {
    const std::uint32_t turned = htonl(static_cast<std::uint32_t>(value));
    return {reinterpret_cast<const char*>(&turned), sizeof turned};
  }
  static void wait_while(const std::atomic<bool>& flag) {
    while (flag) std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  void reply(int client, const std::string& fields) const {
    wait_while(is_silent);
    const std::string message = field(static_cast<std::int32_t>(fields.size())) + fields;
    ::send(client, message.data(), message.size(), MSG_NOSIGNAL);
  }

  void serve(int client) {
    if (receive(client).empty()) return;
    ++sessions;
    // The version, the timeout, the session, its password, and "not read-only". With this timeout
    // the client does not leave a silent server by itself within a test.
    reply(client,
          field(0) + field(600'000) + field(0) + field(1) + field(16) + std::string(17, '\0'));
    for (std::string request = receive(client); !request.empty(); request = receive(client)) {
      const auto is = [&](Request kind) { return request.substr(4, 4) == field(kind); };
      if (is(kDelete)) ++removes;
      if (is(kExists)) ++watches;
      if (is(kMulti)) wait_while(lacks_majority);
      // The request's number, the zxid, and the error. An error has no body.
      reply(client, request.substr(0, 4) + field(0) + field(0) +
                        field(is(kPing) || is(kAuth) ? 0 : code.load()));
    }
  }

  kj::AutoCloseFd socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::string port_;
  std::thread listener_;
  std::mutex mutex_;
  std::list<kj::AutoCloseFd> clients_;  // under mutex_
  std::list<std::jthread> threads_;     // last: they end first
};

}  // namespace varve
