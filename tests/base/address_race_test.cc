// Connects to a name with several addresses. The simulated network knows which of them answer.
#include "base/real/address_race.h"

#include <gmock/gmock.h>

#include <map>

#include "base/kj_error.h"
#include "base/real/real_network.h"
#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Stream = kj::Own<kj::AsyncIoStream>;

enum class Peer : std::uint8_t { kAnswers, kRefuses, kSilent };

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // kj::Network has no virtual destructor

// Acts as KJ's network: the addresses of a name are joined by commas, and connect() tries them
// one after the other.
class NamedNetwork final : public kj::Network {
 public:
  std::map<std::string, Peer> peers;  // by address
  std::string name = "j1:8485";
  std::vector<std::string> asked;

  kj::Promise<kj::Own<kj::NetworkAddress>> parseAddress(kj::StringPtr text, kj::uint) override {
    std::string all = text.cStr();
    if (all == name) {
      all.clear();
      for (const auto& [address, peer] : peers) all += (all.empty() ? "" : ",") + address;
    }
    return kj::Own<kj::NetworkAddress>(kj::heap<Address>(*this, all));
  }
  kj::Own<kj::NetworkAddress> getSockaddr(const void*, kj::uint) override {
    KJ_UNIMPLEMENTED("not asked for");
  }
  kj::Own<kj::Network> restrictPeers(kj::ArrayPtr<const kj::StringPtr>,
                                     kj::ArrayPtr<const kj::StringPtr>) override {
    KJ_UNIMPLEMENTED("not asked for");
  }

 private:
  class Address final : public kj::NetworkAddress {
   public:
    Address(NamedNetwork& network, std::string text) : network_(network), text_(std::move(text)) {}
    kj::Promise<Stream> connect() override {
      const std::string first = text_.substr(0, text_.find(','));
      network_.asked.push_back(first);
      switch (network_.peers.at(first)) {
        case Peer::kAnswers: {
          kj::TwoWayPipe pipe = kj::newTwoWayPipe();
          return kj::mv(pipe.ends[0]);
        }
        case Peer::kRefuses:
          return disconnected("Connection refused");
        case Peer::kSilent:
          return kj::NEVER_DONE;
      }
      KJ_UNREACHABLE;
    }
    kj::Own<kj::ConnectionReceiver> listen() override { KJ_UNIMPLEMENTED("not asked for"); }
    kj::Own<kj::NetworkAddress> clone() override { return kj::heap<Address>(network_, text_); }
    kj::String toString() override { return kj::str(text_.c_str()); }

   private:
    NamedNetwork& network_;
    std::string text_;
  };
};

#pragma GCC diagnostic pop

class AddressRaceTest : public ::testing::Test {
 protected:
  ~AddressRaceTest() noexcept override {}

  // Returns the error; empty: connected.
  std::string connect(std::chrono::nanoseconds patience = seconds(5)) {
    auto connected = network_.connect("j1:8485").then(
        [](Stream) { return std::string(); },
        [](kj::Exception&& error) { return std::string(error.getDescription().cStr()); });
    return world_.wait(connected.exclusiveJoin(
        world_.clock().after(patience).then([] { return std::string("late"); })));
  }

  SimWorld world_;
  NamedNetwork names_;
  kj::UnixEventPort port_;  // not used: these streams have no sockets
  RealNetwork network_{names_, port_, world_.clock()};
};

TEST_F(AddressRaceTest, reaches_a_name_whose_first_address_is_silent) {
  names_.peers = {{"10.0.0.1:8485", Peer::kSilent}, {"10.0.0.2:8485", Peer::kAnswers}};
  EXPECT_EQ(connect(), "");
}

TEST_F(AddressRaceTest, leaves_the_others_alone_when_the_first_answers) {
  names_.peers = {{"10.0.0.1:8485", Peer::kAnswers}, {"10.0.0.2:8485", Peer::kAnswers}};
  EXPECT_EQ(connect(), "");
  world_.run_for(seconds(5));
  EXPECT_THAT(names_.asked, ElementsAre("10.0.0.1:8485"));
}

TEST_F(AddressRaceTest, goes_on_at_once_when_one_refuses) {
  names_.peers = {{"10.0.0.1:8485", Peer::kRefuses},
                  {"10.0.0.2:8485", Peer::kRefuses},
                  {"10.0.0.3:8485", Peer::kAnswers}};
  EXPECT_EQ(connect(milliseconds(1)), "");
}

TEST_F(AddressRaceTest, fails_when_all_have_and_says_why) {
  names_.peers = {{"10.0.0.1:8485", Peer::kRefuses}, {"10.0.0.2:8485", Peer::kRefuses}};
  EXPECT_THAT(connect(),
              HasSubstr("10.0.0.1:8485: Connection refused; 10.0.0.2:8485: Connection refused"));
}

TEST_F(AddressRaceTest, waits_for_one_that_is_silent_as_long_as_the_caller_does) {
  names_.peers = {{"10.0.0.1:8485", Peer::kSilent}, {"10.0.0.2:8485", Peer::kRefuses}};
  EXPECT_EQ(connect(), "late");
}

}  // namespace
}  // namespace varve
