#include "base/http/http_server.h"

#include <gmock/gmock.h>
#include <kj/debug.h>

#include <deque>

#include "journal/health/http_pages.h"
#include "tests/support/sim/sim_world.h"
#include "tests/tools/journalnode/status_samples.h"

namespace varve {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr char kPagesAddress[] = "j1:8480";
constexpr char kGetStatus[] = "GET /status HTTP/1.1\r\nHost: j1\r\n\r\n";

// A network whose listeners sometimes fail to accept.
class FlakyNetwork final : public Network {
 public:
  explicit FlakyNetwork(Network& network) : network_(network) {}
  kj::Promise<kj::Own<kj::AsyncIoStream>> connect(std::string address) override {
    return network_.connect(std::move(address));
  }
  kj::Promise<kj::Own<Listener>> listen(std::string address) override {
    return network_.listen(std::move(address))
        .then([this](kj::Own<Listener> inner) -> kj::Own<Listener> {
          return kj::heap<FlakyListener>(kj::mv(inner), *this);
        });
  }

  unsigned failures = 0;
  kj::Own<kj::AsyncIoStream> other_stream;  // the server gets it in place of the next connection

 private:
  class FlakyListener final : public Listener {
   public:
    FlakyListener(kj::Own<Listener> inner, FlakyNetwork& owner)
        : inner_(kj::mv(inner)), owner_(owner) {}
    kj::Promise<Accepted> accept() override {
      if (owner_.failures == 0)
        return inner_->accept().then([this](Accepted accepted) {
          if (owner_.other_stream.get() != nullptr) accepted.stream = kj::mv(owner_.other_stream);
          return accepted;
        });
      --owner_.failures;
      return KJ_EXCEPTION(FAILED, "too many open files");
    }
    unsigned port() const override { return inner_->port(); }

   private:
    kj::Own<Listener> inner_;
    FlakyNetwork& owner_;
  };

  Network& network_;
};

class HttpServerTest : public ::testing::Test {
 public:
  ~HttpServerTest() noexcept override {}

 protected:
  void start() {
    server_ =
        world_.wait(HttpServer::open(network_, world_.clock(), kPagesAddress, pages_, seams_.log));
  }

  kj::Own<kj::AsyncIoStream> connect() { return world_.wait(network_.connect(kPagesAddress)); }
  // Returns all bytes until the server closes the connection, or sends nothing for a second.
  std::string read_some(kj::AsyncIoStream& stream) {
    std::string text(1u << 20, '\0');
    auto reading = stream.tryRead(text.data(), text.size(), text.size());
    std::size_t length = 0;
    auto finished =
        reading.then([&length](std::size_t read) { length = read; }, [](kj::Exception&&) {})
            .exclusiveJoin(world_.clock().after(std::chrono::seconds(1)));
    world_.wait(kj::mv(finished));
    return text.c_str();
  }
  std::string exchange(kj::AsyncIoStream& stream, const std::string& request) {
    // The server may close the connection before it has read the whole request.
    world_.wait(stream.write(request.data(), request.size()).catch_([](kj::Exception&&) {}));
    return read_some(stream);
  }
  bool has_ended(kj::AsyncIoStream& stream) {
    char byte = 0;
    auto ended =
        stream.tryRead(&byte, 1, 1)
            .then([](std::size_t read) { return read == 0; }, [](kj::Exception&&) { return true; });
    return world_.wait(ended.exclusiveJoin(
        world_.clock().after(std::chrono::milliseconds(10)).then([] { return false; })));
  }

