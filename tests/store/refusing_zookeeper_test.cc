// A server of ZooKeeper that refuses each request as a whole, as an overloaded one does.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <kj/io.h>
#include <sys/socket.h>

#include <cstdint>
#include <string>
#include <thread>

#include "store/store_address.h"
#include "tests/store/store_fixtures.h"

namespace varve {
namespace {

// Listens on loopback. A message is its length and then big-endian fields.
class RefusingZooKeeper {
 public:
  explicit RefusingZooKeeper(std::int32_t code) : code_(code) {
    sockaddr_in bound{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof bound;
    EXPECT_EQ(::bind(socket_, reinterpret_cast<sockaddr*>(&bound), size), 0);
    EXPECT_EQ(::getsockname(socket_, reinterpret_cast<sockaddr*>(&bound), &size), 0);
    EXPECT_EQ(::listen(socket_, 8), 0);
    host_ = "127.0.0.1:" + std::to_string(ntohs(bound.sin_port));
    thread_ = std::jthread([this] {
      for (int client = 0; (client = ::accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;)
        serve(kj::AutoCloseFd(client));
    });
  }
  ~RefusingZooKeeper() noexcept { ::shutdown(socket_, SHUT_RDWR); }

  const std::string& host() const { return host_; }

 private:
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
  static void reply(int client, const std::string& fields) {
    const std::string message = field(static_cast<std::int32_t>(fields.size())) + fields;
    ::send(client, message.data(), message.size(), MSG_NOSIGNAL);
  }

  void serve(int client) const {
    if (receive(client).empty()) return;
    // The version, the timeout, the session, its password, and "not read-only".
    reply(client, field(0) + field(4000) + field(0) + field(1) + field(16) + std::string(17, '\0'));
    // The request's number, the zxid, and the error. An error has no body.
    for (std::string request = receive(client); !request.empty(); request = receive(client))
      reply(client, request.substr(0, 4) + field(0) + field(0) + field(code_));
  }

  const std::int32_t code_;
  kj::AutoCloseFd socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::string host_;
  std::jthread thread_;  // last: it ends first
};

void expect_each_call_to_fail(std::int32_t code, const std::string& error, const std::string& why) {
  ScopedEnvironment environment;
  environment.set("VARVE_ZK_AUTH", "");
  environment.set("VARVE_ZK_AUTH_FILE", "");
  const RefusingZooKeeper server(code);
  const auto store =
      open_builtin_store(parse_store_address("zk://" + server.host() + "/rm?open=yes").value());
  ASSERT_TRUE(store) << store.error().text();
  const auto refused = is_store_error(error, why);
  EXPECT_THAT(outcome_text((*store)->get("VERSION", StoreRead::kFresh)), refused);
  EXPECT_THAT(outcome_text((*store)->get("VERSION", StoreRead::kAny)), refused);
  EXPECT_THAT(outcome_text((*store)->list("tail", "")), refused);
  EXPECT_THAT(outcome_text((*store)->create("tail/1", {})), refused);
  EXPECT_THAT(outcome_text((*store)->overwrite("replicas/a", {})), refused);
  EXPECT_THAT(outcome_text((*store)->remove("tail/1")), refused);
}

TEST(RefusingZooKeeper, a_dropped_request_is_an_error_that_passes) {
  expect_each_call_to_fail(-127, "io", "overloaded");
}

TEST(RefusingZooKeeper, a_demand_for_sasl_is_a_missing_right) {
  expect_each_call_to_fail(-124, "permission", "SASL");
}

TEST(RefusingZooKeeper, an_unknown_code_is_an_error_too) {
  expect_each_call_to_fail(-199, "io", "ZooKeeper");
}

}  // namespace
}  // namespace varve
