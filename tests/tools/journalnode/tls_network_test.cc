// TLS over the simulated network. OpenSSL uses real random numbers, but all times are
// simulated.
#include "base/tls/tls_network.h"

#include <gmock/gmock.h>
#include <openssl/ssl.h>

#include <ctime>
#include <deque>
#include <memory>

#include "base/tls/tls_stream.h"
#include "journal/wire/node_connection.h"
#include "tests/support/sim/sim_world.h"
#include "tests/tools/journalnode/certificates.h"

namespace varve {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kAddress[] = "j1:8485";

class TlsNetworkTest : public ::testing::Test {
 public:
  ~TlsNetworkTest() noexcept override {}

 protected:
  // All cases share the certificates, because making keys takes time.
  static void SetUpTestSuite() { certificates_ = new testing::Certificates; }
  static void TearDownTestSuite() { delete certificates_; }
  static const testing::Certificates& certificates() { return *certificates_; }

  // OpenSSL dates certificates by the real clock. The hour covers those that a test makes later.
  static Seams an_hour_from_now(SimWorld& world) {
    const std::chrono::microseconds start(SimClock::kWallStartUs);
    world.clock().jump_wall(std::chrono::seconds(std::time(nullptr) + 3600) - start);
    return world.seams();
  }
  void look() { world_.run_for(std::chrono::seconds(6)); }
  void pass_days(int days) {
    world_.clock().jump_wall(std::chrono::days(days));
    look();
  }
  Result<std::vector<std::string>> check(const TlsFiles& files, const char* address = kAddress) {
    return TlsNetwork::check(files, TlsNetwork::use_of_server(address, {}),
                             world_.clock().wall_us());
  }

  kj::Own<TlsNetwork> open(TlsFiles files) {
    auto opened = TlsNetwork::open(world_.network(), world_.clock(), std::move(files),
                                   std::chrono::seconds(5), seams_.log);
    CHECK(opened.has_value(), opened.error().text());
    return std::move(*opened);
  }
  std::string refused_files(TlsFiles files) {
    const auto opened = TlsNetwork::open(world_.network(), world_.clock(), std::move(files),
                                         std::chrono::seconds(5), seams_.log);
    return opened ? "taken" : opened.error().text();
  }
  void listen(const std::string& address = kAddress) {
    listener_ = world_.wait(server_->listen(address));
  }

  // True when the server receives the bytes that the client sends.
  bool reaches_server(Network& client, const std::string& address = kAddress) {
    try {
      auto stream = world_.wait(client.connect(address));
      return carries_bytes(*stream);
    } catch (const kj::Exception& error) {
      EXPECT_EQ(error.getType(), kj::Exception::Type::DISCONNECTED);
      problem_ = error.getDescription().cStr();
      return false;
    }
  }
  bool carries_bytes(kj::AsyncIoStream& stream) {
    auto accepting = listener_->accept().then([this](Accepted accepted) {
      accepted_ = kj::mv(accepted);
      return true;
    });
    const auto second = [this] {
      return world_.clock().after(std::chrono::seconds(1)).then([] { return false; });
    };
    if (!world_.wait(accepting.exclusiveJoin(second()))) return false;
    char bytes[5] = {};
    auto writing = stream.write("hello", 5).eagerlyEvaluate([](kj::Exception&&) {});
    auto reading =
        accepted_.stream->tryRead(bytes, 5, 5).then([](std::size_t read) { return read == 5; });
    return world_.wait(reading.exclusiveJoin(second())) && std::string(bytes, 5) == "hello";
  }

