#include "journal/node/peer_roles.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

namespace varve {
namespace {

class Named final : public PeerIdentity {
 public:
  explicit Named(std::set<std::string> names) : names_(std::move(names)) {}
  bool has_name(const std::string& name) const override { return names_.contains(name); }
  std::vector<std::string> names() const override { return {names_.begin(), names_.end()}; }

 private:
  std::set<std::string> names_;
};

PeerRoles secured() {
  return {.secured = true, .writers = {"rm1", "rm2"}, .readers = {"rm1", "j2"}, .admins = {"ops"}};
}

std::string text(const PeerRights& rights) {
  return std::string(rights.write ? "w" : "-") + (rights.read ? "r" : "-") +
         (rights.admin ? "a" : "-");
}

std::string roles_of(std::set<std::string> names) {
  const Named peer(std::move(names));
  return text(secured().of(&peer));
}

TEST(PeerRoles, are_those_of_the_certificate_names) {
  EXPECT_EQ(roles_of({"rm1"}), "wr-");
  EXPECT_EQ(roles_of({"rm2"}), "w--");
  EXPECT_EQ(roles_of({"j2"}), "-r-");
  EXPECT_EQ(roles_of({"ops", "j2"}), "-ra");
}

TEST(PeerRoles, are_none_for_a_good_certificate_with_no_listed_name) {
  EXPECT_EQ(roles_of({"rm3"}), "---");
  EXPECT_EQ(roles_of({}), "---");
}

TEST(PeerRoles, without_certificates_are_all_or_nothing) {
  EXPECT_EQ(text(PeerRoles().of(nullptr)), "wra");
  EXPECT_EQ(text(secured().of(nullptr)), "---");
}

TEST(PeerRoles, an_entry_for_the_status_gives_nothing_else) {
  const PeerRoles roles{true, {}, {"status:Billing"}, {}};
  const Named client({"billing"});
  EXPECT_EQ(text(roles.of(&client)), "---");
  EXPECT_EQ(text(roles.of_client(&client)), "---");
  EXPECT_TRUE(roles.of(&client).status);
  EXPECT_EQ(roles.of(&client).name, "billing");
  const Named other({"status:billing", "a.billing"});
  EXPECT_FALSE(roles.of(&other).any());
}

TEST(PeerDomains, give_their_rights_at_a_replica_and_only_the_status_at_a_node) {
  const PeerRoles roles{true, {"below:Fleet.test"}, {"below:test"}, {"below:fleet.test"}};
  for (const char* name : {"w.fleet.test", "w.rack.fleet.test"}) {
    const Named peer({"other", name});
    EXPECT_EQ(text(roles.of_client(&peer)), "wr-");
    EXPECT_EQ(roles.of_client(&peer).name, name);
    EXPECT_EQ(text(roles.of(&peer)), "---");
    EXPECT_TRUE(roles.of(&peer).any());
  }
  for (const char* name :
       {"fleet.test", "myfleet.test", "w.fleet.test.org", "*.fleet.test", "below:fleet.test"}) {
    const Named peer({name});
    EXPECT_FALSE(roles.of_client(&peer).write) << name;
  }
}

TEST(ClientName, follows_the_order_of_the_list_and_then_that_of_the_certificate) {
  const PeerRoles roles{true, {"z", "y", "below:fleet"}, {"r.users", "below:users"}, {}};
  const auto name_of = [&roles](std::set<std::string> names) {
    const Named peer(std::move(names));
    return roles.of_client(&peer).name;
  };
  EXPECT_EQ(name_of({"a.fleet", "y", "z"}), "z");
  EXPECT_EQ(name_of({"pool.fleet", "w1.pool.fleet"}), "pool.fleet");
  EXPECT_EQ(name_of({"r.users", "w.fleet"}), "w.fleet");
  EXPECT_EQ(name_of({"a.users", "r.users"}), "r.users");
  EXPECT_EQ(name_of({"a.users", "b.users"}), "a.users");
}

TEST(ClientName, causes_one_warning_when_several_names_match) {
  const PeerRoles roles{true, {"below:fleet"}, {"w.fleet", "board"}, {}};
  std::vector<std::string> lines;
  const LogSink log = [&lines](LogLevel, const auto& line) { lines.emplace_back(line); };
  AmbiguousNames ambiguous;
  const auto connect = [&](std::set<std::string> names) {
    const Named peer(std::move(names));
    ambiguous.check(roles, &peer, log);
  };
  ambiguous.check(roles, nullptr, log);
  connect({"unlisted", "w.fleet"});
  EXPECT_TRUE(lines.empty());
  connect({"pool.fleet", "w1.pool.fleet"});
  connect({"pool.fleet", "w2.pool.fleet"});
  ASSERT_EQ(lines.size(), 1U);
  EXPECT_NE(lines[0].find("pool.fleet, w1.pool.fleet; the client acts as pool.fleet,"),
            std::string::npos);
  for (int i = 0; i < 100; ++i) connect({"board", std::to_string(i) + ".fleet"});
  EXPECT_EQ(lines.size(), 10U);
}

}  // namespace
}  // namespace varve
