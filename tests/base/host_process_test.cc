// What an event loop does to the process that it runs in, and what it says of its sockets.
#include <gmock/gmock.h>
#include <sys/resource.h>

#include <csignal>

#include "base/known_addresses.h"
#include "base/loop/loop_thread.h"

namespace varve {
namespace {

// Sets the action of SIGPIPE for as long as it lives.
class SigpipeAction {
 public:
  explicit SigpipeAction(sighandler_t action) : before_(std::signal(SIGPIPE, action)) {}
  SigpipeAction(const SigpipeAction&) = delete;
  ~SigpipeAction() { std::signal(SIGPIPE, before_); }

 private:
  sighandler_t before_;
};

TEST(HostProcess, keeps_its_action_for_sigpipe) {
  const sighandler_t handler = [](int) {};
  for (const sighandler_t action : {SIG_DFL, SIG_IGN, handler}) {
    const SigpipeAction set(action);
    const RealSeams real;
    EXPECT_EQ(std::signal(SIGPIPE, action), action);
  }
}

TEST(HostProcess, survives_writes_to_a_closed_peer) {
  RealSeams real;
  const SigpipeAction deadly(SIG_DFL);
  Network& network = real.seams().network;
  auto listener = real.mailbox().run_until(network.listen("127.0.0.1:0"));
  auto stream =
      real.mailbox().run_until(network.connect("127.0.0.1:" + std::to_string(listener->port())));
  real.mailbox().run_until(listener->accept().then([](Accepted) {}));
  // The first failure may be a reset, which raises no signal.
  int failures = 0;
  for (int i = 0; i < 1'000'000 && failures < 3; ++i) {
    auto writing = kj::evalNow([&] { return stream->write("x", 1); });
    real.mailbox().run_until(writing.catch_([&](kj::Exception&&) { ++failures; }));
  }
  EXPECT_EQ(failures, 3);
}

TEST(HostProcess, gets_an_error_with_each_number_of_descriptors_that_is_too_small) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  rlimit few = before;
  for (few.rlim_cur = 0; few.rlim_cur < before.rlim_cur; ++few.rlim_cur) {
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &few), 0);
    const auto loop = LoopThread::start({.name = "loop-test", .seams = {}, .tls = {}});
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
    if (loop) break;
    ASSERT_EQ(loop.error().code(), ErrorCode::kBusy);
    ASSERT_THAT(loop.error().text(), ::testing::HasSubstr("Too many open files"));
  }
  EXPECT_GT(few.rlim_cur, 0u);
  EXPECT_LT(few.rlim_cur, before.rlim_cur);
}

TEST(HostProcess, is_told_where_it_listens_and_warned_when_a_name_gave_loopback) {
  std::string told, warned;
  RealSeams real({.log = [&](LogLevel level, std::string_view line) {
    (level == LogLevel::kWarning ? warned : told) += line;
  }});
  Network& network = real.seams().network;
  real.mailbox().run_until(network.listen("localhost:0"));
  EXPECT_THAT(warned, ::testing::Not(::testing::HasSubstr("loopback")));

  const std::string name(70, 'a');  // too long for a host name: no name server is asked
  KnownAddresses::of(network)->recall(name, {"127.0.1.1"});
  const auto listener = real.mailbox().run_until(network.listen(name + ":0"));
  EXPECT_THAT(told,
              ::testing::HasSubstr("listening at 127.0.1.1:" + std::to_string(listener->port())));
  EXPECT_THAT(warned, ::testing::HasSubstr(name + " gave the loopback address 127.0.1.1"));
}

}  // namespace
}  // namespace varve
