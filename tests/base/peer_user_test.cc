#include "base/real/peer_user.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <kj/io.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fstream>
#include <optional>

#include "tests/support/other_user.h"

namespace varve {
namespace {

class PeerUser : public ::testing::TestWithParam<SocketTable> {
 protected:
  ~PeerUser() noexcept override {}  // NOLINT(modernize-use-equals-default): its members may throw

  // From a socket of IPv6 if `to` is such an address. False: the machine has no IPv6.
  bool connect(const char* listen = "127.0.0.1", const char* to = "127.0.0.1") {
    sockaddr_in6 six{.sin6_family = AF_INET6};
    sockaddr_in four{.sin_family = AF_INET};
    const bool is_six = ::inet_pton(AF_INET6, to, &six.sin6_addr) == 1;
    ::inet_pton(AF_INET, to, &four.sin_addr);
    kj::Own<kj::ConnectionReceiver> port;
    if (kj::runCatchingExceptions([&] {
          port = io_.provider->getNetwork().parseAddress(listen).wait(io_.waitScope)->listen();
        }) != nullptr)
      return false;
    four.sin_port = six.sin6_port = htons(static_cast<std::uint16_t>(port->getPort()));
    peer_ = kj::AutoCloseFd(::socket(is_six ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (::connect(peer_.get(),
                  is_six ? reinterpret_cast<sockaddr*>(&six) : reinterpret_cast<sockaddr*>(&four),
                  is_six ? sizeof six : sizeof four) != 0)
      return false;
    stream_ = port->accept().wait(io_.waitScope);
    return true;
  }
  // The check of a new connection, in a child that has first taken this step. nullopt: the step
  // has failed.
  std::optional<bool> passes_after(bool (*step)()) {
    const pid_t child = ::fork();
    if (child == 0) ::_exit(!step() || !connect() ? 2 : static_cast<int>(check().has_value()));
    int status = 0;
    EXPECT_TRUE(::waitpid(child, &status, 0) == child && WIFEXITED(status));
    return WEXITSTATUS(status) == 2 ? std::nullopt : std::optional(WEXITSTATUS(status) == 1);
  }
  Result<uid_t> user() { return user_of_peer(*stream_, GetParam()); }
  Result<void> check() { return user_check_of_port(false, false)(*stream_); }

  kj::AsyncIoContext io_ = kj::setupAsyncIo();
  kj::AutoCloseFd peer_;
  kj::Own<kj::AsyncIoStream> stream_;
};

TEST_P(PeerUser, is_found_also_when_the_peer_has_ended_its_output) {
  ASSERT_TRUE(connect());
  const Result<uid_t> found = user();
  if (GetParam() == SocketTable::kNetlink && !found) GTEST_SKIP() << found.error().text();
  EXPECT_EQ(found.value(), ::geteuid());
  ::shutdown(peer_.get(), SHUT_WR);
  EXPECT_EQ(user().value(), ::geteuid());
  EXPECT_TRUE(check());
}

TEST_P(PeerUser, is_found_with_each_family_of_addresses) {
  if (!connect("[::1]", "::1")) GTEST_SKIP() << "this machine has no IPv6";
  const Result<uid_t> found = user();
  if (GetParam() == SocketTable::kNetlink && !found) GTEST_SKIP() << found.error().text();
  EXPECT_EQ(found.value(), ::geteuid());
  ASSERT_TRUE(connect("127.0.0.1", "::ffff:127.0.0.1"));
  EXPECT_EQ(user().value(), ::geteuid());
}

TEST_P(PeerUser, of_another_user_is_refused_and_does_not_become_root_by_closing) {
  {
    const OtherUser other;
    if (!other.is_in_effect()) GTEST_SKIP() << "only root may act as another user";
    ASSERT_TRUE(connect());
  }
  EXPECT_EQ(user().value_or(OtherUser::kUid), OtherUser::kUid);
  EXPECT_EQ(check().error().code(), ErrorCode::kPermission);
  EXPECT_THAT(check().error().text(), ::testing::HasSubstr("the peer's user is uid 65534"));
  ASSERT_EQ(::write(peer_.get(), "request", 7), 7);
  peer_ = nullptr;
  EXPECT_FALSE(user());
  EXPECT_EQ(check().error().code(), ErrorCode::kClosed);
}

TEST_P(PeerUser, nobody_of_a_user_namespace_may_be_anybody_and_is_refused) {
  // The new namespace maps no user, so this process is nobody there, and so is its peer.
  const std::optional<bool> passes = passes_after([] { return ::unshare(CLONE_NEWUSER) == 0; });
  if (!passes) GTEST_SKIP() << "this process may not make a user namespace";
  EXPECT_FALSE(*passes);
}

TEST_P(PeerUser, nobody_outside_any_namespace_is_one_user_and_passes) {
  std::uint64_t mapped = 0;
  std::ifstream("/proc/self/uid_map") >> mapped >> mapped >> mapped;
  if (mapped != UINT32_MAX) GTEST_SKIP() << "this process runs in a user namespace";
  const std::optional<bool> passes = passes_after([] { return ::setuid(OtherUser::kUid) == 0; });
  if (!passes) GTEST_SKIP() << "only root may act as another user";
  EXPECT_TRUE(*passes);
}

INSTANTIATE_TEST_SUITE_P(Tables, PeerUser,
                         ::testing::Values(SocketTable::kNetlink, SocketTable::kProc));

}  // namespace
}  // namespace varve