  // What a read that waits on the stream has come to after the next look at the files.
  std::string read_after(kj::AsyncIoStream& stream, const std::string& command) {
    char byte = 0;
    std::string outcome = "waits";
    auto reading = stream.tryRead(&byte, 1, 1)
                       .then([&](std::size_t) { outcome = "read"; },
                             [&](kj::Exception&&) { outcome = "broken"; })
                       .eagerlyEvaluate(nullptr);
    certificates().shell(command);
    world_.run_for(std::chrono::seconds(5));
    return outcome;
  }
  // The server has the authorities of live.pem, and the client the certificate "lost", which ca.crl
  // revokes.
  kj::Own<kj::AsyncIoStream> connect_with_lost_key(int list_days = 30) {
    certificates().make("lost", "rm1", "ca");
    certificates().revoke("lost", "ca", list_days);
    certificates().shell("cp ca.pem live.pem; cp j1.pem own.pem; cp j1.key own.key");
    server_ = open(certificates().files("own", "live"));
    client_ = open(certificates().files("lost"));
    listen();
    auto stream = world_.wait(client_->connect(kAddress));
    EXPECT_TRUE(carries_bytes(*stream));
    return stream;
  }

  SimWorld world_;
  Seams seams_ = an_hour_from_now(world_);
  kj::Own<TlsNetwork> server_ = open(certificates().files("j1"));
  kj::Own<TlsNetwork> client_ = open(certificates().files("rm1"));
  kj::Own<Listener> listener_;
  Accepted accepted_;
  std::string problem_;

