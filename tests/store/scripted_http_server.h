// An HTTP server on loopback that gives the answers of a script, in their order.
#pragma once

#include <arpa/inet.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <kj/io.h>
#include <sys/socket.h>

#include <condition_variable>
#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace varve {

struct ScriptedAnswer {
  int status = 200;          // 0: the connection just ends
  std::string body;          // of a 307: the place
  std::string headers;       // whole lines
  bool is_held = false;      // until release()
  bool is_accepted = false;  // a 100 comes first, and at once
  bool keeps_alive = false;
};

// Holds a port. From the first answer() on it listens there.
class ScriptedHttpServer {
 public:
  ScriptedHttpServer() {
    sockaddr_in bound{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof bound;
    EXPECT_EQ(::bind(socket_, reinterpret_cast<sockaddr*>(&bound), size), 0);
    EXPECT_EQ(::getsockname(socket_, reinterpret_cast<sockaddr*>(&bound), &size), 0);
    port_ = std::to_string(ntohs(bound.sin_port));
  }
  ~ScriptedHttpServer() noexcept {
    ::shutdown(socket_, SHUT_RDWR);
    if (listener_.joinable()) listener_.join();
    release();
    for (const kj::AutoCloseFd& client : clients_) ::shutdown(client, SHUT_RDWR);
  }

  const std::string& port() const { return port_; }
  std::string host() const { return "127.0.0.1:" + port_; }

  void answer(std::deque<ScriptedAnswer> answers) {
    const std::lock_guard lock(mutex_);
    answers_ = std::move(answers);
    heads_.clear();
    if (listener_.joinable()) return;
    EXPECT_EQ(::listen(socket_, 8), 0);
    listener_ = std::jthread([this] {
      for (int client = 0; (client = ::accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
        const std::lock_guard accepted(mutex_);
        servers_.emplace_back([this, client, number = clients_.size()] {
          while (serve(client, number)) continue;
          ::shutdown(client, SHUT_RDWR);
        });
        clients_.emplace_back(client);
      }
    });
  }
  void release() {
    const std::lock_guard lock(mutex_);
    ++releases_;
    changed_.notify_all();
  }
  // The connections that are open now get no answer any more.
  void lose_connections() {
    const std::lock_guard lock(mutex_);
    lost_ = clients_.size();
  }

  // Of the requests since answer().
  std::vector<std::string> heads() {
    const std::lock_guard lock(mutex_);
    return heads_;
  }
  void await_requests(std::size_t count) {
    std::unique_lock lock(mutex_);
    EXPECT_TRUE(
        changed_.wait_for(lock, std::chrono::seconds(30), [&] { return heads_.size() >= count; }));
  }

 private:
  // False: the connection ends.
  bool serve(int client, std::size_t number) {
    std::string head;
    for (char c = 0; !head.ends_with("\r\n\r\n"); head += c)
      if (::recv(client, &c, 1, 0) != 1) return false;
    const auto say = [&](const std::string& text) {
      ::send(client, text.data(), text.size(), MSG_NOSIGNAL);
    };

    std::unique_lock lock(mutex_);
    heads_.push_back(head);
    changed_.notify_all();
    if (number < lost_) return true;
    EXPECT_FALSE(answers_.empty()) << head;
    if (answers_.empty()) return false;
    const ScriptedAnswer next = answers_.front();
    answers_.pop_front();
    const bool expects = head.find("expect: 100") != std::string::npos;
    if (next.is_accepted || (expects && !next.is_held)) say("HTTP/1.1 100 Continue\r\n\r\n");
    const std::size_t releases = releases_;
    lock.unlock();
    const std::size_t length = head.find("Content-Length: ");
    std::string body(length == std::string::npos ? 0 : std::stoul(head.substr(length + 16)), ' ');
    if (!body.empty()) ::recv(client, body.data(), body.size(), MSG_WAITALL);
    lock.lock();
    changed_.wait(lock, [&] { return !next.is_held || releases_ > releases; });
    if (next.status == 0) return false;
    say(fmt::format("HTTP/1.1 {} X\r\n{}{}{}Content-Length: {}\r\n\r\n{}", next.status,
                    next.keeps_alive ? "" : "Connection: close\r\n", next.headers,
                    next.status == 307 ? "Location: " + next.body + "\r\n" : "", next.body.size(),
                    next.body));
    return next.keeps_alive;
  }

  kj::AutoCloseFd socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::string port_;

  std::mutex mutex_;  // for all below
  std::condition_variable changed_;
  std::deque<ScriptedAnswer> answers_;
  std::vector<std::string> heads_;
  std::size_t releases_ = 0;
  std::size_t lost_ = 0;  // so many of the first clients
  std::deque<kj::AutoCloseFd> clients_;
  std::vector<std::jthread> servers_;
  std::jthread listener_;
};

}  // namespace varve
