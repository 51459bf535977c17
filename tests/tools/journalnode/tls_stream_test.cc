// Our stream is the client. The server is plain OpenSSL, and the test carries each byte by hand.
#include "base/tls/tls_stream.h"

#include <gmock/gmock.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <fstream>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/kj_error.h"
#include "base/signal.h"
#include "base/task.h"
#include "base/tls/tls_context.h"
#include "tests/tools/journalnode/certificates.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

// What lies below the stream under test.
struct HandWire {
  std::string incoming;
  std::string outgoing;
  bool ended = false;    // behind `incoming`
  bool stalled = false;  // writes wait
  bool broken = false;   // writes fail
  std::size_t writes = 0;
  std::size_t largest_write = 0;
  Signal changed;
};

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // kj::Own knows the whole type
class HandWireStream final : public kj::AsyncIoStream {
 public:
  explicit HandWireStream(HandWire& wire) : wire_(wire) {}

  kj::Promise<std::size_t> tryRead(void* out, std::size_t least, std::size_t most) override {
    return receive(static_cast<char*>(out), least, most);
  }
  kj::Promise<void> write(const void* bytes, std::size_t size) override {
    return send(static_cast<const char*>(bytes), size);
  }
  kj::Promise<void> write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>>) override {
    return disconnected("records are written in one piece");
  }
  kj::Promise<void> whenWriteDisconnected() override { return kj::NEVER_DONE; }
  void shutdownWrite() override {}

 private:
  Task<std::size_t> receive(char* out, std::size_t least, std::size_t most) {
    while (wire_.incoming.size() < least && !wire_.ended) co_await wire_.changed.wait();
    const std::size_t size = wire_.incoming.copy(out, most);
    wire_.incoming.erase(0, size);
    co_return size;
  }
  Task<void> send(const char* bytes, std::size_t size) {
    ++wire_.writes;
    wire_.largest_write = std::max(wire_.largest_write, size);
    while (wire_.stalled) co_await wire_.changed.wait();
    if (wire_.broken) kj::throwFatalException(disconnected("the wire is broken"));
    wire_.outgoing.append(bytes, size);
  }

  HandWire& wire_;
};
#pragma GCC diagnostic pop

class TlsStreamTest : public ::testing::Test {
 public:
  ~TlsStreamTest() noexcept override {}

 protected:
  static void SetUpTestSuite() {
    const testing::Certificates certificates;
    const TlsFiles files = certificates.files("j1");
    const auto text_of = [](const std::string& path) {
      std::string text;
      std::getline(std::ifstream(path), text, '\0');
      return text;
    };
    context_ = make_tls_context(files, text_of(files.certificate), text_of(files.key),
                                text_of(files.authorities))
                   .value();
  }
  static void TearDownTestSuite() { context_ = nullptr; }
  void SetUp() override { start_anew(); }

  void start_anew() {
    stream_ = nullptr;
    wire_ = std::make_unique<HandWire>();
    peer_.reset(::SSL_new(context_.get()));
    ::SSL_set_bio(peer_.get(), ::BIO_new(::BIO_s_mem()), ::BIO_new(::BIO_s_mem()));
    ::SSL_set_accept_state(peer_.get());
  }
  // Gives the reason of a failure. What the peer says after the handshake is not delivered yet.
  std::string connect(std::uint64_t records_per_key = kTlsRecordsPerKey, const char* host = "j1") {
    auto connecting =
        connect_tls(*context_, kj::heap<HandWireStream>(*wire_), host, records_per_key);
    for (int round = 0; round < 5 && !connecting.poll(scope_); ++round) {
      peer_reads();
      deliver(peer_output());
    }
    if (!connecting.poll(scope_)) return "waits";
    return outcome([&] {
      stream_ = connecting.wait(scope_);
      wire_->writes = 0;
      return peer_reads();
    });
  }

  template <typename Work>
  static std::string outcome(const Work& work) {
    try {
      return work();
    } catch (const kj::Exception& error) {
      EXPECT_EQ(error.getType(), kj::Exception::Type::DISCONNECTED);
      return "failed: " + cause_of(error);
    }
  }
  // "waits" when the read does not end. It is cancelled then.
  std::string read(std::size_t least = 1, std::size_t most = 100) {
    std::string out(most, '?');
    kj::Promise<std::size_t> reading = stream_->tryRead(out.data(), least, most);
    if (!reading.poll(scope_)) return "waits";
    return outcome([&] { return out.substr(0, reading.wait(scope_)); });
  }
  // Likewise; empty when the write has ended well.
  std::string write(const std::string& text) {
    kj::Promise<void> writing = stream_->write(text.data(), text.size());
    if (!writing.poll(scope_)) return "waits";
    return outcome([&] {
      writing.wait(scope_);
      return std::string();
    });
  }