 private:
  static const testing::Certificates* certificates_;
};

const testing::Certificates* TlsNetworkTest::certificates_ = nullptr;

TEST_F(TlsNetworkTest, carries_bytes_and_tells_who_is_there) {
  listen();
  ASSERT_TRUE(reaches_server(*client_)) << problem_;
  EXPECT_TRUE(accepted_.identity->has_name("rm1"));
  EXPECT_TRUE(accepted_.identity->has_name("RM1"));
  EXPECT_TRUE(accepted_.identity->has_name("rm1."));
  for (const char* name : {"rm2", "rm", "rm11", "somebody", "j1", "", ".", ".rm1", "*"})
    EXPECT_FALSE(accepted_.identity->has_name(name)) << name;
}

TEST_F(TlsNetworkTest, takes_a_leading_dot_for_no_family_of_names) {
  certificates().make("deep", "rm1.example.com", "ca");
  listen();
  ASSERT_TRUE(reaches_server(*open(certificates().files("deep"))));
  EXPECT_TRUE(accepted_.identity->has_name("rm1.example.com"));
  EXPECT_FALSE(accepted_.identity->has_name(".example.com"));
}

TEST_F(TlsNetworkTest, refuses_a_client_without_a_certificate) {
  listen();
  const std::shared_ptr<SSL_CTX> nameless(::SSL_CTX_new(::TLS_method()), ::SSL_CTX_free);
  ASSERT_EQ(::SSL_CTX_load_verify_file(nameless.get(), certificates().path("ca.pem").c_str()), 1);
  auto plain = world_.wait(world_.network().connect(kAddress));
  // TLS 1.3: the client does not know yet that the server refuses it.
  auto stream = world_.wait(connect_tls(*nameless, kj::mv(plain), "j1"));
  EXPECT_FALSE(carries_bytes(*stream));
  EXPECT_EQ(server_->refused(), 1u);
  EXPECT_TRUE(world_.log_contains("peer did not return a certificate"));
}

TEST_F(TlsNetworkTest, refuses_a_client_of_another_authority) {
  certificates().make("stranger", "rm1", "other");
  listen();
  EXPECT_FALSE(reaches_server(*open(certificates().files("stranger"))));
  EXPECT_EQ(server_->refused(), 1u);
}

TEST_F(TlsNetworkTest, refuses_a_client_whose_time_is_over) {
  certificates().make("old", "rm1", "ca", 0);
  listen();
  EXPECT_FALSE(reaches_server(*open(certificates().files("old"))));
  EXPECT_TRUE(world_.log_contains("certificate"));
}

TEST_F(TlsNetworkTest, believes_no_server_of_another_authority_another_name_or_another_time) {
  certificates().make("false_j1", "j1", "other");
  certificates().make("old_j1", "j1", "ca", 0);
  certificates().make("j2", "j2", "ca");
  for (const char* name : {"false_j1", "old_j1", "j2"}) {
    server_ = open(certificates().files(name));
    listen();
    EXPECT_FALSE(reaches_server(*client_)) << name;
    EXPECT_THAT(problem_, HasSubstr("connecting to j1:8485 by TLS: ")) << name;
    listener_ = nullptr;
  }
}

TEST_F(TlsNetworkTest, checks_names_so_connects_to_names_only) {
  for (const char* address : {"127.0.0.1:8485", "[::1]:8485", "::1:8485", ":8485"}) {
    EXPECT_FALSE(reaches_server(*client_, address));
    EXPECT_THAT(problem_, HasSubstr("expected a host name"));
  }
}

TEST_F(TlsNetworkTest, ends_a_connection_that_speaks_no_tls_and_goes_on) {
  listen();
  for (const std::string& bytes : {std::string("GET / HTTP/1.1\r\n\r\n"), std::string(1000, '\0'),
                                   std::string("\x16\x03\x01\xff\xff\x01", 6)}) {
    auto plain = world_.wait(world_.network().connect(kAddress));
    world_.wait(plain->write(bytes.data(), bytes.size()));
    EXPECT_TRUE(reaches_server(*client_)) << problem_;
  }
  world_.run_for(std::chrono::seconds(6));
  EXPECT_EQ(server_->refused(), 3u);
}

TEST_F(TlsNetworkTest, warns_of_no_peer_that_merely_leaves) {
  listen();
  const std::size_t lines = world_.log_lines().size();
  world_.wait(world_.network().connect(kAddress));
  world_.run_for(std::chrono::seconds(6));
  EXPECT_EQ(world_.log_lines().size(), lines) << world_.log_lines().back();
  EXPECT_TRUE(reaches_server(*client_)) << problem_;
}

TEST_F(TlsNetworkTest, lets_others_in_while_some_stall_and_ends_those_in_time) {
  listen();
  std::deque<kj::Own<kj::AsyncIoStream>> stalled;
  for (int i = 0; i < 10; ++i) stalled.push_back(world_.wait(world_.network().connect(kAddress)));
  EXPECT_TRUE(reaches_server(*client_)) << problem_;
  EXPECT_EQ(server_->refused(), 0u);
  world_.run_for(std::chrono::seconds(6));
  EXPECT_EQ(server_->refused(), 10u);
  EXPECT_TRUE(world_.log_contains("no TLS handshake within 5000 ms"));
}

TEST_F(TlsNetworkTest, gives_up_the_oldest_of_too_many_handshakes) {
  listen();
  std::deque<kj::Own<kj::AsyncIoStream>> stalled;
  for (int i = 0; i < 64 + 7; ++i)
    stalled.push_back(world_.wait(world_.network().connect(kAddress)));
  world_.run_ready();
  EXPECT_EQ(server_->refused(), 7u);
  EXPECT_TRUE(reaches_server(*client_)) << problem_;
}

TEST_F(TlsNetworkTest, waits_for_no_server_that_stalls) {
  auto silent = world_.wait(world_.network().listen(kAddress));
  EXPECT_FALSE(reaches_server(*client_));
  EXPECT_THAT(problem_,
              HasSubstr("no TLS handshake within 5000 ms: the other side is frozen or busy"));
}

TEST_F(TlsNetworkTest, both_ends_say_what_is_wrong_when_only_the_node_has_certificates) {
  listen();
  const auto opened =
      world_.wait(open_connection(seams_, kAddress, wire::Open(), std::chrono::seconds(5)));
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().text(), HasSubstr("before it answered: it may want a certificate"));
  EXPECT_TRUE(world_.log_contains("does the other side use certificates?"));
}

TEST_F(TlsNetworkTest, says_nothing_of_missing_certificates_when_there_are_wrong_ones) {
  certificates().make("other_name", "j7", "ca");
  server_ = open(certificates().files("other_name"));
  listen();
  EXPECT_FALSE(reaches_server(*client_));
  EXPECT_THAT(problem_, Not(HasSubstr("use certificates?")));
}

TEST_F(TlsNetworkTest, logs_a_flood_of_strangers_in_few_lines) {
  listen();
  for (int i = 0; i < 100; ++i) {
    auto plain = world_.wait(world_.network().connect(kAddress));
    world_.wait(plain->write("nonsense, not TLS", 17));
    world_.run_for(std::chrono::milliseconds(20));
  }
  EXPECT_EQ(server_->refused(), 100u);
  EXPECT_LE(world_.log_lines().size(), 4u);
}

