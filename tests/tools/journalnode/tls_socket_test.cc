// TLS over real sockets.
#include <gtest/gtest.h>

#include <future>
#include <vector>

#include "base/kj_error.h"
#include "base/real/real_seams.h"
#include "base/tls/tls_context.h"
#include "base/tls/tls_network.h"
#include "base/tls/tls_stream.h"
#include "base/whole_file.h"
#include "tests/support/sim/sim_world.h"
#include "tests/tools/journalnode/certificates.h"

namespace varve {
namespace {

TEST(TlsSockets, carry_more_than_they_can_buffer_and_end_when_the_peer_goes) {
  const testing::Certificates certificates;
  certificates.make("here", "localhost", "ca");
  RealSeams real;
  const Seams seams = real.seams();
  auto opened = TlsNetwork::open(seams.network, seams.clock, certificates.files("here"),
                                 std::chrono::seconds(20), seams.log);
  auto& tls = *opened;
  auto& loop = real.mailbox();
  auto listener = loop.run_until(tls->listen("127.0.0.1:0"));
  auto accepting = listener->accept();
  auto client = loop.run_until(tls->connect(fmt::format("localhost:{}", listener->port())));
  Accepted accepted = loop.run_until(kj::mv(accepting));
  EXPECT_TRUE(accepted.identity->has_name("localhost"));
  const std::string sent(8u << 20, 'x');
  std::string received(sent.size(), '\0');
  auto writing = client->write(sent.data(), sent.size()).eagerlyEvaluate(nullptr);
  EXPECT_EQ(
      loop.run_until(accepted.stream->tryRead(received.data(), received.size(), received.size())),
      sent.size());
  loop.run_until(kj::mv(writing));
  EXPECT_TRUE(received == sent);
  client = nullptr;
  EXPECT_EQ(loop.run_until(accepted.stream->tryRead(received.data(), 1, 1)), 0u);
}

// The test calls accept_tls() itself, with a thread that it can hold up.
class TlsHandshakes : public ::testing::Test {
 protected:
  TlsHandshakes() {
    certificates_.make("here", "localhost", "ca");
    const TlsFiles files = certificates_.files("here");
    const auto text = [](const std::string& path) { return *read_whole_file(path, 1U << 20U); };
    context_ =
        *make_tls_context(files, text(files.certificate), text(files.key), text(files.authorities));
  }
  ~TlsHandshakes() noexcept override {}

  // Returns the server's end, on which the first message of the handshake has arrived.
  kj::Own<kj::AsyncIoStream> begin_handshake(bool is_client) {
    auto stream = loop_.run_until(network_.connect(fmt::format("127.0.0.1:{}", listener_->port())));
    connecting_.push_back(connect_tls(*context_, kj::mv(stream), "localhost", kTlsRecordsPerKey,
                                      {.is_client = is_client})
                              .eagerlyEvaluate(nullptr));
    return loop_.run_until(listener_->accept()).stream;
  }
  kj::Promise<std::string> accept(kj::Own<kj::AsyncIoStream> stream) {
    const auto turn = [this] { return clients_.take(std::chrono::minutes(1)); };
    return accept_tls(*context_, kj::mv(stream), {.threads = &thread_, .turn_of_client = turn})
        .then([](Accepted&&) { return std::string("done"); },
              [](kj::Exception&& cause) { return cause_of(cause); })
        .eagerlyEvaluate(nullptr);
  }
  bool waits(kj::Promise<std::string>& accepting) {
    loop_.run_until(real_.seams().clock.after(std::chrono::milliseconds(100)));
    return !accepting.poll(real_.scope());
  }

  testing::Certificates certificates_;
  std::shared_ptr<SSL_CTX> context_;
  RealSeams real_;
  LoopMailbox& loop_ = real_.mailbox();
  Network& network_ = real_.seams().network;
  ThreadPool thread_{loop_, {.name = "test-"}};
  HandshakeLine clients_{real_.seams().clock};
  kj::Own<Listener> listener_ = loop_.run_until(network_.listen("127.0.0.1:0"));
  std::vector<kj::Promise<kj::Own<kj::AsyncIoStream>>> connecting_;
};

TEST_F(TlsHandshakes, run_on_their_thread_and_not_for_a_closed_connection) {
  std::promise<void> free;
  const kj::Promise<void> holding = thread_.run([&free] { free.get_future().wait(); });
  kj::Own<kj::AsyncIoStream> closed = begin_handshake(false);
  connecting_.clear();
  kj::Promise<std::string> accepting = accept(begin_handshake(false));
  EXPECT_TRUE(waits(accepting));
  kj::Promise<std::string> dropping = accept(kj::mv(closed));
  EXPECT_FALSE(waits(dropping));
  free.set_value();
  EXPECT_EQ(loop_.run_until(kj::mv(dropping)), "the connection ended in the TLS handshake");
  EXPECT_EQ(loop_.run_until(kj::mv(accepting)), "done");
}

TEST_F(TlsHandshakes, of_members_pass_those_of_clients) {
  std::array<HandshakeLine::Turn, 4> of_others;
  for (auto& turn : of_others)
    turn = loop_.run_until(kj::Promise<HandshakeLine::Turn>(clients_.take({})));
  kj::Promise<std::string> client = accept(begin_handshake(true));
  EXPECT_EQ(loop_.run_until(accept(begin_handshake(false))), "done");
  EXPECT_TRUE(waits(client));
  of_others[0] = nullptr;
  EXPECT_EQ(loop_.run_until(kj::mv(client)), "done");
}

TEST(HandshakeLine, R107_serves_the_newest_of_a_long_line_and_counts_those_that_it_drops) {
  using namespace std::chrono_literals;
  SimWorld world;
  HandshakeLine line(world.clock());
  std::vector<kj::Promise<HandshakeLine::Turn>> turns;
  while (turns.size() < 7) turns.push_back(line.take(2s));
  turns[0] = nullptr;
  EXPECT_TRUE(turns[4].poll(world.scope()));
  world.run_for(1s);
  EXPECT_EQ(line.load().oldest_age, 1s);
  turns[1] = nullptr;
  EXPECT_TRUE(turns[6].poll(world.scope()));
  EXPECT_EQ(world.wait(kj::mv(turns[5])), nullptr);
  EXPECT_EQ(line.load().turned_away, 1U);
}

}  // namespace
}  // namespace varve
