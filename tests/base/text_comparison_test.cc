// Texts of Cap'n Proto compare with strings in both orders; see varve/detail/kj_0_9.
#include <capnp/blob.h>
#include <gtest/gtest.h>

#include <string>

namespace varve {
namespace {

TEST(TextComparison, takes_each_kind_of_text_on_the_left) {
  std::string stored = "anna";
  const capnp::Text::Builder builder(stored.data());
  const capnp::Text::Reader reader("anna");
  EXPECT_TRUE("anna" == reader);
  EXPECT_TRUE("bert" != reader);
  EXPECT_TRUE(std::string("anna") == reader);
  EXPECT_TRUE(std::string("ann") != kj::str("anna"));
  EXPECT_TRUE(builder == reader);
  EXPECT_TRUE(builder == "anna");
  EXPECT_FALSE(builder == "bert");
}

}  // namespace
}  // namespace varve