TEST_F(TlsNetworkTest, reloads_for_new_connections_and_keeps_the_old_ones) {
  certificates().make("moving", "j1", "ca");
  certificates().shell("cat ca.pem other.pem >moving_cas.pem");
  server_ = open(certificates().files("moving", "moving_cas"));
  listen();
  auto old = world_.wait(client_->connect(kAddress));
  ASSERT_TRUE(carries_bytes(*old));
  auto old_end = kj::mv(accepted_);
  certificates().make("moving", "j1", "other");
  ASSERT_TRUE(server_->reload());
  EXPECT_FALSE(reaches_server(*client_));
  world_.wait(old->write("still", 5));
  char bytes[5];
  EXPECT_EQ(world_.wait(old_end.stream->tryRead(bytes, 5, 5)), 5u);
}

TEST_F(TlsNetworkTest, stays_as_it_was_when_reloading_fails) {
  certificates().make("spoilt", "j1", "ca");
  server_ = open(certificates().files("spoilt"));
  listen();
  certificates().shell("echo nonsense > spoilt.pem");
  const auto reloaded = server_->reload();
  ASSERT_FALSE(reloaded);
  EXPECT_THAT(reloaded.error().text(), HasSubstr("spoilt.pem: expected a certificate in PEM"));
  EXPECT_TRUE(reaches_server(*client_)) << problem_;
}

TEST_F(TlsNetworkTest, believes_each_of_several_authorities) {
  certificates().make("guest", "rm1", "other");
  certificates().shell("cat ca.pem other.pem > both.pem");
  server_ = open(certificates().files("j1", "both"));
  listen();
  EXPECT_TRUE(reaches_server(*client_)) << problem_;
  EXPECT_TRUE(reaches_server(*open(certificates().files("guest")))) << problem_;
}

TEST_F(TlsNetworkTest, believes_an_authority_in_the_form_of_a_trusted_certificate) {
  certificates().openssl("x509 -in ca.pem -trustout -out trusted.pem");
  server_ = open(certificates().files("j1", "trusted"));
  listen();
  EXPECT_TRUE(reaches_server(*client_)) << problem_;
}

TEST_F(TlsNetworkTest, takes_a_chain_through_an_authority_between) {
  certificates().shell(
      "openssl req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=between "
      "-addext basicConstraints=critical,CA:true "
      "-keyout between.key -out between.csr");
  certificates().openssl(
      "x509 -req -in between.csr -copy_extensions copy -CA ca.pem -CAkey ca.key -CAcreateserial "
      "-days 90 -out between.pem");
  certificates().make("far", "rm1", "between");
  certificates().shell("cat between.pem >> far.pem");
  listen();
  EXPECT_TRUE(reaches_server(*open(certificates().files("far")))) << problem_;
}

TEST_F(TlsNetworkTest, both_ends_say_why_a_server_is_refused) {
  certificates().make("late_j1", "j1", "ca", 0);
  server_ = open(certificates().files("late_j1"));
  listen();
  EXPECT_FALSE(reaches_server(*client_));
  EXPECT_THAT(problem_, HasSubstr("verify failed: the certificate of j1 expired on 20"));
  look();
  EXPECT_TRUE(world_.log_contains("alert certificate expired"));
}

TEST_F(TlsNetworkTest, both_ends_say_why_a_client_is_refused) {
  certificates().make("late_rm1", "rm1", "ca", 0);
  client_ = open(certificates().files("late_rm1"));
  listen();
  const auto opened = world_.wait(
      open_connection(seams_.over(*client_), kAddress, wire::Open(), std::chrono::seconds(5)));
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().text(), HasSubstr("certificate expired"));
  EXPECT_TRUE(world_.log_contains("verify failed: the certificate of rm1 expired on 20"));
}