  void deliver(const std::string& bytes) {
    wire_->incoming += bytes;
    turn();
  }
  void turn() {
    wire_->changed.raise();
    scope_.poll();
  }
  std::string peer_output() {
    BIO* output = ::SSL_get_wbio(peer_.get());
    std::string bytes(::BIO_ctrl_pending(output), '?');
    ::BIO_read(output, bytes.data(), static_cast<int>(bytes.size()));
    return bytes;
  }
  std::string records_of(const std::string& text) {
    EXPECT_EQ(::SSL_write(peer_.get(), text.data(), static_cast<int>(text.size())),
              std::ssize(text));
    return peer_output();
  }
  std::string peer_reads() {
    const std::string bytes = std::exchange(wire_->outgoing, {});
    ::BIO_write(::SSL_get_rbio(peer_.get()), bytes.data(), static_cast<int>(bytes.size()));
    std::string text;
    std::string record(kRecord, '?');
    for (std::size_t got = 0; ::SSL_read_ex(peer_.get(), record.data(), kRecord, &got) == 1;)
      text.append(record, 0, got);
    ::ERR_clear_error();
    return text;
  }
  void count_key_updates_at_peer() {
    ::SSL_set_msg_callback(peer_.get(), [](int sent, int, int type, const void* message,
                                           std::size_t, SSL*, void* count) {
      if (sent == 0 && type == SSL3_RT_HANDSHAKE &&
          *static_cast<const unsigned char*>(message) == SSL3_MT_KEY_UPDATE)
        ++*static_cast<int*>(count);
    });
    SSL_set_msg_callback_arg(peer_.get(), &key_updates_);
  }
  // As the servers of other programs do.
  void let_peer_send_tickets() {
    const unsigned char name = 1;
    ::SSL_set_session_id_context(peer_.get(), &name, 1);
    ::SSL_clear_options(peer_.get(), SSL_OP_NO_TICKET);
    ::SSL_set_num_tickets(peer_.get(), 2);
  }
  std::string noise(std::size_t size) {
    std::string text(size, '?');
    for (char& c : text) c = static_cast<char>(random_());
    return text;
  }

  static constexpr std::size_t kRecord = 16384;
  static constexpr std::size_t kRecordOverhead = 22;
  static constexpr std::size_t kMiB = 1 << 20;
  static inline std::shared_ptr<SSL_CTX> context_;

  kj::EventLoop loop_;
  kj::WaitScope scope_{loop_};
  std::mt19937 random_{1};
  int key_updates_ = 0;
  std::unique_ptr<HandWire> wire_;
  std::unique_ptr<SSL, void (*)(SSL*)> peer_{nullptr, ::SSL_free};
  kj::Own<kj::AsyncIoStream> stream_;
};

TEST_F(TlsStreamTest, prefers_aes_128_and_sends_no_tickets) {
  ASSERT_EQ(connect(), "");
  EXPECT_STREQ(SSL_get_cipher_name(peer_.get()), "TLS_AES_128_GCM_SHA256");
  EXPECT_EQ(peer_output(), "");
}

TEST_F(TlsStreamTest, speaks_tls_1_2_and_nothing_older) {
  SSL_set_max_proto_version(peer_.get(), TLS1_2_VERSION);
  ASSERT_EQ(connect(1), "");
  EXPECT_EQ(write("a"), "");
  EXPECT_EQ(write("b"), "");
  EXPECT_EQ(peer_reads(), "ab");
  EXPECT_GE(SSL_CTX_get_min_proto_version(context_.get()), TLS1_2_VERSION);
  start_anew();
  SSL_set_min_proto_version(peer_.get(), TLS1_VERSION);
  SSL_set_max_proto_version(peer_.get(), TLS1_1_VERSION);
  ::SSL_set_cipher_list(peer_.get(), "ALL:@SECLEVEL=0");
  EXPECT_THAT(connect(), HasSubstr("protocol"));
}

TEST_F(TlsStreamTest, believes_a_server_only_for_its_name) {
  const std::string said = connect(kTlsRecordsPerKey, "j2");
  EXPECT_THAT(said, HasSubstr("certificate verify failed"));
  EXPECT_THAT(said, HasSubstr("is not for this host name"));
  start_anew();
  EXPECT_EQ(connect(kTlsRecordsPerKey, ""), "failed: expected a host name");
}

TEST_F(TlsStreamTest, fails_when_the_connection_ends_in_the_handshake) {
  wire_->ended = true;
  EXPECT_EQ(connect(), "failed: the connection ended in the TLS handshake");
}