  SimWorld world_;
  Seams seams_ = world_.seams();
  FlakyNetwork network_{world_.network()};
  HttpPages pages_{world_.clock(),
                   {.status = []() -> kj::Promise<NodeStatus> { return testing::healthy_node(); },
                    .process = [] { return ProcessFacts(); }},
                   PageHosts({"j1"})};
  kj::Own<HttpServer> server_;
};

TEST_F(HttpServerTest, answers_several_requests_on_one_connection) {
  start();
  auto stream = connect();
  for (int i = 0; i < 3; ++i)
    EXPECT_THAT(exchange(*stream, kGetStatus), StartsWith("HTTP/1.1 200 OK\r\n"));
}

TEST_F(HttpServerTest, closes_after_the_answer_when_the_client_expects_it) {
  start();
  for (const char* request :
       {"OPTIONS /readyz HTTP/1.0\r\n\r\n", "HEAD /readyz HTTP/1.0\r\n\r\n",
        "GET /readyz HTTP/1.1\r\nHost: 10.0.0.1:8480\r\nConnection: close\r\n\r\n",
        "GET /readyz HTTP/1.1\r\nconnection: TE, Close\r\n\r\n"}) {
    auto stream = connect();
    EXPECT_THAT(exchange(*stream, request), StartsWith("HTTP/1.1 200 OK\r\n")) << request;
    EXPECT_TRUE(has_ended(*stream)) << request;
  }
}

TEST_F(HttpServerTest, answers_head_without_a_body_and_keeps_the_connection) {
  start();
  auto stream = connect();
  EXPECT_THAT(exchange(*stream, "HEAD /status HTTP/1.1\r\n\r\n"),
              ::testing::AllOf(StartsWith("HTTP/1.1 200 OK"), ::testing::EndsWith("\r\n\r\n")));
  EXPECT_THAT(exchange(*stream, kGetStatus), StartsWith("HTTP/1.1 200 OK\r\n"));
}

TEST_F(HttpServerTest, refuses_bytes_that_are_no_http_and_lives_on) {
  start();
  for (const std::string& bytes :
       {std::string(3, '\0'), std::string("\x16\x03\x01\x02"), std::string("GET\r\n\r\n"),
        std::string("GET / HTTP/1.1\r\nno colon\r\n\r\n"),
        std::string("POST /status HTTP/1.1\r\nContent-Length: -5\r\n\r\n")}) {
    auto stream = connect();
    EXPECT_THAT(exchange(*stream, bytes),
                ::testing::AnyOf("", StartsWith("HTTP/1.1 4"), StartsWith("HTTP/1.1 5")));
    EXPECT_THAT(exchange(*connect(), kGetStatus), StartsWith("HTTP/1.1 200 OK\r\n"));
  }
}

TEST_F(HttpServerTest, refuses_a_head_that_a_proxy_may_read_in_another_way) {
  start();
  for (const char* rest :
       {"HTTP/1.1\r\nNote: a\rMore: b", "HTTP/1.1\r\nNote : a", "HTTP/1.1\r\nNote: a\r\n b",
        "HTTP/1.1\r\nHost: j1\r\nhost: j1", "HTTP/1.1\r\nHost: j1 j2",
        "HTTP/1.1\r\nContent-Length: +0", "x HTTP/1.1", "HTTP/2.0", "HTTP/1.1\r\nContent-Length: x",
        "HTTP/1.1\r\nTransfer-Encoding: identity"}) {
    auto stream = connect();
    EXPECT_THAT(exchange(*stream, fmt::format("GET /healthz {}\r\n\r\n", rest)),
                StartsWith("HTTP/1.1 400 "))
        << rest;
    EXPECT_TRUE(has_ended(*stream)) << rest;
  }
  EXPECT_FALSE(world_.log_contains("serving a status page"));
}

TEST_F(HttpServerTest, takes_a_target_with_a_host_and_an_empty_line_before_a_request) {
  start();
  for (const char* request : {"GET http://j1/healthz?a HTTP/1.1\r\nHost: j1\r\n\r\n",
                              "\r\nGET /healthz HTTP/1.1\r\nHost: j1\r\n\r\n"})
    EXPECT_THAT(exchange(*connect(), request), StartsWith("HTTP/1.1 200 OK\r\n")) << request;
}

TEST_F(HttpServerTest, answers_the_request_before_a_wrong_head) {
  start();
  EXPECT_THAT(exchange(*connect(), std::string(kGetStatus) + "GET / HTTP/1.1\r\nNote : a\r\n\r\n"),
              ::testing::AllOf(StartsWith("HTTP/1.1 200 OK"), HasSubstr("HTTP/1.1 400 ")));
}

TEST_F(HttpServerTest, refuses_a_request_that_never_ends) {
  start();
  auto stream = connect();
  const std::string answer =
      exchange(*stream, "GET / HTTP/1.1\r\nX: " + std::string(1u << 20, 'x'));
  EXPECT_THAT(answer, ::testing::AnyOf("", StartsWith("HTTP/1.1 4")));
}

TEST_F(HttpServerTest, ends_connections_that_say_nothing) {
  start();
  auto silent = connect();
  auto half = connect();
  world_.wait(half->write(kGetStatus, 10));
  world_.run_for(std::chrono::seconds(6));
  read_some(*half);
  EXPECT_TRUE(has_ended(*half));
  EXPECT_TRUE(has_ended(*silent));
}

TEST_F(HttpServerTest,
       serves_a_bounded_number_and_ends_the_one_that_asked_nothing_for_the_longest_time) {
  start();
  std::deque<kj::Own<kj::AsyncIoStream>> streams;
  for (int i = 0; i < 64; ++i) streams.push_back(connect());
  world_.run_ready();
  EXPECT_THAT(exchange(*streams[0], kGetStatus), StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(exchange(*connect(), kGetStatus), StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_FALSE(has_ended(*streams[0]));
  EXPECT_TRUE(has_ended(*streams[1]));
  EXPECT_FALSE(has_ended(*streams[2]));
}

TEST_F(HttpServerTest, answers_beside_many_that_never_finish_their_requests) {
  start();
  std::deque<kj::Own<kj::AsyncIoStream>> slow;
  for (int i = 0; i < 300; ++i) {
    slow.push_back(connect());
    world_.wait(slow.back()->write(kGetStatus, 10).catch_([](kj::Exception&&) {}));
    if (i % 100 != 99) continue;
    EXPECT_THAT(exchange(*connect(), kGetStatus), StartsWith("HTTP/1.1 200 OK\r\n")) << i;
  }
}

// DNS rebinding: a page on the web has a name that points to this address.
TEST_F(HttpServerTest, refuses_a_host_name_that_is_not_its_own) {
  start();
  for (const char* host : {"evil.example.com", "evil.example.com:8480", "j1.evil.example.com"}) {
    const std::string answer =
        exchange(*connect(), fmt::format("GET /status HTTP/1.1\r\nHost: {}\r\n\r\n", host));
    EXPECT_THAT(answer, StartsWith("HTTP/1.1 403 Forbidden\r\n")) << host;
    EXPECT_THAT(answer, ::testing::Not(HasSubstr("namespace"))) << host;
  }
  for (const char* host : {"J1:8480", "127.0.0.1:8480", "localhost:8480"})
    EXPECT_THAT(
        exchange(*connect(), fmt::format("GET /healthz HTTP/1.1\r\nHost: {}\r\n\r\n", host)),
        StartsWith("HTTP/1.1 200 OK\r\n"));
}

// The stream accepts no bytes, as when a client does not read.
TEST_F(HttpServerTest, ends_connections_of_clients_that_do_not_read) {
  auto pipe = kj::newTwoWayPipe();
  start();
  network_.other_stream = kj::mv(pipe.ends[0]);
  const auto replaced = connect();
  const std::string request = "GET / HTTP/1.1\r\nHost: j1\r\n\r\n";
  auto asking =
      pipe.ends[1]->write(request.data(), request.size()).eagerlyEvaluate([](kj::Exception&&) {});
  kj::Promise<void> closed = pipe.ends[1]->whenWriteDisconnected();
  world_.run_for(std::chrono::seconds(14));
  EXPECT_FALSE(closed.poll(world_.scope()));
  world_.run_for(std::chrono::seconds(2));
  EXPECT_TRUE(closed.poll(world_.scope()));
}

TEST_F(HttpServerTest, goes_on_when_accepting_fails) {
  network_.failures = 3;
  start();
  EXPECT_THAT(exchange(*connect(), kGetStatus), StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_TRUE(world_.log_contains("too many open files"));
}

TEST_F(HttpServerTest, shows_pages_that_load_nothing_from_elsewhere) {
  start();
  const std::string answer = exchange(*connect(), "GET / HTTP/1.1\r\nHost: j1\r\n\r\n");
  EXPECT_THAT(answer, HasSubstr("default-src 'none'"));
  for (const char* outside : {"https://", "src=", "@import", "url("}) {
    EXPECT_EQ(answer.substr(answer.find("\r\n\r\n")).find(outside), answer.npos) << outside;
  }
}

}  // namespace
}  // namespace varve
