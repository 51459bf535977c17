// A server of ZooKeeper that refuses each request as a whole, as an overloaded one does.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "store/store_address.h"
#include "tests/store/fake_zookeeper.h"
#include "tests/store/store_fixtures.h"

namespace varve {
namespace {

void expect_each_call_to_fail(std::int32_t code, const std::string& error, const std::string& why) {
  ScopedEnvironment environment;
  environment.set("VARVE_ZK_AUTH", "");
  environment.set("VARVE_ZK_AUTH_FILE", "");
  FakeZooKeeper server(code);
  const auto store =
      open_builtin_store(parse_store_address("zk://" + server.host() + "/rm?open=yes").value());
  ASSERT_TRUE(store) << store.error().text();
  const auto refused = is_store_error(error, why);
  EXPECT_THAT(outcome_text((*store)->get("VERSION", StoreRead::kFresh)), refused);
  EXPECT_THAT(outcome_text((*store)->get("VERSION", StoreRead::kAny)), refused);
  EXPECT_THAT(outcome_text((*store)->list("tail", "")), refused);
  EXPECT_THAT(outcome_text((*store)->create("tail/1", {})), refused);
  EXPECT_THAT(outcome_text((*store)->overwrite("replicas/a", {})), refused);
  EXPECT_THAT(outcome_text((*store)->remove("tail/1")), refused);
}

TEST(RefusingZooKeeper, a_dropped_request_is_an_error_that_passes) {
  expect_each_call_to_fail(-127, "io", "overloaded");
}

TEST(RefusingZooKeeper, a_demand_for_a_login_is_a_missing_right_and_names_both_kinds) {
  for (const char* why : {"SASL, such as Kerberos", "For a digest login set VARVE_ZK_AUTH"})
    expect_each_call_to_fail(-124, "permission", why);
}

TEST(RefusingZooKeeper, an_unknown_code_is_an_error_too) {
  expect_each_call_to_fail(-199, "io", "ZooKeeper");
}

TEST(ZooKeeperAddress, without_tls_is_refused_beyond_loopback) {
  for (const char* address : {"zk://z1.invalid/rm", "zk://127.0.0.1:1,localhost.invalid:1/rm"}) {
    const auto store = open_builtin_store(parse_store_address(address).value());
    ASSERT_FALSE(store) << address;
    EXPECT_EQ(store.error().code(), ErrorCode::kInvalidArgument);
    EXPECT_THAT(store.error().text(), ::testing::HasSubstr("add open=yes"));
  }
}

}  // namespace
}  // namespace varve