TEST_F(TlsNetworkTest, check_refuses_wrong_dates_and_warns_of_what_may_work) {
  using ::testing::ElementsAre;
  certificates().make("over", "j1", "ca", 0);
  certificates().make("short", "j1", "ca", 29);
  certificates().make("wild", "*.example.com", "ca");
  const TlsFiles good = certificates().files("j1");
  for (const char* address : {kAddress, "J1.:1", "0.0.0.0:1", "[::]:1", "*:1"})
    EXPECT_THAT(*check(good, address), ElementsAre()) << address;
  EXPECT_THAT(check(certificates().files("over")).error().text(), HasSubstr("j1 expired on 20"));
  EXPECT_THAT(TlsNetwork::check(good, {}, 0).error().text(), HasSubstr("not valid before"));
  EXPECT_THAT(*check(certificates().files("short")), ElementsAre(HasSubstr("j1 expires on 20")));
  EXPECT_THAT(*check(good, "j2:1"), ElementsAre(HasSubstr("of j1 is not for j2")));
  EXPECT_THAT(*check(certificates().files("wild")), ElementsAre(HasSubstr("no DNS name")));
  EXPECT_THAT(check(certificates().files("j1", "other")).error().text(),
              HasSubstr("signed by /CN=ca, is not trusted"));
}

TEST_F(TlsNetworkTest, a_certificate_that_fails_a_handshake_replaces_no_working_certificate) {
  for (const auto& [names, cause] : std::initializer_list<std::pair<const char*, const char*>>{
           {"j1 -addext extendedKeyUsage=serverAuth", "needs clientAuth"},
           {"j1 -addext extendedKeyUsage=clientAuth", "needs serverAuth"},
           {"j1 -addext keyUsage=critical,keyCertSign", "key usage"},
           {"j2", "is not for j1, under which the peers connect"}}) {
    certificates().shell("cp j1.pem own.pem; cp j1.key own.key");
    listener_ = nullptr;
    server_ = open(certificates().files("own"));
    server_->own_addresses = [] { return std::vector<std::string>{kAddress}; };
    listen();
    certificates().make("own", names, "ca");
    const auto checked =
        TlsNetwork::check(certificates().files("own"), TlsNetwork::use_of_server("*:1", {kAddress}),
                          world_.clock().wall_us());
    EXPECT_THAT(checked ? "taken" : checked.error().text(), HasSubstr(cause));
    look();
    const Result<void> reloaded = server_->reload();
    EXPECT_THAT(reloaded ? "taken" : reloaded.error().text(), HasSubstr(cause));
    EXPECT_EQ(server_->certificate_problem(), "");
    EXPECT_TRUE(reaches_server(*client_)) << names;
    accepted_ = {};
  }
}

TEST_F(TlsNetworkTest, a_server_that_starts_with_such_a_certificate_says_why_peers_refuse_it) {
  certificates().make("half", "j1 -addext extendedKeyUsage=serverAuth", "ca");
  server_ = open(certificates().files("half"));
  EXPECT_THAT(server_->certificate_problem(), HasSubstr("needs clientAuth"));
}

TEST_F(TlsNetworkTest, names_a_chain_in_the_wrong_order) {
  certificates().shell("cat ca.pem j1.pem >turned.pem; cp j1.key turned.key");
  EXPECT_THAT(refused_files(certificates().files("turned")), HasSubstr("in the wrong order"));
}

TEST_F(TlsNetworkTest, warns_before_the_end_and_tells_when_it_has_come) {
  pass_days(59);
  EXPECT_EQ(world_.log_lines().size(), 0u);
  pass_days(1);
  EXPECT_TRUE(world_.log_contains("the certificate of j1 expires on 20"));
  look();
  EXPECT_EQ(world_.log_lines().size(), 2u);  // the server's and the client's
  EXPECT_EQ(server_->findings().out_of_date, "");
  pass_days(30);
  EXPECT_THAT(server_->findings().out_of_date, HasSubstr("j1 expired on 20"));
  EXPECT_TRUE(world_.log_contains("peers refuse new connections"));
}

