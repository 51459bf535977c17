// Under which name a request acts. tests/process/service/people.py has the same with real servers.
#include "library/http/proxy_user.h"

#include <gmock/gmock.h>

#include "tests/support/sim/sim_world.h"

namespace varve {
namespace {

using ::testing::HasSubstr;

class OneName final : public PeerIdentity {
 public:
  explicit OneName(std::string name) : name_(std::move(name)) {}
  bool has_name(const std::string& name) const override { return name == name_; }
  std::vector<std::string> names() const override { return {name_}; }

 private:
  const std::string name_;
};

// The name, or else the text of the refusal.
std::string acts_as(const std::string& certificate, std::optional<std::string> user,
                    std::optional<std::string> origin = {}) {
  SimWorld world;
  const PeerRoles roles{.secured = true,
                        .writers = {"ann", "robot.users", "below:fleet.users", "proxy:gate:users"},
                        .readers = {"proxy:lobby:guests.users"},
                        .admins = {},
                        .log_readers = {"gate", "auditor.users"}};
  PeerLogs logs({});
  kj::TwoWayPipe pipe = kj::newTwoWayPipe();
  Accepted accepted{kj::mv(pipe.ends[0]), kj::heap<OneName>(certificate)};
  const PortPeer peer(accepted, roles, world.clock(), logs, true);
  EXPECT_FALSE(peer.reads_log());
  HttpHead head;
  head.user = std::move(user);
  head.origin = std::move(origin);
  const Result<std::string> name = caller_of(head, peer, roles, {"https://jobs.example.com"});
  return name ? *name : name.error().text();
}

TEST(ProxyUser, only_a_proxy_names_a_person_and_it_must) {
  EXPECT_EQ(acts_as("gate", "Ann.Lee@example.com"), "Ann.Lee@example.com.users");
  EXPECT_EQ(acts_as("ann", {}), "ann");
  EXPECT_THAT(acts_as("ann", "bob"), HasSubstr("only a proxy"));
  EXPECT_THAT(acts_as("gate", {}), HasSubstr("must name the person"));
}

TEST(ProxyUser, no_person_gets_the_name_of_another_client) {
  for (const char* login : {"robot", "ROBOT", "auditor", "w1.fleet", "eve.guests"})
    EXPECT_THAT(acts_as("gate", login), HasSubstr("other clients")) << login;
  EXPECT_EQ(acts_as("lobby", "eve"), "eve.guests.users");
}

TEST(ProxyUser, only_a_listed_page_sends_requests_and_only_through_a_proxy) {
  EXPECT_EQ(acts_as("gate", "bob", "https://jobs.example.com"), "bob.users");
  EXPECT_THAT(acts_as("gate", "bob", "https://jobs.example.com.org"), HasSubstr("origins"));
  EXPECT_THAT(acts_as("ann", {}, "https://jobs.example.com"), HasSubstr("web page"));
}

}  // namespace
}  // namespace varve