TEST_F(TlsStreamTest, gathers_pieces_into_full_records_and_writes_them_at_once) {
  ASSERT_EQ(connect(), "");
  const std::vector<std::size_t> sizes = {0, 1, 512, kRecord - 1, kRecord, kRecord + 1, 40'000};
  for (int round = 0; round < 100; ++round) {
    std::vector<std::string> texts(random_() % 6);
    std::vector<kj::ArrayPtr<const kj::byte>> pieces;
    std::string all;
    for (std::string& text : texts) {
      all += text = noise(sizes[random_() % sizes.size()]);
      pieces.push_back(kj::arrayPtr(text.data(), text.size()).asBytes());
    }
    wire_->writes = 0;
    stream_->write(kj::arrayPtr(pieces.data(), pieces.size())).wait(scope_);
    const std::size_t records = (all.size() + kRecord - 1) / kRecord;
    ASSERT_EQ(wire_->outgoing.size(), all.size() + records * kRecordOverhead) << round;
    ASSERT_EQ(wire_->writes, all.empty() ? 0u : 1u) << round;
    ASSERT_TRUE(peer_reads() == all) << round;
  }
}

TEST_F(TlsStreamTest, carries_large_writes_in_bounded_steps) {
  ASSERT_EQ(connect(), "");
  const std::string text = noise(3 * kMiB + 1);
  ASSERT_EQ(write(text), "");
  EXPECT_LT(wire_->largest_write, 2 * kMiB);
  EXPECT_TRUE(peer_reads() == text);
  deliver(records_of(text));
  EXPECT_TRUE(read(text.size(), text.size()) == text);
}

TEST_F(TlsStreamTest, joins_records_that_come_byte_by_byte_while_reads_are_cancelled) {
  ASSERT_EQ(connect(), "");
  for (const char* text : {"one", "two"}) {
    for (const char byte : records_of(text)) {
      ASSERT_EQ(read(), "waits");
      deliver({byte});
    }
    EXPECT_EQ(read(), text);
  }
}

TEST_F(TlsStreamTest, gives_a_record_in_tiny_reads_and_many_records_in_one) {
  ASSERT_EQ(connect(), "");
  EXPECT_EQ(read(0), "");
  deliver(records_of("abc"));
  EXPECT_EQ(read(1, 1), "a");
  EXPECT_EQ(read(1, 1), "b");
  for (const char* text : {"d", "ef", "g"}) wire_->incoming += records_of(text);
  EXPECT_EQ(read(2), "cdefg");
}

TEST_F(TlsStreamTest, gives_no_byte_of_a_changed_record) {
  const std::size_t size = 3 + kRecordOverhead;
  for (std::size_t at = 0; at < size; ++at) {
    start_anew();
    ASSERT_EQ(connect(), "");
    const std::string good = records_of("good");
    std::string bad = records_of("bad");
    bad.at(at) ^= 1;
    deliver(good + bad + records_of(noise(1000)));
    EXPECT_EQ(read(), "good") << at;
    EXPECT_THAT(read(), HasSubstr("failed: OpenSSL error")) << at;
    EXPECT_THAT(read(), HasSubstr("failed: OpenSSL error")) << at;
    EXPECT_THAT(write("x"), HasSubstr("failed: OpenSSL error")) << at;
  }
}

TEST_F(TlsStreamTest, answers_garbage_with_an_alert) {
  ASSERT_EQ(connect(), "");
  deliver(noise(100'000));
  EXPECT_THAT(read(), HasSubstr("failed: OpenSSL error"));
  EXPECT_NE(wire_->outgoing, "");
}

TEST_F(TlsStreamTest, ends_behind_the_last_whole_record_without_close_notify) {
  for (std::size_t size = 0; size < 3 + kRecordOverhead; ++size) {
    start_anew();
    ASSERT_EQ(connect(), "");
    const std::string whole = records_of("whole");
    wire_->ended = true;
    deliver(whole + records_of("cut").substr(0, size));
    EXPECT_EQ(read(100), "whole") << size;
    EXPECT_EQ(read(), "") << size;
  }
}

TEST_F(TlsStreamTest, reads_on_after_its_own_end) {
  ASSERT_EQ(connect(), "");
  ASSERT_EQ(write("last"), "");
  stream_->shutdownWrite();
  stream_->shutdownWrite();
  EXPECT_THAT(write("more"), HasSubstr("after the end"));
  EXPECT_EQ(peer_reads(), "last");
  EXPECT_EQ(::SSL_get_shutdown(peer_.get()), SSL_RECEIVED_SHUTDOWN);
  deliver(records_of("answer"));
  ::SSL_shutdown(peer_.get());
  deliver(peer_output());
  EXPECT_EQ(read(100), "answer");
}

TEST_F(TlsStreamTest, writes_on_after_the_end_of_the_peer_and_reads_nothing_behind_it) {
  ASSERT_EQ(connect(), "");
  ::SSL_shutdown(peer_.get());
  deliver(peer_output() + "garbage");
  EXPECT_EQ(read(), "");
  EXPECT_EQ(read(), "");
  EXPECT_EQ(write("still"), "");
  EXPECT_EQ(peer_reads(), "still");
}

TEST_F(TlsStreamTest, waits_for_a_peer_that_does_not_read_and_survives_cancelled_writes) {
  ASSERT_EQ(connect(), "");
  wire_->stalled = true;
  const std::string text = noise(3 * kMiB);
  for (int i = 0; i < 5; ++i) ASSERT_EQ(write(text), "waits");
  deliver(records_of("meanwhile"));
  EXPECT_EQ(read(), "meanwhile");
  wire_->stalled = false;
  turn();
  const std::string first = peer_reads();
  EXPECT_TRUE(!first.empty() && first.size() < 2 * kMiB && text.starts_with(first));
  EXPECT_EQ(write("next"), "");
  EXPECT_EQ(peer_reads(), "next");
}

TEST_F(TlsStreamTest, can_be_dropped_while_the_stream_below_reads_and_writes) {
  ASSERT_EQ(connect(), "");
  wire_->stalled = true;
  ASSERT_EQ(write("never"), "waits");
  ASSERT_EQ(read(), "waits");
  stream_ = nullptr;
  wire_->stalled = false;
  deliver("unread");
  EXPECT_EQ(wire_->incoming, "unread");
  EXPECT_EQ(wire_->outgoing, "");
}

TEST_F(TlsStreamTest, reads_on_after_a_failed_write) {
  ASSERT_EQ(connect(), "");
  wire_->broken = true;
  EXPECT_EQ(write("a"), "failed: the wire is broken");
  wire_->broken = false;
  EXPECT_EQ(write("b"), "failed: the wire is broken");
  deliver(records_of("reason"));
  EXPECT_EQ(read(), "reason");
}

TEST_F(TlsStreamTest, passes_over_tickets_and_follows_a_key_update) {
  let_peer_send_tickets();
  count_key_updates_at_peer();
  ASSERT_EQ(connect(), "");
  const std::string tickets = peer_output();
  ASSERT_NE(tickets, "");
  deliver(tickets);
  EXPECT_EQ(read(), "waits");
  ASSERT_EQ(::SSL_key_update(peer_.get(), SSL_KEY_UPDATE_REQUESTED), 1);
  deliver(records_of("new key"));
  EXPECT_EQ(read(), "new key");
  EXPECT_EQ(write("mine too"), "");
  EXPECT_EQ(peer_reads(), "mine too");
  EXPECT_EQ(key_updates_, 1);
}

TEST_F(TlsStreamTest, a_write_waits_for_the_rest_of_a_ticket) {
  let_peer_send_tickets();
  SSL_set_max_send_fragment(peer_.get(), 512);
  ASSERT_EQ(connect(), "");
  const std::string tickets = peer_output();
  deliver(tickets.substr(0, 512 + kRecordOverhead));
  ASSERT_EQ(read(), "waits");
  kj::Promise<void> writing = stream_->write("late", 4);
  ASSERT_FALSE(writing.poll(scope_));
  deliver(tickets.substr(512 + kRecordOverhead));
  ASSERT_TRUE(writing.poll(scope_));
  writing.wait(scope_);
  EXPECT_EQ(peer_reads(), "late");
}

TEST_F(TlsStreamTest, changes_its_key_after_so_many_records) {
  count_key_updates_at_peer();
  ASSERT_EQ(connect(3), "");
  const std::string text = noise(10 * kRecord);
  ASSERT_EQ(write(text), "");
  EXPECT_TRUE(peer_reads() == text);
  EXPECT_EQ(key_updates_, 3);
}

TEST_F(TlsStreamTest, gives_up_a_peer_that_asks_for_handshakes_and_reads_no_refusal) {
  SSL_set_max_proto_version(peer_.get(), TLS1_2_VERSION);
  ::SSL_clear_options(peer_.get(), SSL_OP_NO_RENEGOTIATION);
  ASSERT_EQ(connect(), "");
  wire_->stalled = true;
  std::string answer = "waits";
  for (int round = 0; round < 100 && answer == "waits"; ++round) {
    for (int i = 0; i < 1000; ++i) {
      ::SSL_renegotiate(peer_.get());
      ::SSL_do_handshake(peer_.get());
    }
    deliver(peer_output());
    answer = read();
  }
  EXPECT_THAT(answer, HasSubstr("the peer does not read"));
}

}  // namespace
}  // namespace varve