TEST_F(TlsNetworkTest, a_command_warns_of_the_end_only_when_it_runs_for_long) {
  certificates().make("person", "j1", "ca", 3);
  const auto command =
      TlsNetwork::open(world_.network(), world_.clock(), certificates().files("person"),
                       kTlsHandshakeMax, seams_.log, TlsNetwork::User::kCommand);
  ASSERT_TRUE(command) << command.error().text();
  look();
  EXPECT_EQ(world_.log_lines().size(), 0u);
  pass_days(1);
  EXPECT_TRUE(world_.log_contains("person.pem: the certificate of j1 expires on 20"));
}

TEST_F(TlsNetworkTest, ends_with_its_authority_when_that_ends_first) {
  certificates().make("long", "j1", "ca", 365);
  server_ = open(certificates().files("long"));
  EXPECT_THAT(server_->findings().ending, HasSubstr("/CN=ca expires"));
  pass_days(100);
  EXPECT_THAT(server_->findings().out_of_date, HasSubstr("/CN=ca expired"));
}

TEST_F(TlsNetworkTest, takes_changed_files_by_itself) {
  certificates().make("renewed", "j1", "ca", 0);
  server_ = open(certificates().files("renewed"));
  listen();
  EXPECT_FALSE(reaches_server(*client_));
  certificates().make("renewed", "j1", "ca");
  look();
  EXPECT_TRUE(reaches_server(*client_)) << problem_;
  EXPECT_EQ(server_->findings().out_of_date, "");
}

TEST_F(TlsNetworkTest, keeps_good_certificates_when_the_files_become_worse) {
  certificates().make("worse", "j1", "ca");
  server_ = open(certificates().files("worse"));
  listen();
  const auto stays = [this](std::size_t lines) {
    world_.run_for(std::chrono::minutes(2));
    EXPECT_TRUE(reaches_server(*client_)) << problem_;
    EXPECT_EQ(world_.log_lines().size(), lines);
  };
  certificates().make("worse", "j1", "ca", 0);
  EXPECT_FALSE(server_->reload());
  stays(1);
  certificates().make("worse", "j1", "other");
  stays(2);
  certificates().make("worse", "j2", "ca");
  stays(3);
  certificates().shell("rm worse.key");
  stays(4);
  certificates().shell("mkfifo worse.key");
  stays(4);
}

TEST_F(TlsNetworkTest, a_revoked_client_loses_its_connection_and_gets_no_new_one) {
  const auto lost = connect_with_lost_key();
  Accepted lost_end = kj::mv(accepted_);
  auto other = open(certificates().files("rm1"));
  auto kept = world_.wait(other->connect(kAddress));
  ASSERT_TRUE(carries_bytes(*kept));
  EXPECT_EQ(read_after(*lost_end.stream, "cat ca.crl >>live.pem"), "broken");
  EXPECT_EQ(read_after(*accepted_.stream, "true"), "waits");
  EXPECT_FALSE(reaches_server(*client_));
  EXPECT_TRUE(world_.log_contains("verify failed: the certificate of rm1 is revoked"));
  EXPECT_TRUE(reaches_server(*other)) << problem_;
}

TEST_F(TlsNetworkTest, a_client_leaves_a_revoked_server) {
  certificates().make("lost_j1", "j1", "ca");
  certificates().revoke("lost_j1", "ca");
  certificates().shell("cp ca.pem live.pem");
  server_ = open(certificates().files("lost_j1"));
  client_ = open(certificates().files("rm1", "live"));
  listen();
  auto stream = world_.wait(client_->connect(kAddress));
  ASSERT_TRUE(carries_bytes(*stream));
  EXPECT_EQ(read_after(*stream, "cat ca.crl >>live.pem"), "broken");
  EXPECT_FALSE(reaches_server(*client_));
  EXPECT_THAT(problem_, HasSubstr("the certificate of j1 is revoked"));
  EXPECT_THAT(check(certificates().files("lost_j1", "live")).error().text(), HasSubstr("revoked"));
}

