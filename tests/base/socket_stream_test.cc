// The kernel tells only once that a socket has become readable. The stream must not miss that.
#include "base/real/socket_stream.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <string>
#include <vector>

namespace varve {
namespace {

class SocketStreamTest : public ::testing::Test {
 protected:
  SocketStreamTest() {
    std::array<int, 2> ends{};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), 0);
    peer_ = kj::AutoCloseFd(ends[0]);
    stream_ = io_.lowLevelProvider->wrapSocketFd(kj::AutoCloseFd(ends[1]));
  }
  ~SocketStreamTest() noexcept override {}
  void SetUp() override { stream_ = as_socket_stream(io_.unixEventPort, kj::mv(stream_)); }

  void peer_sends(const std::string& text) {
    EXPECT_EQ(::write(peer_, text.data(), text.size()), std::ssize(text));
  }
  // "waits" when the read does not end. It is given up then.
  std::string read(std::size_t least = 1, std::size_t most = 100) {
    std::string out(most, '?');
    kj::Promise<std::size_t> reading = stream_->tryRead(out.data(), least, most);
    if (!reading.poll(io_.waitScope)) return "waits";
    return out.substr(0, reading.wait(io_.waitScope));
  }
  // The loop takes what the kernel has to tell, while nobody reads.
  void turn() { io_.waitScope.poll(); }

  kj::AsyncIoContext io_ = kj::setupAsyncIo();
  kj::AutoCloseFd peer_;
  kj::Own<kj::AsyncIoStream> stream_;
};

TEST_F(SocketStreamTest, does_not_ask_an_emptied_socket_before_the_kernel_has_told_of_more) {
  peer_sends("a");
  ASSERT_EQ(read(), "a");
  peer_sends("b");
  char out = '?';
  kj::Promise<std::size_t> reading = stream_->tryRead(&out, 1, 1);
  EXPECT_EQ(out, '?');
  EXPECT_TRUE(reading.poll(io_.waitScope));
  EXPECT_EQ(out, 'b');
}

TEST_F(SocketStreamTest, reads_what_came_while_nobody_was_reading) {
  for (const char* text : {"one", "two", "three"}) {
    peer_sends(text);
    turn();
    EXPECT_EQ(read(), text);
  }
}

TEST_F(SocketStreamTest, reads_the_rest_that_did_not_fit) {
  peer_sends("abcd");
  turn();
  EXPECT_EQ(read(1, 2), "ab");
  EXPECT_EQ(read(1, 2), "cd");
  EXPECT_EQ(read(), "waits");
}

TEST_F(SocketStreamTest, sees_an_end_that_came_together_with_the_last_bytes) {
  peer_sends("last");
  peer_ = nullptr;
  turn();
  EXPECT_EQ(read(), "last");
  EXPECT_EQ(read(), "");
}

TEST_F(SocketStreamTest, sees_an_end_that_comes_later) {
  peer_sends("last");
  EXPECT_EQ(read(), "last");
  peer_ = nullptr;
  EXPECT_EQ(read(), "");
}

TEST_F(SocketStreamTest, goes_on_after_a_read_that_was_given_up) {
  EXPECT_EQ(read(), "waits");
  peer_sends("late");
  turn();
  EXPECT_EQ(read(), "late");
}

TEST_F(SocketStreamTest, waits_for_as_many_bytes_as_were_asked_for) {
  std::string out(4, '?');
  peer_sends("ab");
  kj::Promise<std::size_t> reading = stream_->tryRead(out.data(), 4, 4);
  EXPECT_FALSE(reading.poll(io_.waitScope));
  peer_sends("cd");
  ASSERT_TRUE(reading.poll(io_.waitScope));
  EXPECT_EQ(out, "abcd");
}

TEST_F(SocketStreamTest, ends_a_waiting_read_when_reading_is_aborted) {
  char out = '?';
  kj::Promise<std::size_t> reading = stream_->tryRead(&out, 1, 1);
  turn();
  stream_->abortRead();
  ASSERT_TRUE(reading.poll(io_.waitScope));
  EXPECT_EQ(reading.wait(io_.waitScope), 0u);
}

TEST_F(SocketStreamTest, writes_more_pieces_and_bytes_than_the_socket_takes_at_once) {
  std::string all;
  while (all.size() < (4u << 20)) all += std::to_string(all.size());
  std::vector<kj::ArrayPtr<const kj::byte>> pieces;
  for (std::size_t at = 0; at < all.size(); at += pieces.back().size()) {
    const std::size_t size = std::min(pieces.size() % 5 * 331, all.size() - at);  // some are empty
    pieces.push_back(kj::arrayPtr(all.data() + at, size).asBytes());
  }
  kj::Promise<void> writing = stream_->write(kj::arrayPtr(pieces.data(), pieces.size()));
  EXPECT_FALSE(writing.poll(io_.waitScope));
  auto writes = writing.then([this] { stream_->shutdownWrite(); }).eagerlyEvaluate(nullptr);
  auto peer = io_.lowLevelProvider->wrapSocketFd(kj::mv(peer_));
  EXPECT_TRUE(peer->readAllText().wait(io_.waitScope) == all.c_str());
}

TEST_F(SocketStreamTest, fails_with_disconnected_when_the_peer_has_gone) {
  stream_->write("unread", 6).wait(io_.waitScope);
  peer_ = nullptr;
  const auto is_disconnected = [](kj::Maybe<kj::Exception> thrown) {
    KJ_IF_MAYBE (error, thrown) return error->getType() == kj::Exception::Type::DISCONNECTED;
    return false;
  };
  EXPECT_TRUE(is_disconnected(kj::runCatchingExceptions([this] { read(); })));
  EXPECT_TRUE(is_disconnected(
      kj::runCatchingExceptions([this] { stream_->write("x", 1).wait(io_.waitScope); })));
}

class NoSpareDescriptorTest : public SocketStreamTest {
 protected:
  void SetUp() override {
    rlimit before{};
    ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
    const rlimit none{0, before.rlim_max};
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
    SocketStreamTest::SetUp();
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  }
};

TEST_F(NoSpareDescriptorTest, the_connection_works_all_the_same) {
  peer_sends("hello");
  EXPECT_EQ(read(), "hello");
}

}  // namespace
}  // namespace varve
