// The parts of the daemon's process: log, service manager.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>

#include "base/check.h"
#include "base/text/log_output.h"
#include "library/api/service_notifier.h"
#include "tests/support/temp_directory.h"

namespace varve {
namespace {

using ::testing::EndsWith;

TEST(LogLine, is_one_line_with_time_and_level) {
  EXPECT_EQ(log_line(LogLevel::kWarning, 1'709'251'199'123'456, "disk full"),
            "2024-02-29T23:59:59.123456Z warning disk full\n");
  EXPECT_EQ(log_line(LogLevel::kInfo, 0, "a\nb\x1b[31m"),
            "1970-01-01T00:00:00.000000Z info a?b?[31m\n");
  EXPECT_LT(log_line(LogLevel::kError, 0, std::string(1u << 20, 'x')).size(), 4100u);
}

TEST(LogOutput, writes_what_is_important_enough) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe2(ends.data(), O_CLOEXEC), 0);
  const LogSink log = log_to(ends[1], LogLevel::kInfo, [] { return std::uint64_t{0}; });
  log(LogLevel::kDebug, "nothing");
  log(LogLevel::kError, "something");
  std::array<char, 100> bytes{};
  const ssize_t length = ::read(ends[0], bytes.data(), bytes.size());
  EXPECT_EQ(std::string(bytes.data(), static_cast<std::size_t>(length)),
            "1970-01-01T00:00:00.000000Z error something\n");
  for (const int end : ends) ::close(end);
}

std::string drain_log(int descriptor) {
  CHECK(::fcntl(descriptor, F_SETFL, O_NONBLOCK) == 0, errno);
  std::string all;
  std::array<char, 4096> bytes{};
  for (ssize_t length = 0; (length = ::read(descriptor, bytes.data(), bytes.size())) > 0;)
    all.append(bytes.data(), static_cast<std::size_t>(length));
  return all;
}

TEST(LogOutput, drops_and_counts_the_lines_that_nobody_reads) {
  constexpr std::uint64_t kLines = 2000;
  for (const bool socket : {false, true}) {
    std::array<int, 2> ends{};
    ASSERT_EQ(socket ? ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data())
                     : ::pipe2(ends.data(), O_CLOEXEC),
              0);
    std::atomic<std::uint64_t> dropped = 0;
    std::uint64_t now_us = 0;
    const LogSink log = log_to(
        ends[1], LogLevel::kInfo, [&now_us] { return now_us += 1'000'000; }, &dropped);
    for (std::uint64_t i = 0; i < kLines; ++i) log(LogLevel::kInfo, std::string(3000, 'x'));
    EXPECT_GT(dropped, 0u);
    std::string text = drain_log(ends[0]);
    log(LogLevel::kInfo, "again");
    text += drain_log(ends[0]);
    EXPECT_EQ(static_cast<std::uint64_t>(std::ranges::count(text, 'x')), (kLines - dropped) * 3000);
    EXPECT_THAT(text, ::testing::HasSubstr(" warning log lines dropped: "));
    EXPECT_THAT(text, EndsWith(" info again\n"));
    EXPECT_EQ(::fcntl(ends[1], F_GETFL) & O_NONBLOCK, 0) << "other processes may share it";
    for (const int end : ends) ::close(end);
  }
}

TEST(LogOutput, cuts_a_flood_short_and_lets_other_lines_pass) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe2(ends.data(), O_CLOEXEC), 0);
  std::atomic<std::uint64_t> dropped = 0;
  std::uint64_t now_us = 0;
  const LogSink log = log_to(
      ends[1], LogLevel::kInfo, [&now_us] { return now_us; }, &dropped);
  for (int port = 0; port < 500; ++port) log(LogLevel::kInfo, "port " + std::to_string(port));
  EXPECT_EQ(dropped, 400u);
  EXPECT_THAT(drain_log(ends[0]), EndsWith("port 99\n"));
  log(LogLevel::kError, "another");
  EXPECT_THAT(drain_log(ends[0]),
              ::testing::AllOf(::testing::HasSubstr("dropped: 400;"), EndsWith("another\n")));
  now_us = 60'000'000;
  log(LogLevel::kInfo, "port 500");
  EXPECT_THAT(drain_log(ends[0]), EndsWith("port 500\n"));
  for (const int end : ends) ::close(end);
}

class ServiceNotifierTest : public ::testing::Test {
 protected:
  // Acts as the service manager. `name`: the value of NOTIFY_SOCKET.
  void listen(const std::string& name) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    name.copy(address.sun_path, sizeof(address.sun_path) - 1);
    if (name.front() == '@') address.sun_path[0] = '\0';
    socket_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
    CHECK(::bind(socket_, reinterpret_cast<const sockaddr*>(&address), length) == 0, errno);
  }
  std::string heard() const {
    std::array<char, 1000> bytes{};
    const ssize_t length = ::recv(socket_, bytes.data(), bytes.size(), MSG_DONTWAIT);
    return length < 0 ? "nothing" : std::string(bytes.data(), static_cast<std::size_t>(length));
  }
  ~ServiceNotifierTest() override {
    if (socket_ >= 0) ::close(socket_);
  }

  TempDirectory directory_;
  int socket_ = -1;
};

TEST_F(ServiceNotifierTest, tells_the_service_manager_how_the_daemon_is) {
  for (const std::string& name :
       {directory_.path("notify"), "@varve-test-" + std::to_string(::getpid())}) {
    listen(name);
    const ServiceNotifier notifier(name);
    EXPECT_TRUE(notifier.ready("3 journals\nEXTEND_TIMEOUT_USEC=9"));
    EXPECT_EQ(heard(), "READY=1\nSTATUS=3 journals?EXTEND_TIMEOUT_USEC=9\n");
    EXPECT_TRUE(notifier.reloading(77));
    EXPECT_EQ(heard(), "RELOADING=1\nMONOTONIC_USEC=77\n");
    EXPECT_TRUE(notifier.stopping("draining"));
    EXPECT_EQ(heard(), "STOPPING=1\nSTATUS=draining\n");
    ::close(socket_);
    socket_ = -1;
  }
}

TEST_F(ServiceNotifierTest, goes_on_when_nobody_listens) {
  for (const std::string& name :
       {std::string(), std::string("@"), directory_.path("absent"), std::string(200, 'x')}) {
    EXPECT_FALSE(ServiceNotifier(name).ready("well")) << name;
  }
}

}  // namespace
}  // namespace varve