TEST_F(TlsNetworkTest, a_connection_ends_with_the_authority_of_its_peer) {
  certificates().make("visitor", "rm1", "other");
  certificates().shell("cat ca.pem other.pem >live.pem");
  server_ = open(certificates().files("j1", "live"));
  client_ = open(certificates().files("visitor"));
  listen();
  auto stream = world_.wait(client_->connect(kAddress));
  ASSERT_TRUE(carries_bytes(*stream));
  EXPECT_EQ(read_after(*accepted_.stream, "cp ca.pem live.pem"), "broken");
}

TEST_F(TlsNetworkTest, takes_a_list_while_its_own_key_is_missing) {
  const auto lost = connect_with_lost_key();
  EXPECT_EQ(read_after(*accepted_.stream, "rm own.key; cat ca.crl >>live.pem"), "broken");
}

TEST_F(TlsNetworkTest, takes_a_list_while_its_own_certificate_has_expired) {
  const auto lost = connect_with_lost_key();
  pass_days(91);
  EXPECT_EQ(read_after(*accepted_.stream, "true"), "waits");
  EXPECT_EQ(read_after(*accepted_.stream, "cat ca.crl >>live.pem"), "broken");
}

TEST_F(TlsNetworkTest, an_expired_list_still_counts_and_stops_nobody_else) {
  const auto lost = connect_with_lost_key(1);
  pass_days(2);
  EXPECT_EQ(read_after(*accepted_.stream, "cat ca.crl >>live.pem"), "broken");
  EXPECT_FALSE(reaches_server(*client_));
  EXPECT_TRUE(reaches_server(*open(certificates().files("rm1", "live")))) << problem_;
  EXPECT_THAT(*check(certificates().files("j1", "live")),
              ::testing::ElementsAre(HasSubstr("it still counts")));
}

TEST_F(TlsNetworkTest, a_list_with_a_wrong_signature_is_reported_and_a_corrupt_one_is_refused) {
  const auto lost = connect_with_lost_key();
  certificates().openssl("req -x509 -key other.key -subj /CN=ca -out twin.pem");
  certificates().shell("cp other.key twin.key");
  certificates().revoke("lost", "twin");
  EXPECT_EQ(read_after(*accepted_.stream, "cat twin.crl >>live.pem"), "waits");
  EXPECT_TRUE(world_.log_contains("has a wrong signature"));
  certificates().shell("head -c 100 ca.crl >>live.pem");
  EXPECT_THAT(refused_files(certificates().files("j1", "live")),
              HasSubstr("live.pem: reading a certificate or a revocation list"));
}

TEST_F(TlsNetworkTest, a_list_in_der_is_reported_also_in_a_large_file) {
  const auto lost = connect_with_lost_key();
  certificates().openssl("crl -in ca.crl -outform DER -out ca.der");
  certificates().shell("seq 800000 >>live.pem");
  EXPECT_EQ(read_after(*accepted_.stream, "cat ca.der >>live.pem"), "waits");
  EXPECT_TRUE(world_.log_contains("is in DER"));
  const auto told = world_.wait(client_->trust_of(kAddress)).value();
  EXPECT_THAT(told.list_faults, ::testing::ElementsAre(HasSubstr("is in DER")));
}

TEST_F(TlsNetworkTest, tells_which_lists_it_has_in_use) {
  const auto lost = connect_with_lost_key();
  const auto told = [this] { return world_.wait(client_->trust_of(kAddress)).value(); };
  EXPECT_EQ(told().authorities, client_->trust().authorities);
  EXPECT_TRUE(told().revoked.empty());
  client_ = open(certificates().files("rm1"));
  certificates().shell("cat own.key ca.crl >>live.pem");
  look();
  EXPECT_EQ(told().revoked.size(), 1u);
  EXPECT_EQ(told().revoked, server_->trust().revoked);
  EXPECT_TRUE(reaches_server(*client_)) << "the listener has handed a question over";
}

TEST_F(TlsNetworkTest, fails_to_learn_the_lists_of_a_server_that_tells_none) {
  const std::shared_ptr<SSL_CTX> old(::SSL_CTX_new(::TLS_method()), ::SSL_CTX_free);
  const TlsFiles files = certificates().files("j1");
  ASSERT_EQ(::SSL_CTX_use_certificate_chain_file(old.get(), files.certificate.c_str()), 1);
  ASSERT_EQ(::SSL_CTX_use_PrivateKey_file(old.get(), files.key.c_str(), SSL_FILETYPE_PEM), 1);
  ASSERT_EQ(::SSL_CTX_load_verify_file(old.get(), files.authorities.c_str()), 1);
  ::SSL_CTX_set_verify(old.get(), SSL_VERIFY_PEER, nullptr);
  auto plain = world_.wait(world_.network().listen(kAddress));
  auto asking = client_->trust_of(kAddress).eagerlyEvaluate(nullptr);
  const Accepted silent = world_.wait(accept_tls(*old, world_.wait(plain->accept()).stream));
  EXPECT_FALSE(world_.wait(kj::mv(asking)));
}

// Each release has served with such a certificate.
TEST_F(TlsNetworkTest, a_server_with_a_wildcard_or_a_common_name_is_reached_and_reported) {
  certificates().make("any", "*.example.com", "ca");
  certificates().openssl("req -new -key j1.key -subj /CN=j1.example.com -out common.csr");
  certificates().openssl("x509 -req -in common.csr -CA ca.pem -CAkey ca.key -out common.pem");
  certificates().shell("cp j1.key common.key");
  for (const char* name : {"any", "common"}) {
    server_ = open(certificates().files(name));
    listen("j1.example.com:1");
    EXPECT_TRUE(reaches_server(*client_, "j1.example.com:1")) << name << ": " << problem_;
    EXPECT_THAT(*check(certificates().files(name)),
                ::testing::Contains(HasSubstr("has no DNS name without a wildcard")))
        << name;
    listener_ = nullptr;
  }
}

TEST_F(TlsNetworkTest, check_tries_the_key_and_reads_authorities_without_line_ends) {
  certificates().shell("printf %s \"$(cat other.pem)\" \"$(cat ca.pem)\" >joined.pem");
  EXPECT_THAT(*check(certificates().files("j1", "joined")), ::testing::IsEmpty());
  certificates().openssl(
      "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:secp256k1 -nodes -subj /CN=j1 -keyout "
      "odd.key -out odd.pem");
  EXPECT_THAT(check(certificates().files("odd")).error().text(),
              HasSubstr("it needs a key that TLS can use"));
}

TEST_F(TlsNetworkTest, names_the_file_that_is_wrong) {
  const TlsFiles good = certificates().files("j1");
  const auto with = [&good](auto change) {
    TlsFiles files = good;
    change(files);
    return files;
  };
  certificates().shell(
      "openssl ec -aes128 -passout pass:secret -in j1.key -out locked.key; head -c 100 j1.pem > "
      "cut.pem; : > empty.pem");
  const auto path = [](const char* name) { return certificates().path(name); };
  EXPECT_THAT(refused_files(with([&](TlsFiles& f) { f.certificate = path("absent"); })),
              HasSubstr("absent: expected PEM, found No such file"));
  EXPECT_THAT(refused_files(with([&](TlsFiles& f) { f.certificate = path("cut.pem"); })),
              HasSubstr("cut.pem: expected a certificate"));
  EXPECT_THAT(refused_files(with([&](TlsFiles& f) { f.key = path("empty.pem"); })),
              HasSubstr("empty.pem: expected PEM"));
  EXPECT_THAT(refused_files(with([&](TlsFiles& f) { f.key = path("rm1.key"); })),
              HasSubstr("rm1.key: expected the key of "));
  EXPECT_THAT(refused_files(with([&](TlsFiles& f) { f.key = path("locked.key"); })),
              HasSubstr("locked.key: expected a private key in PEM, not encrypted"));
  EXPECT_THAT(refused_files(with([&](TlsFiles& f) { f.authorities = path("j1.key"); })),
              HasSubstr("j1.key: expected certificates in PEM, found none"));
  EXPECT_THAT(refused_files(with([&](TlsFiles& f) { f.authorities = path(""); })),
              HasSubstr("expected PEM"));
}

}  // namespace
}  // namespace varve
